// Reads and sets the lease length, which is the failure-detection timeout.
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "json/members.h"

static void respond_length(struct exchange *exchange, uint32_t lease_ms)
{
    json_t *answer = exchange_success();
    members_put_number(answer, "lease_ms", lease_ms);
    exchange_answer(exchange, 200, answer);
}

void handle_lease(struct exchange *exchange)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    if (map == NULL)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_UNAVAILABLE});
    else
        respond_length(exchange, map->lease_ms);
}

static void respond_change(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        respond_length(exchange, exchange->change.lease_ms);
    else
        exchange_fail_reply(exchange, reply);
}

void handle_lease_change(struct exchange *exchange)
{
    static const char *const names[] = {"lease_ms"};
    json_t *fields = NULL;
    struct errmsg problem;
    int64_t lease_ms;
    if (fields_parse(buf_slice(&exchange->body), &fields, &problem) != ERR_OK ||
        members_only(fields, names, 1, &problem) != ERR_OK ||
        members_integer(fields, "lease_ms", LEASE_MS_LEAST, LEASE_MS_MOST, &lease_ms, &problem) !=
            ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    } else {
        exchange->change = (struct change){.kind = CHANGE_LEASE, .lease_ms = (uint32_t)lease_ms};
        struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
        exchange_ask(exchange, &request, respond_change);
    }
    json_decref(fields);
}
