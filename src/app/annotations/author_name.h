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
// The reserved channel that stores all authors' display names. Users cannot create an annotation
// channel with this name, because it is not a valid name for a user's channel.
#define AUTHOR_NAMES_CHANNEL "authors/names"

// Validates a display name. If it is invalid, returns ERR_INVALID or ERR_TOO_LARGE, with the reason
// in `problem`.
WARN_UNUSED enum err author_name_check(struct slice name, struct errmsg *problem);

// Returns the id under which an author's display name is stored. An annotation id consists of an
// author and a number, and display names use the number zero.
struct annotation_id author_name_id(const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

// Appends the stored form of a display name: a marker byte, then the name. annotation_decode
// rejects this value, because it reads the marker as an unknown format version.
void author_name_encode(struct buf *out, struct slice name);

// Decodes a stored display name. `*name` points into `value`. Returns ERR_INVALID if `value` is not
// a valid encoded name.
WARN_UNUSED enum err author_name_decode(struct slice value, struct slice *name);

#endif
