#include "front/http/server/current_map.h"

#include "front/http/server/router.h"

enum { WAIT_US_MAX = 2 * 1000 * 1000 };

static bool is_confirmed(const struct exchange *exchange)
{
    return host_confirm_map(exchange->front->host, exchange->map_doubted_us);
}

static void current_map_refuse(struct exchange *exchange)
{
    exchange_fail(exchange, 503, "unavailable",
                  "this node cannot tell which keyspaces exist, because no quorum has confirmed "
                  "its cluster map: retry, try another node, or run 'brusio nodes'");
}

static void restart_handler(struct exchange *exchange)
{
    if (exchange->work != NULL)
        exchange->end_work(exchange->work);
    exchange->work = NULL;
    json_decref(exchange->parsed.fields);
    exchange->parsed = (struct parsed){0};
    exchange->route->handlers[exchange->method](exchange);
}

static void await_confirmation(struct exchange *exchange)
{
    if (is_confirmed(exchange))
        restart_handler(exchange);
    else if (front_now_us(exchange->front) >= exchange->map_doubted_us + WAIT_US_MAX)
        current_map_refuse(exchange);
    else
        exchange_poll(exchange, await_confirmation);
}

bool current_map_require(struct exchange *exchange)
{
    // A piece of an upload cannot wait, so the current lease has to do.
    if (exchange->body_continues) {
        struct node_status status = host_status(exchange->front->host);
        if (!status.lease_held && !status.roams)
            current_map_refuse(exchange);
        return !exchange_is_answered(exchange);
    }
    if (exchange->map_doubted_us == 0)
        exchange->map_doubted_us = front_now_us(exchange->front);
    if (is_confirmed(exchange))
        return true;
    exchange->keeps_body = true;
    exchange_poll(exchange, await_confirmation);
    return false;
}
