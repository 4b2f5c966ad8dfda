// The authors whom this node's user does not want to see.
//
// They are kept by this node alone, under "mute/<author>", and are told to nobody.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_MUTES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_MUTES_H

#include "app/annotations/annotation_query.h"
#include "front/http/server/exchange.h"

// Makes the request for them.
struct request annotation_mutes_request(void);

// Asks the host for them.
void annotation_mutes_ask(struct exchange *exchange, exchange_respond *respond);

// Mutes in the query those of the host's answer.
void annotation_mutes_take(struct annotation_query *query, const struct reply *reply);

// Returns a new array of the authors in the host's reply.
json_t *annotation_mutes_to_json(const struct reply *reply);

// Returns whether the caller has muted the author.
bool annotation_mutes_has(const struct exchange *exchange,
                          const uint8_t author[ANNOTATION_AUTHOR_BYTES]);

#endif
