// Formats annotations as an Atom feed (RFC 4287).
//
// The output is well-formed XML for any input. Characters that XML does not allow become U+FFFD.
#ifndef BRUSIO_APP_ANNOTATIONS_ATOM_H
#define BRUSIO_APP_ANNOTATIONS_ATOM_H

#include "base/buf.h"

#include <jansson.h>

struct atom_feed {
    struct slice id;    // the feed's permanent identifier, a URN
    struct slice title; // the feed's title, in UTF-8
    struct slice self;  // the feed's URL, relative to the host
    // JSON annotations (annotation_json.h), newest first, with "author_name" where it is known.
    const json_t *annotations;
};

// Appends the Atom feed to `out` as a complete XML document.
void atom_append(struct buf *out, const struct atom_feed *feed);

#endif
