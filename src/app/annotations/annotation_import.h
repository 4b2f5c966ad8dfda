// What becomes of the annotations of a document that an author brings in.
//
// Promise: an author's own annotations come back under their ids, so that bringing a document in
// twice changes nothing the second time; those of others are left out, for nobody can sign for
// another, or, with `as_own`, become the author's own: under ids that follow from the author and
// the original, with the times and all else as they were. Who wrote it is kept (`via`), and a reply
// goes on answering its parent, if that comes along.
//
// From another cluster, whose documents prove what they say (annotation_proof.h), those of others
// are taken under such ids too, each with its proof. Then a reply answers what its parent, if it is
// another's, becomes here. A proof that is not of the very item proves nothing.
//
// It does not write.
#ifndef BRUSIO_APP_ANNOTATIONS_ANNOTATION_IMPORT_H
#define BRUSIO_APP_ANNOTATIONS_ANNOTATION_IMPORT_H

#include "app/annotations/annotation_collection.h"

struct annotation_import {
    struct annotation_items items; // borrows from the document
    struct signing_key author;     // who brings them in
    struct slice channel;          // all must be of this one; borrowed; no bytes: of any
    bool as_own;
    // The space that a channel is here, as proofs name it; 0 if there is none yet.
    uint64_t (*space_of)(void *context, struct slice channel);
    // Returns whether the importer can sign for this author. A proven annotation of such an author
    // keeps its id. May be NULL.
    bool (*signs_for)(void *context, const uint8_t author[ANNOTATION_AUTHOR_BYTES]);
    void *context;
    struct annotation_id *ids; // owned; of the items, in order; after annotation_import_index
    size_t id_count;
    uint8_t via[ANNOTATION_VIA_BYTES_MAX]; // of the item in hand
    struct buf proof;                      // the same
};

enum annotation_claim {
    ANNOTATION_OURS,    // to be written
    ANNOTATION_FOREIGN, // another's, and left out
    ANNOTATION_UNPROVEN // another's, with a proof that does not fit: left out
};

// Notes which annotations come along: before others are made the author's own.
void annotation_import_index(struct annotation_import *import);
void annotation_import_release(struct annotation_import *import);

// Item `index`, below the count, as it is to be written, if `*claim` says so. `out` borrows from
// the document, and from `import` until the next call. ERR_INVALID or ERR_TOO_LARGE with `problem`,
// which names the item.
WARN_UNUSED enum err annotation_import_read(struct annotation_import *import, size_t index,
                                            struct annotation *out, enum annotation_claim *claim,
                                            struct errmsg *problem);

// Whether it is newer than what is stored under its id.
bool annotation_import_is_news(const struct annotation *annotation,
                               const struct annotation *stored);

#endif
