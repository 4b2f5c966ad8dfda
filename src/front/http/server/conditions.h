// Conditional requests for a key (RFC 9110 section 13): If-Match and If-None-Match, with any lists
// of tags, in any number of lines.
//
// Promise: a condition that a client set is never passed over, since that would overwrite what it
// meant to protect. Tags that are weak, or not ours, name no version to If-Match. Reads hold a tag
// against the very form that is asked for, the bytes or JSON; writes take the tag of either.
//
// A write whose conditions one compare-and-set does not say reads the key first, and then writes on
// exactly what it saw; if that has moved it looks again.
#ifndef BRUSIO_FRONT_HTTP_SERVER_CONDITIONS_H
#define BRUSIO_FRONT_HTTP_SERVER_CONDITIONS_H

#include "front/http/server/exchange.h"

// Whether both headers can be read; otherwise it answers 400.
bool conditions_take(struct exchange *exchange);

// For a read that has found this version, before it answers: says its tag (`form`: of JSON, or 0
// of the bytes), and makes a 200 a 304 if the client has it. False, and answered with 412, when it
// is not the one that was asked for.
bool conditions_settle(struct exchange *exchange, struct stamp stamp, uint64_t form);

// Asks for a put or delete under the exchange's conditions; `request` has none yet. True when the
// value has to stay where it is until the exchange ends, the body being kept.
bool conditions_ask(struct exchange *exchange, const struct request *request,
                    exchange_respond *respond);

#endif
