// GET /v1/cluster/plan predicts the effect of a cluster change without applying it.
#include "core/map/dry_run.h"
#include "front/http/admin/cluster_state.h"
#include "front/http/admin/replica_counts.h"
#include "front/http/server/handlers.h"
#include "front/http/admin/placement_fields.h"
#include "front/http/server/target.h"
#include "json/members.h"

enum { PLAN_TEXT_BYTES_MAX = 2048 };

struct plan {
    struct change change; // the change to evaluate; CHANGE_NONE stands for adding a node
    const struct cluster_map *map;
    struct dry_run dry_run;
};

// --- parsing the request

static bool take_node(struct exchange *exchange, const char *name, enum change_kind kind,
                      struct plan *plan)
{
    const struct map_node *node = target_node(exchange, exchange_argument(exchange, name));
    if (node == NULL)
        return false;
    plan->change = (struct change){.kind = kind, .node = node->id};
    return true;
}

// Converts the query parameters to the JSON fields of PATCH /v1/keyspaces/<name>.
static json_t *fields_of(const struct exchange *exchange)
{
    struct slice strategy = exchange_argument(exchange, "strategy");
    struct slice factor = exchange_argument(exchange, "replication_factor");
    json_t *fields = json_object();
    if (strategy.bytes != NULL)
        members_put(fields, "strategy",
                    json_stringn((const char *)strategy.bytes, strategy.length));
    if (factor.bytes != NULL) {
        json_t *number =
            json_loadb((const char *)factor.bytes, factor.length, JSON_DECODE_ANY, NULL);
        members_put(fields, "replication_factor", number != NULL ? number : json_string("?"));
    }
    return fields;
}

// Returns the strong keyspace that a query parameter names, or NULL after responding with an error.
static const struct keyspace *take_keyspace(struct exchange *exchange, const char *parameter)
{
    struct slice name = exchange_argument(exchange, parameter);
    struct named named;
    if (!target_named(exchange, name.length > 0 ? name : slice_of_text(KEYSPACE_DEFAULT), &named))
        return NULL;
    if (named.strong == NULL) {
        exchange_fail(exchange, 409, "illegal",
                      "the settings of an optimistic keyspace cannot be changed; create a new "
                      "keyspace");
        return NULL;
    }
    return &named.strong->keyspace;
}

static bool take_regroup(struct exchange *exchange, struct plan *plan)
{
    const struct keyspace *keyspace = take_keyspace(exchange, "regroup");
    if (keyspace == NULL)
        return false;
    plan->change = (struct change){.kind = CHANGE_REGROUP, .keyspace = keyspace->id};
    return true;
}

static bool take_strategy(struct exchange *exchange, struct plan *plan)
{
    const struct keyspace *keyspace = take_keyspace(exchange, "keyspace");
    if (keyspace == NULL)
        return false;
    plan->change = (struct change){.kind = CHANGE_STRATEGY, .keyspace = keyspace->id};
    json_t *fields = fields_of(exchange);
    bool good =
        placement_take_strategy(exchange, fields, &plan->change.strategy) &&
        placement_take_factor(exchange, fields, plan->map, &plan->change.replication_factor);
    json_decref(fields);
    if (plan->change.replication_factor == 0)
        plan->change.replication_factor = plan->change.strategy == STRATEGY_CONSISTENT
                                              ? replica_counts_factor_default(plan->map, keyspace)
                                              : keyspace->replication_factor;
    return good;
}

static bool has(const struct exchange *exchange, const char *name)
{
    return exchange_argument(exchange, name).bytes != NULL;
}

static bool take_plan(struct exchange *exchange, struct plan *plan)
{
    int given = has(exchange, "fail") + has(exchange, "recover") + has(exchange, "remove") +
                has(exchange, "add") + has(exchange, "regroup") + has(exchange, "strategy");
    if (given != 1) {
        exchange_fail(exchange, 400, "invalid",
                      "pass exactly one of fail=<node>, recover=<node>, remove=<node>, add=1, "
                      "regroup=<keyspace> and strategy=<name>; strategy also takes keyspace "
                      "and replication_factor");
        return false;
    }
    if (has(exchange, "fail"))
        return take_node(exchange, "fail", CHANGE_FAIL, plan);
    if (has(exchange, "recover"))
        return take_node(exchange, "recover", CHANGE_RECOVER, plan);
    if (has(exchange, "remove"))
        return take_node(exchange, "remove", CHANGE_REMOVE, plan);
    if (has(exchange, "regroup"))
        return take_regroup(exchange, plan);
    return has(exchange, "add") || take_strategy(exchange, plan);
}

