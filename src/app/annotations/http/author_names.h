// Adds the authors' display names to annotations in replies.
//
// The names of nodes' authors are stored in the reserved channel AUTHOR_NAMES_CHANNEL. The names of
// people come from the control channels, where guests also find the names of the other authors.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_AUTHOR_NAMES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_AUTHOR_NAMES_H

#include "app/annotations/author_name.h"
#include "front/http/server/exchange.h"
#include "registry/repair.h"

#include <jansson.h>

// Returns a new reference to the author's display name, or JSON null. `channel` is a channel in
// which the author has written, or empty if none is known. Call it from an exchange_later step.
// While the host (host/host.h) runs a reply callback, it cannot serve another read.
json_t *author_names_read(const struct exchange *exchange, struct slice channel,
                          const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

// Sets "author_name" in a JSON annotation. It must not be called within a reply callback either.
void author_names_put(const struct exchange *exchange, json_t *annotation);

// Reads a name from AUTHOR_NAMES_CHANNEL. The record's sequence number is the name's logical clock.
repair_name_reader author_names_read_record;

#endif
