// The display name that an author chooses.
//
// A name is stored and signed like an annotation, under a key that starts with the author's id, so
// only the author can set it. Names are not unique.
//
// Invariants (author_name_check)
//  1. A name is 1 to AUTHOR_NAME_BYTES_MAX bytes of UTF-8. It has no control characters and no
//     leading or trailing spaces.
#ifndef BRUSIO_APP_ANNOTATIONS_AUTHOR_NAME_H
#define BRUSIO_APP_ANNOTATIONS_AUTHOR_NAME_H

#include "app/annotations/annotation_id.h"

#define AUTHOR_NAME_BYTES_MAX 64u
// The channel that holds the names. Its name is not valid for an annotation channel.
#define AUTHOR_NAMES_CHANNEL "authors/names"

// Returns ERR_INVALID or ERR_TOO_LARGE, with the reason in `problem`.
WARN_UNUSED enum err author_name_check(struct slice name, struct errmsg *problem);

// Returns the id under which a name is stored: the author with the number zero.
struct annotation_id author_name_id(const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

// Encodes a name. Annotation decoders see its first byte as an unknown version.
void author_name_encode(struct buf *out, struct slice name);

// Decodes a name, which borrows from `value`. Returns ERR_INVALID for any other value.
WARN_UNUSED enum err author_name_decode(struct slice value, struct slice *name);

#endif
