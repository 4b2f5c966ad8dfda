// Adds the authors' display names to annotations in replies.
//
// The names are stored in the reserved channel AUTHOR_NAMES_CHANNEL. A node without that channel
// shows no names.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_AUTHOR_NAMES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_AUTHOR_NAMES_H

#include "app/annotations/author_name.h"
#include "front/http/server/exchange.h"

#include <jansson.h>

// Returns a new reference to the author's display name, or JSON null. Call it from an
// exchange_later step. While the host (host/host.h) runs a reply callback, it cannot serve another
// read, so the result would always be null.
json_t *author_names_read(const struct exchange *exchange,
                          const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

// Sets "author_name" in a JSON annotation. Like author_names_read, it must not be called while the
// host runs a reply callback.
void author_names_put(const struct exchange *exchange, json_t *annotation);

#endif
