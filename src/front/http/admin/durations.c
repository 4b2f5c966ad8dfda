// Reads and sets the durations in the cluster map: the lease length, which is the failure-detection
// timeout, and the time limit of commands, transactions and scripts.
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "json/members.h"

struct duration {
    const char *member;
    uint32_t least_ms, most_ms;
};

static const struct duration lease = {"lease_ms", LEASE_MS_LEAST, LEASE_MS_MOST};
static const struct duration time_limit = {"time_limit_ms", TIME_LIMIT_MS_LEAST,
                                           TIME_LIMIT_MS_MOST};

static void durations_respond(struct exchange *exchange, const struct duration *duration,
                              uint32_t value_ms)
{
    json_t *answer = exchange_success();
    members_put_number(answer, duration->member, value_ms);
    exchange_answer(exchange, 200, answer);
}

// Returns NULL after failing the request.
static const struct cluster_map *require_map(struct exchange *exchange)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    if (map == NULL)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_UNAVAILABLE});
    return map;
}

void handle_lease(struct exchange *exchange)
{
    const struct cluster_map *map = require_map(exchange);
    if (map != NULL)
        durations_respond(exchange, &lease, map->lease_ms);
}

void handle_time_limit(struct exchange *exchange)
{
    const struct cluster_map *map = require_map(exchange);
    if (map != NULL)
        durations_respond(exchange, &time_limit, cluster_map_time_limit_ms(map));
}

static void respond_durations_change(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else if (exchange->change.kind == CHANGE_LEASE)
        durations_respond(exchange, &lease, exchange->change.lease_ms);
    else
        durations_respond(exchange, &time_limit, exchange->change.time_limit_ms);
}

// `value_ms` is the field of `exchange->change` that receives the duration in the request's body.
static void change(struct exchange *exchange, const struct duration *duration, uint32_t *value_ms)
{
    json_t *fields = NULL;
    struct errmsg problem;
    int64_t given_ms;
    if (fields_parse(buf_slice(&exchange->body), &fields, &problem) != ERR_OK ||
        members_only(fields, &duration->member, 1, &problem) != ERR_OK ||
        members_integer(fields, duration->member, duration->least_ms, duration->most_ms, &given_ms,
                        &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    } else {
        *value_ms = (uint32_t)given_ms;
        struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
        exchange_ask(exchange, &request, respond_durations_change);
    }
    json_decref(fields);
}

void handle_lease_change(struct exchange *exchange)
{
    exchange->change = (struct change){.kind = CHANGE_LEASE};
    change(exchange, &lease, &exchange->change.lease_ms);
}

void handle_time_limit_change(struct exchange *exchange)
{
    exchange->change = (struct change){.kind = CHANGE_TIME_LIMIT};
    change(exchange, &time_limit, &exchange->change.time_limit_ms);
}
