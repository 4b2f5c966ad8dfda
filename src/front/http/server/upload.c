#include "front/http/server/upload.h"

#include "front/http/server/admission.h"
#include "front/http/server/router.h"

bool upload_begin(struct exchange *exchange)
{
    exchange->body_continues = !exchange_is_answered(exchange) && exchange->method == METHOD_POST &&
                               exchange->route->body == BODY_UPLOAD;
    return exchange->body_continues;
}

static void hand_over_piece(struct exchange *exchange)
{
    if (admission_recheck(exchange))
        exchange->route->handlers[exchange->method](exchange);
    exchange_body_drop(exchange);
    if (!exchange_is_answered(exchange) && exchange->asked > 0)
        exchange_pause(exchange, PATIENCE_RECORD);
}

size_t upload_take(struct exchange *exchange, struct slice bytes)
{
    // Pass a full piece of the body to the handler only when more bytes have arrived after it. The
    // final piece is therefore never empty.
    if (!exchange_is_answered(exchange) && exchange->body.length >= UPLOAD_PIECE_BYTES)
        hand_over_piece(exchange);
    if (exchange->suspended)
        return 0;
    // If processing the previous piece of the body timed out, the connection was resumed but is
    // still in the "working" state. Switch it back to receiving, which restarts the client's
    // timeout.
    if (exchange->caller->state == CALLER_WORKING)
        caller_enter(exchange->caller, CALLER_RECEIVING);
    if (!exchange_is_answered(exchange))
        exchange_body_append(exchange, bytes, exchange->body.length + bytes.length);
    exchange->drained_bytes += bytes.length;
    caller_received(exchange->caller, exchange->drained_bytes);
    return bytes.length;
}
