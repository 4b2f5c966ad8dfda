// Adds the authors' display names to annotations in replies.
//
// The name of a node's own user is stored in the reserved channel AUTHOR_NAMES_CHANNEL. The names
// of invited people are stored with each channel's access records (core/gossip/control.h). Guests
// do not replicate AUTHOR_NAMES_CHANNEL, so they read all names from the access records.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_AUTHOR_NAMES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_AUTHOR_NAMES_H

#include "app/annotations/author_name.h"
#include "front/http/server/exchange.h"
#include "people/repair.h"

#include <jansson.h>

// Returns a new reference to the author's display name, or JSON null. `channel` is a channel in
// which the author has written, or empty if none is known. It must not be called from a reply
// callback of host_request, because the node cannot serve another read at that time. Defer the call
// with exchange_later.
json_t *author_names_read(const struct exchange *exchange, struct slice channel,
                          const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

// Sets "author_name" in a JSON annotation. Like author_names_read, it must not be called from a
// reply callback of host_request.
void author_names_put(const struct exchange *exchange, json_t *annotation);

// Reads an author's display name from AUTHOR_NAMES_CHANNEL and returns it as a record for
// publishing (people/repair.h). The record's sequence number is the logical clock of the write
// that set the name.
repair_name_reader author_names_read_record;

#endif
