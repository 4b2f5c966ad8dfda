// Offloads the parsing and rendering of large JSON to the worker thread (worker.h). The request is
// suspended meanwhile, and the event loop keeps serving other clients.
#ifndef BRUSIO_FRONT_HTTP_SERVER_OFFLOAD_H
#define BRUSIO_FRONT_HTTP_SERVER_OFFLOAD_H

#include "front/http/server/exchange.h"
#include "front/http/server/fields.h"

// JSON documents below this size are processed on the event loop.
#define OFFLOAD_BYTES_MIN (32u << 10)

// If the request body is large JSON, parses it on the worker thread, calls the route's handler
// afterwards, and returns true. Otherwise it does nothing and returns false.
bool offload_parse(struct exchange *exchange);

// Like fields_parse, but uses the JSON that the worker thread has already parsed, if any. Call it
// once per request.
WARN_UNUSED enum err offload_fields(struct exchange *exchange, json_t **out,
                                    struct errmsg *problem);

// Renders a reply as JSON. It may run on the worker thread, so it must use only its arguments.
typedef void offload_render(struct buf *out, struct slice key, const struct reply *reply);

// Responds with status 200 and the output of `render`, either immediately or when the worker thread
// is done.
void offload_answer(struct exchange *exchange, const struct reply *reply, offload_render *render);

#endif
