// Makes this member fetch all optimistic writes of the others (rule R40), and reports its progress.
#include "core/node/peering.h"
#include "front/http/server/handlers.h"
#include "front/http/server/node_json.h"
#include "front/http/server/target.h"
#include "json/members.h"

static void catch_up_respond(struct exchange *exchange, unsigned code)
{
    struct node_status status = host_status(exchange->front->host);
    const struct member_sync *sync = status.sync;
    uint64_t idle_us = sync->awaited != 0 ? sync->poll_us - sync->progress_us : 0;
    json_t *answer = exchange_success();
    members_put_number(answer, "incarnation", status.incarnation);
    members_put_number(answer, "requested", sync->requested);
    members_put_number(answer, "finished", sync->finished);
    members_put(answer, "awaited", nodes_to_json(sync->awaited));
    members_put_number(answer, "idle_ms", idle_us / 1000);
    exchange_answer(exchange, code, answer);
}

void handle_catch_up(struct exchange *exchange)
{
    if (target_map(exchange) != NULL)
        catch_up_respond(exchange, 200);
}

static void request_round(void *context, const struct node_parts *parts)
{
    (void)context;
    (void)member_sync_request(&parts->peering->sync);
    effects_wake(parts->effects, parts->effects->now_us);
}

void handle_catch_up_start(struct exchange *exchange)
{
    if (target_map(exchange) == NULL)
        return;
    if (host_status(exchange->front->host).roams)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_ROAMING});
    else if (host_call(exchange->front->host, request_round, NULL))
        catch_up_respond(exchange, 202);
    else
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_RETRY});
}
