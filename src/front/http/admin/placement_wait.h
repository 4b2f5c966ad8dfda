// Delays the reply to a placement change until the new replicas have copied their data.
//
// The cluster agrees on a new placement before any data has moved. A client that acted on an
// immediate reply, for example by failing a node, would rely on copies that do not exist yet.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_PLACEMENT_WAIT_H
#define BRUSIO_FRONT_HTTP_ADMIN_PLACEMENT_WAIT_H

#include "front/http/server/exchange.h"

#define PLACEMENT_WAIT_MS 5000u

// Calls `respond` when no live replica of the keyspace in `exchange->change` is still copying data,
// or after PLACEMENT_WAIT_MS. With the query argument wait=false, it calls `respond` immediately.
// If the keyspace is deleted meanwhile, it responds with 404 instead. The wait's state is kept in
// `exchange->work`. The end of a drill waits for all keyspaces.
void placement_wait(struct exchange *exchange, exchange_step *respond);

// Adds the field "moves_left" to `answer`: the number of slot replicas that have not finished
// copying their data. If there are any, appends a warning to `message`.
void placement_report_move(const struct map_keyspace *keyspace, json_t *answer,
                           struct buf *message);

#endif