// --- building the response

// Returns the number of shards that remain when all slots have reached their targets.
static unsigned count_final_shards(const struct map_keyspace *keyspace)
{
    const struct replica_set *sets = keyspace->sets;
    unsigned count = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        unsigned first = 0;
        while (sets[first].target != sets[i].target ||
               sets[first].target_primary != sets[i].target_primary)
            first++;
        count += first == i;
    }
    return count;
}

// Returns whether the node is down and some slot has its data only on such nodes.
static bool has_last_copy(const struct cluster_map *map, node_id node)
{
    node_set down = cluster_map_in_state(map, NODE_DOWN);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            node_set in_sync = map->keyspaces[i].sets[j].in_sync;
            if (node_set_has(in_sync, node) && (in_sync & ~down) == 0)
                return true;
        }
    return false;
}

static void append_removal(struct buf *out, const struct plan *plan)
{
    node_id node = plan->change.node;
    if (has_last_copy(plan->map, node))
        buf_append_format(out, "Node %u is down, and cannot leave the cluster yet.", node);
    else if (plan->dry_run.moves == 0)
        buf_append_format(out,
                          "Node %u will leave the cluster immediately, because other nodes already "
                          "have its data.",
                          node);
    else if (node_set_has(cluster_map_live(plan->map), node))
        buf_append_format(out,
                          "Node %u will keep serving until other nodes have copied its data, and "
                          "will then leave the cluster.",
                          node);
    else
        buf_append_format(out,
                          "Node %u will leave the cluster, and the other replicas will supply the "
                          "data for its replacements.",
                          node);
}

static void add_placement_consequences(json_t *list, const struct plan *plan)
{
    const struct map_keyspace *before = cluster_map_keyspace(plan->map, plan->change.keyspace);
    const struct map_keyspace *after =
        cluster_map_keyspace(&plan->dry_run.map, plan->change.keyspace);
    struct tolerance tolerance;
    tolerance_of(&plan->dry_run.map, after, &tolerance);
    if (keyspace_has_one_primary(&before->keyspace))
        members_append(list, json_string("Commands such as MSET and RENAME, transactions and "
                                         "scripts will fail unless their keys share a hash tag."));
    if (tolerance.wanted > 1 && tolerance.needed >= tolerance.wanted)
        members_append(list, json_string("While a node is down, its keys will accept no writes "
                                         "until it returns or another node has copied them."));
    else if (tolerance.wanted == 2)
        members_append(list, json_string("While a node is down, a single copy may acknowledge a "
                                         "write, which is lost if that disk fails."));
}

// Returns the effects on clients, as sentences that the web page and the command line show.
static json_t *consequences_json(const struct plan *plan)
{
    const struct change *change = &plan->change;
    json_t *list = json_array();
    if (change->kind == CHANGE_STRATEGY && change->strategy == STRATEGY_CONSISTENT)
        add_placement_consequences(list, plan);
    else if (change->kind == CHANGE_FAIL)
        members_append(list, json_sprintf("Node %u will close its Redis connections and ports "
                                          "during the drill, so its clients need another node.",
                                          change->node));
    else if (change->kind == CHANGE_REMOVE && has_last_copy(plan->map, change->node))
        members_append(list, json_sprintf("No running node has a copy of some keys of node %u. "
                                          "They stay unavailable, and the removal waits, until it "
                                          "returns.",
                                          change->node));
    else if (change->kind == CHANGE_REMOVE &&
             !node_set_has(cluster_map_in_state(plan->map, NODE_DOWN), change->node))
        members_append(list, json_sprintf("The process of node %u will exit, so its clients need "
                                          "another node.",
                                          change->node));
    return list;
}

