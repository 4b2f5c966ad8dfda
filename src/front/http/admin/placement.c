// Where the keys of keyspace `default` are, and how that is chosen.
#include "front/http/admin/cross_slot_survey.h"
#include "front/http/admin/replica_counts.h"
#include "front/http/server/handlers.h"
#include "front/http/server/node_json.h"
#include "front/http/admin/placement_fields.h"
#include "front/http/admin/placement_wait.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <inttypes.h>

// Takes over `cross_slot`, which is NULL if the keyspace has one primary.
static void answer_strategy(struct exchange *exchange, json_t *cross_slot)
{
    const struct change *change = &exchange->change;
    const struct map_keyspace *keyspace =
        cluster_map_keyspace(host_map(exchange->front->host), change->keyspace);
    const char *name = strategy_name(change->strategy);
    struct buf text;
    buf_init(&text, ERRMSG_BYTES_MAX);
    buf_append_format(&text, "the strategy is now %s: ", name);
    replica_counts_append_text(&text, keyspace);
    json_t *answer = exchange_success();
    placement_report_move(keyspace, answer, &text);
    if (members_number(cross_slot, "calls") > 0) {
        buf_append_format(&text,
                          "; commands with keys in several slots now fail with CROSSSLOT, and the "
                          "last day had %" PRIu64,
                          members_number(cross_slot, "calls"));
        members_put(answer, "cross_slot", json_incref(cross_slot));
    }
    json_decref(cross_slot);
    members_put(answer, "message", members_new_string("", buf_slice(&text)));
    members_put(answer, "strategy", json_string(name));
    members_put_number(answer, "replication_factor", change->replication_factor);
    replica_counts_put(answer, keyspace);
    buf_release(&text);
    exchange_answer(exchange, 200, answer);
}

static void survey_and_answer(struct exchange *exchange)
{
    uint32_t id = exchange->change.keyspace;
    if (keyspace_has_one_primary(
            &cluster_map_keyspace(host_map(exchange->front->host), id)->keyspace))
        answer_strategy(exchange, NULL);
    else
        cross_slot_survey(exchange, id, answer_strategy);
}

static void respond_strategy(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        placement_wait(exchange, survey_and_answer);
}

void handle_set_strategy(struct exchange *exchange)
{
    json_t *fields = placement_fields_parse(exchange);
    const struct map_keyspace *keyspace =
        fields == NULL ? NULL : target_keyspace(exchange, slice_of_text(KEYSPACE_DEFAULT));
    if (keyspace == NULL)
        goto done;
    struct change *change = &exchange->change;
    *change = (struct change){.kind = CHANGE_STRATEGY, .keyspace = keyspace->keyspace.id};
    if (!placement_take_strategy(exchange, fields, &change->strategy) ||
        !placement_take_factor(exchange, fields, host_map(exchange->front->host),
                               &change->replication_factor))
        goto done;
    if (change->strategy == STRATEGY_CONSISTENT && change->replication_factor == 0)
        change->replication_factor =
            replica_counts_factor_default(host_map(exchange->front->host), &keyspace->keyspace);
    struct request request = {.kind = REQUEST_CHANGE, .change = change};
    // What the answer shows: the factor that the keyspace goes on with.
    if (change->replication_factor == 0)
        change->replication_factor = keyspace->keyspace.replication_factor;
    exchange_ask(exchange, &request, respond_strategy);
done:
    json_decref(fields);
}

void handle_nodes_for_key(struct exchange *exchange)
{
    if (!target_key(exchange, exchange->rest, true))
        return;
    struct slice name = exchange_argument(exchange, "keyspace");
    const struct map_keyspace *keyspace =
        target_keyspace(exchange, name.length > 0 ? name : slice_of_text(KEYSPACE_DEFAULT));
    if (keyspace == NULL)
        return;
    uint16_t slot = slot_of_key(exchange->key);
    const struct replica_set *set = map_keyspace_slot(keyspace, slot);
    json_t *answer = exchange_success();
    members_put(answer, "key", members_new_string("", exchange->key));
    members_put_number(answer, "slot", slot);
    members_put(answer, "primary", node_to_json(set->primary));
    members_put(answer, "nodes", nodes_to_json(set->target));
    members_put(answer, "in_sync", nodes_to_json(set->in_sync));
    members_put(answer, "joining", nodes_to_json(set->joining));
    exchange_answer(exchange, 200, answer);
}
