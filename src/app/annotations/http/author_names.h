// The names of authors, beside the annotations that are shown.
//
// They lie in a channel of their own, AUTHOR_NAMES_CHANNEL, whose name no channel of annotations
// can have. A node that does not keep it shows no names.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_AUTHOR_NAMES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_AUTHOR_NAMES_H

#include "app/annotations/author_name.h"
#include "front/http/server/exchange.h"

#include <jansson.h>

// Gives the name of an author, null without one. To be called in a step of the exchange's
// (exchange_later): within a reply of the host, which cannot read meanwhile, there are no names.
json_t *author_names_read(const struct exchange *exchange,
                          const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

// Puts "author_name" into a JSON annotation; as above.
void author_names_put(const struct exchange *exchange, json_t *annotation);

#endif