static void append_change(struct buf *out, const struct plan *plan)
{
    const struct change *change = &plan->change;
    const struct map_keyspace *keyspace =
        cluster_map_keyspace(&plan->dry_run.map, change->keyspace);
    if (change->kind == CHANGE_FAIL) {
        buf_append_format(out,
                          "Node %u will take its replicas offline until the drill ends. It keeps "
                          "its data.",
                          change->node);
    } else if (change->kind == CHANGE_RECOVER) {
        buf_append_format(out, "Node %u will catch up and serve again.", change->node);
    } else if (change->kind == CHANGE_REMOVE) {
        append_removal(out, plan);
    } else if (change->kind == CHANGE_STRATEGY) {
        buf_append_format(out, "With this placement of keyspace \"%s\", ", keyspace->keyspace.name);
        replica_counts_append_text(out, keyspace);
        buf_append_format(out, ".");
    } else if (change->kind == CHANGE_REGROUP) {
        buf_append_format(out, "Keyspace \"%s\" will have %u shards instead of %u.",
                          keyspace->keyspace.name, count_final_shards(keyspace),
                          cluster_map_keyspace(plan->map, change->keyspace)->set_count);
    } else {
        buf_append_format(out,
                          "The new node will copy its share of the data from the other nodes.");
    }
}

static void append_moves(struct buf *out, const struct plan *plan)
{
    uint64_t all = (uint64_t)plan->map->keyspace_count * SLOTS;
    unsigned percent = all == 0 ? 0 : (unsigned)(plan->dry_run.moves * 100 / all);
    if (plan->dry_run.moves == 0)
        buf_append_format(out, " No data has to move.");
    else if (plan->change.kind == CHANGE_REGROUP)
        buf_append_format(out,
                          " The nodes will copy %u%% of the keyspace's size, counted without "
                          "replicas, while reads and writes continue.",
                          (unsigned)((plan->dry_run.moves * 100 + SLOTS - 1) / SLOTS));
    else if (percent == 0)
        buf_append_format(out, " Less than 1%% of the data will be copied.");
    else
        buf_append_format(out, " %u%% of the data will be copied while reads and writes continue.",
                          percent);
}

static json_t *impossible_json(enum err error)
{
    json_t *answer = exchange_success();
    members_put(answer, "possible", json_false());
    const char *sentence = "The cluster already has the maximum number of nodes.";
    if (error == ERR_EXISTS)
        sentence = "The cluster is already in this state, so nothing would change.";
    else if (error == ERR_ILLEGAL)
        sentence = "No other node is up to take over this node's data. Add or restart a node "
                   "first.";
    members_put(answer, "sentence", json_string(sentence));
    return answer;
}

static json_t *plan_json(const struct plan *plan)
{
    const struct map_keyspace *worst;
    struct tolerance tolerance;
    struct buf text;
    buf_init(&text, PLAN_TEXT_BYTES_MAX);
    cluster_state_worst(&plan->dry_run.map, &worst, &tolerance);
    append_change(&text, plan);
    if (plan->change.kind != CHANGE_REMOVE || !has_last_copy(plan->map, plan->change.node))
        append_moves(&text, plan);
    buf_append_format(&text, " After the change, ");
    cluster_state_append_tolerance(&text, "the cluster", &plan->dry_run.map, &tolerance);
    buf_append_format(&text, ".");
    json_t *answer = exchange_success();
    members_put(answer, "possible", json_true());
    members_put(answer, "sentence", members_new_string("", buf_slice(&text)));
    members_put(answer, "consequences", consequences_json(plan));
    members_put(answer, "served", json_boolean(tolerance_is_served(&tolerance)));
    members_put_number(answer, "may_fail", tolerance_nodes(&tolerance));
    members_put_number(answer, "moves", plan->dry_run.moves);
    buf_release(&text);
    return answer;
}

// Checks that the planned cluster change is possible. Returns ERR_EXISTS if it would have no
// effect.
static enum err check_plan(const struct plan *plan)
{
    if (plan->change.kind == CHANGE_NONE)
        return plan->map->node_count < NODES_MAX ? ERR_OK : ERR_FULL;
    enum err error = next_map_check_change(plan->map, &plan->change);
    return error == ERR_OK && next_map_satisfies(plan->map, &plan->change) ? ERR_EXISTS : error;
}

void handle_cluster_plan(struct exchange *exchange)
{
    struct plan plan = {.map = target_map(exchange)};
    if (plan.map == NULL || !take_plan(exchange, &plan))
        return;
    bool adds = plan.change.kind == CHANGE_NONE;
    enum err error = check_plan(&plan);
    if (error != ERR_OK) {
        exchange_answer(exchange, 200, impossible_json(error));
        return;
    }
    dry_run_compute(plan.map, adds ? NULL : &plan.change, &plan.dry_run);
    exchange_answer(exchange, 200, plan_json(&plan));
    cluster_map_release(&plan.dry_run.map);
}
