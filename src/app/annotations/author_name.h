// What an author is called: a name that they give themselves.
//
// Promise: a name is stored like an annotation, under a key that begins with its author, so that it
// is signed as one is and nobody names another. Two authors may have the same name.
//
// Invariants (author_name_check)
//  1. 1 to AUTHOR_NAME_BYTES_MAX bytes of UTF-8 without control characters, and without spaces at
//     either end.
#ifndef BRUSIO_APP_ANNOTATIONS_AUTHOR_NAME_H
#define BRUSIO_APP_ANNOTATIONS_AUTHOR_NAME_H

#include "app/annotations/annotation_id.h"

#define AUTHOR_NAME_BYTES_MAX 64u
// The channel that holds the names. No channel of annotations can have this name.
#define AUTHOR_NAMES_CHANNEL "authors/names"

// ERR_INVALID or ERR_TOO_LARGE with `problem`.
WARN_UNUSED enum err author_name_check(struct slice name, struct errmsg *problem);

// Under which it is stored: the author's id without a number.
struct annotation_id author_name_id(const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

// Appends the value of a name; to a reader of annotations it is of a newer program.
void author_name_encode(struct buf *out, struct slice name);

// The inverse, borrowed from `value`. ERR_INVALID.
WARN_UNUSED enum err author_name_decode(struct slice value, struct slice *name);

#endif
