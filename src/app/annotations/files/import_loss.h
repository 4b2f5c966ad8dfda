// The ways in which an import of annotations can drop or change the data of its file.
//
// An import with a loss writes nothing, unless the user accepts that kind of loss by its code.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_IMPORT_LOSS_H
#define BRUSIO_APP_ANNOTATIONS_FILES_IMPORT_LOSS_H

#include "base/buf.h"

#include <jansson.h>

enum import_loss {
    LOSS_INVALID_ITEM,
    LOSS_INTERNAL_LINK, // such as a bookmarklet
    LOSS_REPEATED_ITEM,
    LOSS_IGNORED_FIELD,
    LOSS_TOO_LONG,
    LOSS_INVALID_TEXT,
    LOSS_INVALID_DATE,
    LOSS_INVALID_RATING,
    LOSS_ROUNDED_RATING,
    LOSS_PARTIAL_LISTING, // the document continues on another page
    LOSS_FOREIGN,
    LOSS_UNPROVEN,
    LOSS_KINDS
};

// A zeroed structure is empty.
struct import_losses {
    uint64_t counts[LOSS_KINDS];
    struct errmsg examples[LOSS_KINDS]; // the first loss of each kind, in valid UTF-8
};

// Records `count` losses. `example` is a sentence such as "line 7 has no link".
void import_losses_add(struct import_losses *losses, enum import_loss kind, uint64_t count,
                       const char *example);

// Parses a list of codes such as "too_long,invalid_date" into a set with one bit for each kind.
// Returns false if a code is unknown.
bool import_losses_parse(const char *codes, unsigned *kinds);

// Returns whether all losses are of the kinds in the set `accepted`.
bool import_losses_are_accepted(const struct import_losses *losses, unsigned accepted);

// Returns a new array with the "code", "count" and "message" of each kind that has occurred.
json_t *import_losses_json(const struct import_losses *losses);

#endif
