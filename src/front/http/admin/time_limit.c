// Reads and sets the time limit of commands, transactions and scripts.
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "json/members.h"

static void respond_limit(struct exchange *exchange, uint32_t time_limit_ms)
{
    json_t *answer = exchange_success();
    members_put_number(answer, "time_limit_ms", time_limit_ms);
    exchange_answer(exchange, 200, answer);
}

void handle_time_limit(struct exchange *exchange)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    if (map == NULL)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_UNAVAILABLE});
    else
        respond_limit(exchange, cluster_map_time_limit_ms(map));
}

static void respond_change(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        respond_limit(exchange, exchange->change.time_limit_ms);
    else
        exchange_fail_reply(exchange, reply);
}

void handle_time_limit_change(struct exchange *exchange)
{
    static const char *const names[] = {"time_limit_ms"};
    json_t *fields = NULL;
    struct errmsg problem;
    int64_t limit_ms;
    if (fields_parse(buf_slice(&exchange->body), &fields, &problem) != ERR_OK ||
        members_only(fields, names, 1, &problem) != ERR_OK ||
        members_integer(fields, "time_limit_ms", TIME_LIMIT_MS_LEAST, TIME_LIMIT_MS_MOST, &limit_ms,
                        &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    } else {
        exchange->change =
            (struct change){.kind = CHANGE_TIME_LIMIT, .time_limit_ms = (uint32_t)limit_ms};
        struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
        exchange_ask(exchange, &request, respond_change);
    }
    json_decref(fields);
}
