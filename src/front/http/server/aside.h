// Large JSON, read and written beside the event loop (worker.h): the exchange waits as for the
// host, and everybody else is served meanwhile.
#ifndef BRUSIO_FRONT_HTTP_SERVER_ASIDE_H
#define BRUSIO_FRONT_HTTP_SERVER_ASIDE_H

#include "front/http/server/exchange.h"
#include "front/http/server/fields.h"

// What is smaller is done at once.
#define ASIDE_BYTES_MIN (32u << 10)

// Parses the body, then calls the route's handler. Later, and true, if the body is large JSON; else
// it does nothing.
bool aside_parse(struct exchange *exchange);

// The fields of the body, parsed aside or now: as fields_parse. To be called once.
WARN_UNUSED enum err aside_fields(struct exchange *exchange, json_t **out, struct errmsg *problem);

// Writes JSON; looks at nothing but its arguments.
typedef void aside_render(struct buf *out, struct slice key, const struct reply *reply);

// Answers 200 with what `render` makes of the exchange's key and of the reply, at once or later.
void aside_answer(struct exchange *exchange, const struct reply *reply, aside_render *render);

#endif
