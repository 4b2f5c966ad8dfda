// Turns the notes of an imported file into annotations of the importing user.
//
// Every note becomes a valid annotation or is named in the report, and so does every change that
// was needed to make it fit.
//
// Invariants
//  1. The text consists of the title, the quotation (prefixed with "> ") and the comment, separated
//     by blank lines. A note without content gets the link's file name, or the link, as its text.
//  2. The id is a hash of the author and the note's id in the file. Without an id, it is a hash of
//     the link, the creation time and the original author; without a time, the text is hashed too.
//     Importing a file twice therefore creates nothing the second time.
//  3. A note from a Brusio export keeps its id if the importing user wrote it. Otherwise it gets
//     the id that annotation_id_adopted assigns. Replies keep their parents.
//  4. A note that was edited in the file replaces its stored version, unless that version was
//     edited later in the channel.
//  5. Private notes are skipped unless `with_private` is set. These are notes that are marked
//     private, that link to a local file, or that contain a URL with credentials.
//
// This module does no I/O.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_ADOPTION_H
#define BRUSIO_APP_ANNOTATIONS_FILES_ADOPTION_H

#include "app/annotations/files/found_format.h"

#define ADOPTION_ROWS_MAX 5000000

// The arrays hold sentences such as "line 7 has no link".
struct adoption_report {
    json_t *left_out;
    json_t *private_notes;
    json_t *warnings;      // about notes that are imported
    json_t *unused_fields; // see struct found
    struct buf elsewhere;  // likewise
};

struct adoption {
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    struct slice channel; // borrowed
    uint64_t now_ms;
    bool with_private;          // set by the caller
    enum date_order date_order; // set by the caller; DATE_ORDER_OPEN detects it from the file
    struct adoption_report report;
    size_t count; // of annotations to import

    const char *unit; // of the format
    size_t rows;
    struct buf entries; // an array with one entry per id, in the file or in the channel
    json_t *indexes;    // maps an id to its index in `entries`
    struct buf order;   // an array of the indexes of the file's entries, in file order
};

void adoption_init(struct adoption *adoption, const uint8_t author[ANNOTATION_AUTHOR_BYTES],
                   struct slice channel, uint64_t now_ms);
void adoption_release(struct adoption *adoption);

// Registers an annotation that the channel already has. Call it before adoption_take.
WARN_UNUSED enum err adoption_add_stored(struct adoption *adoption, const struct annotation *stored,
                                         struct errmsg *problem);

// Reads the whole file. After an error, such as an ambiguous date, nothing may be imported.
WARN_UNUSED enum err adoption_take(struct adoption *adoption, const struct found_format *format,
                                   const struct found_file *file, struct errmsg *problem);

// Returns annotation `index`, which is below `count`. `out` borrows from the adoption.
void adoption_get(const struct adoption *adoption, size_t index, struct annotation *out);

#endif
