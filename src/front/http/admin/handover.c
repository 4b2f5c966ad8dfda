// Hands a keyspace over to another primary (core/map/primary_handover.h).
#include "base/log.h"
#include "core/map/primary_handover.h"
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"

static void refuse(struct exchange *exchange, const char *reason)
{
    exchange_fail(exchange, 409, "illegal", "cannot hand over keyspace \"%s\": %s",
                  exchange->keyspace_path, reason);
}

static void handover_respond(struct exchange *exchange, const struct reply *reply)
{
    const struct change *change = &exchange->change;
    const struct cluster_map *map = host_map(exchange->front->host);
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, change->keyspace);
    const char *obstacle =
        keyspace != NULL ? primary_handover_obstacle(map, keyspace, change->node) : NULL;
    if (reply->error == ERR_ILLEGAL && obstacle != NULL) {
        refuse(exchange, obstacle);
    } else if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
    } else {
        log_line(LOG_INFO, "keyspace \"%s\" was handed over to node %u by \"%s\"",
                 exchange->keyspace_path, change->node, access_name(&exchange->access));
        json_t *answer = exchange_success();
        members_put_number(answer, "primary", change->node);
        exchange_answer(exchange, 200, answer);
    }
}

// Sets `out` to NODE_NONE if the body names no node. Returns false after failing the request.
static bool parse_node(struct exchange *exchange, node_id *out)
{
    static const char *const name = "node_id";
    json_t *fields = NULL;
    struct errmsg problem;
    int64_t node = NODE_NONE;
    bool is_valid = exchange->body.length == 0 ||
                    (fields_parse(buf_slice(&exchange->body), &fields, &problem) == ERR_OK &&
                     members_only(fields, &name, 1, &problem) == ERR_OK &&
                     (!members_have(fields, name) ||
                      members_integer(fields, name, 1, NODES_MAX, &node, &problem) == ERR_OK));
    json_decref(fields);
    if (!is_valid)
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    *out = (node_id)node;
    return is_valid;
}

void handle_keyspace_handover(struct exchange *exchange)
{
    const struct host *host = exchange->front->host;
    struct named named;
    node_id node;
    if (!parse_node(exchange, &node) || !target_named(exchange, exchange->rest, &named))
        return;
    if (named.strong == NULL) {
        refuse(exchange, "it is optimistic, so every node accepts its writes");
        return;
    }
    if (node == NODE_NONE)
        node = primary_handover_successor(host_map(host), named.strong,
                                          cluster_map_live(host_map(host)));
    exchange->change = (struct change){
        .kind = CHANGE_HANDOVER, .keyspace = named.strong->keyspace.id, .node = node};
    exchange_ask(exchange, &(struct request){.kind = REQUEST_CHANGE, .change = &exchange->change},
                 handover_respond);
}
