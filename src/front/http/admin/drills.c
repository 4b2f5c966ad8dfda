// Making a node's replicas behave as dead, and bringing them back.
#include "front/http/admin/placement_wait.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"

static void answer_drill(struct exchange *exchange)
{
    bool failed = exchange->change.kind == CHANGE_FAIL;
    json_t *answer = exchange_success();
    members_put(
        answer, "message",
        json_sprintf("node %u %s", exchange->change.node,
                     failed ? "is in a drill: its replicas are offline" : "is serving again"));
    members_put_number(answer, "node_id", exchange->change.node);
    exchange_answer(exchange, 200, answer);
}

static void respond_drill(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_NOT_FOUND) {
        exchange_fail(exchange, 404, "not_found", "the node is no longer a member; see /nodes");
        return;
    }
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    if (exchange->change.kind == CHANGE_RECOVER)
        placement_wait(exchange, answer_drill);
    else
        answer_drill(exchange);
}

static void ask(struct exchange *exchange, enum change_kind kind)
{
    const struct map_node *node = target_node(exchange, exchange->rest);
    if (node == NULL)
        return;
    exchange->change = (struct change){.kind = kind, .node = node->id};
    struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
    exchange_ask(exchange, &request, respond_drill);
}

void handle_fail(struct exchange *exchange)
{
    ask(exchange, CHANGE_FAIL);
}

void handle_recover(struct exchange *exchange)
{
    ask(exchange, CHANGE_RECOVER);
}
