#include "sim/runs/optimistic_load.h"

#include "base/check.h"
#include "core/gossip/replica.h"
#include "core/gossip/upkeep.h"
#include "core/node/peering.h"
#include "sim/check/doubt_operator.h"
#include "sim/check/stability_check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    KEYS_MOST = 8,
    OPTIMISTIC_VALUE_BYTES = 24,
    VALUE_BYTES_LARGE = 700 << 10, // exceeds the congestion window
    LARGE_ONE_IN = 4,
    RESUBSCRIBE_ONE_IN = 8,
    BUNDLE_ONE_IN = 10,
    BUNDLE_BYTES = 256 << 10, // larger bundles are discarded
    DELETES_IN_TEN = 3
};

// A put or delete that is waiting for its reply.
struct waiting_write {
    struct optimistic_load *load;
    uint32_t node;
    uint32_t key;
    bool must_succeed;
};

// --- observing replicas

// Returns the node's replica of the tested keyspace or channel, even while the node is
// unsubscribing. Returns NULL if the node has no replica.
static struct replica *any_replica_of(const struct optimistic_load *load,
                                      const struct sim_node *node)
{
    const struct gossip *gossip = node->host != NULL ? host_gossip(node->host) : NULL;
    if (gossip == NULL || load->id == 0)
        return NULL;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (replica->keyspace == load->id)
            return replica;
    }
    return NULL;
}

static struct replica *replica_of(const struct optimistic_load *load, const struct sim_node *node)
{
    struct replica *replica = any_replica_of(load, node);
    return replica != NULL && !replica->leaving ? replica : NULL;
}

static const struct space *space_of(const struct optimistic_load *load, uint32_t node)
{
    const struct replica *replica = replica_of(load, &load->cluster->nodes[node]);
    return replica != NULL ? &replica->space : NULL;
}

static void learn_id(struct optimistic_load *load)
{
    const struct cluster_map *map = cluster_sim_map(load->cluster);
    if (load->id == 0 && map != NULL && map->optimistic_count > 0)
        load->id = map->optimistic[0].id;
}

static void report_stability(const struct sim_node *node, const char *problem)
{
    if (problem != NULL)
        cluster_sim_violation(node->cluster, "node %u: %s", node->index + 1, problem);
}

static void check_stability(struct optimistic_load *load, const struct sim_node *node,
                            const struct space *space)
{
    report_stability(node, stability_check_step(&load->oracle, space, node->data,
                                                load->keyspace.retention_ms,
                                                timeline_now_us(load->cluster->timeline)));
}

static void look(struct optimistic_load *load, const struct sim_node *node, struct replica *replica,
                 bool even)
{
    struct space *space = &replica->space;
    struct epidemic_witness *witness = &load->witnesses[node->index];
    if (load->starts[node->index] != node->starts) {
        load->starts[node->index] = node->starts;
        epidemic_witness_on_start(&load->court, witness, node->index, space);
        witness->written = (struct dot){0};
        report_stability(node, stability_check_start(&load->oracle, space, node->data,
                                                     buf_slice(&replica->stability)));
        check_stability(load, node, space);
    }
    bool has_changed = space->revision != witness->revision;
    epidemic_witness_after_step(&load->court, witness, node->index, space);
    if (has_changed)
        check_stability(load, node, space);
    if (even)
        epidemic_witness_on_durable(witness, space);
}

static void search_tags(void *context, void *argument)
{
    struct optimistic_load *load = context;
    (void)argument;
    ledger_search_tags(load->cluster, load->leaving);
}

// Resets the state observed at a node that has lost or dropped its replica. If no disk has been
// lost in this run, a cluster member must still have the node's writes. Otherwise, writes that no
// other node has stored durably are allowed to be lost.
static void forget(struct optimistic_load *load, uint32_t node)
{
    struct timeline *timeline = load->cluster->timeline;
    // The disk changes only after this call.
    if (load->merges != NULL && load->disks_lost > 0)
        (void)timeline_add(timeline, timeline_now_us(timeline), search_tags, load, NULL);
    if (load->disks_lost > 0 && load->starts[node] != 0)
        epidemic_witness_on_loss(&load->court, node);
    else
        epidemic_witness_forget(&load->witnesses[node]);
    load->starts[node] = 0;
}

static void on_loss(void *context, const struct sim_node *node, bool removed)
{
    struct optimistic_load *load = context;
    load->disks_lost += !removed;
    forget(load, node->index);
}

static void watch(void *context, struct sim_node *node, bool even)
{
    struct optimistic_load *load = context;
    learn_id(load);
    struct replica *replica = any_replica_of(load, node);
    if (replica == NULL || load->cluster->violation != NULL)
        return;
    if (replica->leaving) {
        if (load->starts[node->index] != 0)
            forget(load, node->index);
        return;
    }
    // Suspend injected read errors and corruption while the checker reads the node's store.
    enum err reads_fail = store_sim_fail_reads(node->data, ERR_OK);
    store_sim_hide_damage(node->data, true);
    look(load, node, replica, even);
    store_sim_hide_damage(node->data, false);
    store_sim_fail_reads(node->data, reads_fail);
}

static void on_optimistic_written(void *context, uint32_t peer, const struct space *space,
                                  const struct oracle_operation *operation)
{
    struct optimistic_load *load = context;
    load->space_id = space->id;
    load->oracle.list[operation->number]->written_us = timeline_now_us(load->cluster->timeline);
    cluster_sim_trace(load->cluster,
                      "node %" PRIu32 ": operation %" PRIu32 " is %s of key %" PRIu32
                      ", %016" PRIx64 ".%" PRIu64,
                      peer + 1, operation->number, operation->dead ? "a delete" : "a put",
                      operation->key, operation->dot.origin, operation->dot.sequence);
}

static void on_wrong(void *context, const char *text)
{
    const struct optimistic_load *load = context;
    cluster_sim_violation(load->cluster, "%s", text);
}

static struct epidemic_witness *witness_of(void *context, uint32_t node)
{
    struct optimistic_load *load = context;
    return &load->witnesses[node];
}

static bool is_over(const void *context)
{
    const struct optimistic_load *load = context;
    return load->cluster->violation != NULL;
}

// --- setup and teardown

// Chooses random settings for the optimistic (eventually consistent) keyspace under test. Its timer
// intervals are usually short enough to elapse within a run.
static void draw_keyspace(struct optimistic_load *load)
{
    static const uint64_t sessions_ms[] = {500, 1000, 2000, 5000};
    static const uint64_t rumors_ms[] = {200, 500, 1000};
    static const uint64_t audits_ms[] = {2000, 5000, 20000, 60000};
    static const uint64_t retentions_ms[] = {2000, 5000, 15000, 24 * 3600 * 1000};
    struct optimistic_keyspace *keyspace = &load->keyspace;
    *keyspace = optimistic_keyspace_default();
    snprintf(keyspace->name, sizeof keyspace->name, "notes");
    keyspace->secret = rng_u64(&load->rng);
    keyspace->is_family = rng_one_in(&load->rng, 2);
    keyspace->rumor_k = (uint32_t)(1 + rng_below(&load->rng, 4));
    keyspace->rumor_ms = rumors_ms[rng_below(&load->rng, 3)];
    keyspace->anti_entropy_ms = sessions_ms[rng_below(&load->rng, 4)];
    keyspace->audit_ms = audits_ms[rng_below(&load->rng, 4)];
    keyspace->retention_ms = retentions_ms[rng_below(&load->rng, 4)];
    keyspace->stability_ms = rng_one_in(&load->rng, 2) ? 1000 : 3000;
    load->channel = slice_of_text(keyspace->is_family ? "linux" : "");
}

void optimistic_load_init(struct optimistic_load *load, struct cluster_sim *cluster, uint64_t seed,
                          bool has_merges)
{
    memset(load, 0, sizeof *load);
    load->cluster = cluster;
    rng_init(&load->rng, seed);
    rng_init(&load->look_rng, rng_u64(&load->rng));
    draw_keyspace(load);
    load->has_large = rng_one_in(&load->rng, 3);
    load->carries = rng_one_in(&load->rng, 3);
    for (unsigned i = 0; i < OPTIMISTIC_LOAD_BUNDLES_MAX; i++)
        buf_init(&load->bundles[i], BUNDLE_BYTES);
    load->plain_keys = (uint32_t)(1 + rng_below(&load->rng, KEYS_MOST));
    epidemic_oracle_init(&load->oracle, load->plain_keys + (has_merges ? MERGES_KEYS : 0));
    if (has_merges)
        load->merges = merges_new(cluster, rng_u64(&load->rng), load->channel, load->plain_keys);
    load->court = (struct epidemic_court){.oracle = &load->oracle,
                                          .peers = CLUSTER_SIM_NODES_MAX,
                                          .witness_of = witness_of,
                                          .sight = &load->sight,
                                          .rng = &load->look_rng,
                                          .on_written = on_optimistic_written,
                                          .on_wrong = on_wrong,
                                          .is_over = is_over,
                                          .context = load};
    cluster->watch = watch;
    cluster->on_loss = on_loss;
    cluster->watch_context = load;
}

void optimistic_load_release(struct optimistic_load *load)
{
    for (unsigned i = 0; i < CLUSTER_SIM_NODES_MAX; i++)
        epidemic_witness_release(&load->witnesses[i]);
    for (unsigned i = 0; i < OPTIMISTIC_LOAD_BUNDLES_MAX; i++)
        buf_release(&load->bundles[i]);
    epidemic_oracle_release(&load->oracle);
    free(load->merges);
}

// --- requests

// Handles the reply to a request that is allowed to fail.
static void on_done(void *context, const struct reply *reply)
{
    struct optimistic_load *load = context;
    (void)reply;
    load->waiting--;
}

static void set_subscription(struct optimistic_load *load, struct sim_node *node, bool keep)
{
    const struct request request = {.kind = keep ? REQUEST_SUBSCRIBE : REQUEST_UNSUBSCRIBE,
                                    .keyspace = load->id,
                                    .channel = load->channel};
    cluster_sim_trace(load->cluster, "node %u is asked to %s", node->index + 1,
                      keep ? "subscribe" : "unsubscribe");
    load->leaving &= ~(UINT32_C(1) << node->index);
    load->leaving |= (uint32_t)!keep << node->index;
    load->waiting++;
    cluster_sim_request(node, &request, on_done, load);
}

static void on_exported(void *context, const struct reply *reply)
{
    struct optimistic_load *load = context;
    load->waiting--;
    if (reply->error != ERR_OK || reply->value.length > BUNDLE_BYTES)
        return;
    uint32_t place = load->bundle_count < OPTIMISTIC_LOAD_BUNDLES_MAX
                         ? load->bundle_count++
                         : (uint32_t)rng_below(&load->rng, OPTIMISTIC_LOAD_BUNDLES_MAX);
    buf_clear(&load->bundles[place]);
    buf_append_slice(&load->bundles[place], reply->value);
}

// Makes `node` import a saved bundle (a file of operations) or export a new one. An export is
// either complete or incremental, for one random recipient.
static void carry_bundle(struct optimistic_load *load, struct sim_node *node)
{
    struct cluster_sim *cluster = load->cluster;
    struct request request = {
        .kind = REQUEST_EXPORT, .keyspace = load->id, .channel = load->channel};
    load->waiting++;
    if (load->bundle_count > 0 && rng_one_in(&load->rng, 2)) {
        request.kind = REQUEST_IMPORT;
        request.value = buf_slice(&load->bundles[rng_below(&load->rng, load->bundle_count)]);
        cluster_sim_trace(cluster, "node %u: a bundle is imported", node->index + 1);
        cluster_sim_request(node, &request, on_done, load);
        return;
    }
    if (!rng_one_in(&load->rng, 4))
        request.bundle.since = cluster->nodes[rng_below(&load->rng, cluster->node_count)].store_id;
    cluster_sim_trace(cluster, "node %u: a bundle is exported", node->index + 1);
    cluster_sim_request(node, &request, on_exported, load);
}

bool optimistic_load_is_kept(struct optimistic_load *load)
{
    bool all = true;
    learn_id(load);
    for (unsigned i = 0; i < load->cluster->node_count; i++) {
        struct sim_node *node = &load->cluster->nodes[i];
        if (space_of(load, i) != NULL)
            continue;
        all = false;
        if (load->id != 0)
            set_subscription(load, node, true);
    }
    return all;
}

static struct oracle_operation *find_stamped(const struct optimistic_load *load, uint32_t key,
                                             struct stamp stamp)
{
    const struct oracle_numbers *of_key = &load->oracle.of_key[key];
    for (uint32_t i = of_key->count; i > 0; i--) {
        struct oracle_operation *operation = load->oracle.list[of_key->list[i - 1]];
        if (stamp_compare(operation->stamp, stamp) == 0)
            return operation;
    }
    return NULL;
}

static enum coverage_kind optimistic_outcome_of(enum err error)
{
    return error == ERR_OK                                   ? COVERAGE_OUTCOME_DONE
           : error == ERR_UNKNOWN                            ? COVERAGE_OUTCOME_UNKNOWN
           : error == ERR_NOT_FOUND || error == ERR_MISMATCH ? COVERAGE_OUTCOME_MISMATCH
                                                             : COVERAGE_OUTCOME_REFUSED;
}

static void on_optimistic_answer(void *context, const struct reply *reply)
{
    struct waiting_write *waiting = context;
    struct optimistic_load *load = waiting->load;
    load->waiting--;
    coverage_met(&load->cluster->coverage, optimistic_outcome_of(reply->error));
    if (reply->error != ERR_OK) {
        if (waiting->must_succeed)
            cluster_sim_violation(load->cluster, "node %" PRIu32 " rejected a write: %s",
                                  waiting->node + 1, err_name(reply->error));
        free(waiting);
        return;
    }
    struct oracle_operation *operation = find_stamped(load, waiting->key, reply->stamp);
    if (operation == NULL) {
        cluster_sim_violation(load->cluster,
                              "node %" PRIu32 " acknowledged a write that it did not make",
                              waiting->node + 1);
    } else if (!stability_check_is_stored(load->cluster->nodes[waiting->node].data, load->space_id,
                                          operation->dot)) {
        cluster_sim_violation(load->cluster,
                              "node %" PRIu32 " acknowledged a write that its disk lacks",
                              waiting->node + 1);
    } else {
        operation->acknowledged = true;
        cluster_sim_trace(load->cluster, "operation %" PRIu32 " is acknowledged",
                          operation->number);
    }
    free(waiting);
}

static void write_key(struct optimistic_load *load, uint32_t node, uint32_t key, bool dead,
                      bool must_succeed)
{
    char name[EPIDEMIC_KEY_BYTES];
    bool large = load->has_large && rng_one_in(&load->rng, LARGE_ONE_IN);
    size_t length = 1 + rng_below(&load->rng, large ? VALUE_BYTES_LARGE : OPTIMISTIC_VALUE_BYTES);
    uint8_t *value = memory_zeroed(1, length + sizeof load->next_value);
    memcpy(value, &load->next_value, sizeof load->next_value);
    load->next_value++;
    struct request request = {.kind = dead ? REQUEST_DELETE : REQUEST_PUT,
                              .keyspace = load->id,
                              .channel = load->channel,
                              .key = epidemic_oracle_key(key, name)};
    if (!dead)
        request.value = slice_of(value, length + sizeof load->next_value);
    struct waiting_write *waiting = memory_zeroed(1, sizeof *waiting);
    *waiting = (struct waiting_write){
        .load = load, .node = node, .key = key, .must_succeed = must_succeed};
    load->waiting++;
    cluster_sim_request(&load->cluster->nodes[node], &request, on_optimistic_answer, waiting);
    free(value);
}

void optimistic_load_act(struct optimistic_load *load)
{
    uint32_t node = (uint32_t)rng_below(&load->rng, load->cluster->node_count);
    uint32_t key = (uint32_t)rng_below(&load->rng, load->plain_keys);
    if (load->merges != NULL)
        merges_act(load->merges);
    if (load->cluster->nodes[node].roams && rng_one_in(&load->rng, RESUBSCRIBE_ONE_IN)) {
        set_subscription(load, &load->cluster->nodes[node], rng_one_in(&load->rng, 2));
        return;
    }
    if (load->carries && rng_one_in(&load->rng, BUNDLE_ONE_IN)) {
        carry_bundle(load, &load->cluster->nodes[node]);
        return;
    }
    write_key(load, node, key, rng_below(&load->rng, 10) < DELETES_IN_TEN, false);
}

static void accept_loss(void *context, const struct node_parts *parts)
{
    const struct optimistic_load *load = context;
    struct list *replicas = &parts->peering->gossip.replicas;
    for (struct list *at = replicas->next; at != replicas; at = at->next)
        if (doubt_operator_discard_all(&LIST_ITEM(at, struct replica, link)->space, parts->effects))
            cluster_sim_trace(load->cluster, "the operator discards the values in doubt");
    if (upkeep_accept_loss(&parts->peering->gossip, parts->effects, load->id))
        cluster_sim_trace(load->cluster, "the operator accepts the loss of the only member");
}

// A damaged replica refuses reads of absent keys. Its repair may need the operator (rule R17).
static void await_repair(struct optimistic_load *load, uint32_t node)
{
    enum { REPAIR_POLL_US = 500 * 1000, REPAIR_POLLS_MAX = 400 };
    struct cluster_sim *cluster = load->cluster;
    for (unsigned polls = 0; polls < REPAIR_POLLS_MAX; polls++) {
        const struct space *space = space_of(load, node);
        if (space == NULL || !space->damaged)
            return;
        (void)host_call(cluster->nodes[node].host, accept_loss, load);
        timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + REPAIR_POLL_US);
    }
    cluster_sim_violation(cluster, "the replica of node %" PRIu32 " stays damaged", node + 1);
}

void optimistic_load_await_repairs(struct optimistic_load *load)
{
    for (uint32_t i = 0; i < load->cluster->node_count; i++)
        await_repair(load, i);
}

void optimistic_load_put_everywhere(struct optimistic_load *load)
{
    for (uint32_t i = 0; i < load->cluster->node_count; i++)
        write_key(load, i, i % load->plain_keys, false, true);
    if (load->merges != NULL)
        merges_resolve(load->merges);
}

// --- final checks

static bool has_same_state(const struct space *one, const struct space *other)
{
    return knowledge_equal(&one->known, &other->known) &&
           digest_equal(&one->digests.total, &other->digests.total);
}

bool optimistic_load_is_settled(const struct optimistic_load *load)
{
    const struct space *first = space_of(load, 0);
    for (uint32_t i = 0; i < load->cluster->node_count; i++) {
        const struct space *space = space_of(load, i);
        if (space == NULL || !has_same_state(space, first) ||
            !knowledge_contains(&space->stable, &space->known))
            return false;
    }
    return load->waiting == 0 && (load->merges == NULL || merges_are_idle(load->merges));
}

// Reports, as a violation, why optimistic_load_is_settled returned false.
static void explain(const struct optimistic_load *load)
{
    const struct space *first = space_of(load, 0);
    for (uint32_t i = 0; i < load->cluster->node_count && load->cluster->violation == NULL; i++) {
        const struct space *space = space_of(load, i);
        if (space == NULL)
            cluster_sim_violation(load->cluster, "node %" PRIu32 " has no replica of the keyspace",
                                  i + 1);
        else if (!has_same_state(space, first))
            cluster_sim_violation(load->cluster,
                                  "the nodes did not converge: node 1 knows %" PRIu64
                                  " operations and shows %" PRIu64 ", node %" PRIu32
                                  " knows %" PRIu64 " and shows %" PRIu64,
                                  knowledge_dots(&first->known), first->digests.total.count, i + 1,
                                  knowledge_dots(&space->known), space->digests.total.count);
        else if (!knowledge_contains(&space->stable, &space->known))
            cluster_sim_violation(load->cluster,
                                  "the operations did not become stable at node %" PRIu32, i + 1);
    }
    cluster_sim_violation(load->cluster, "%" PRIu64 " requests were never answered", load->waiting);
}

void optimistic_load_check(struct optimistic_load *load)
{
    if (load->cluster->violation == NULL && !optimistic_load_is_settled(load))
        explain(load);
    for (uint32_t i = 0; i < load->cluster->node_count && load->cluster->violation == NULL; i++)
        epidemic_witness_look_at_all(&load->court, &load->witnesses[i], i,
                                     &replica_of(load, &load->cluster->nodes[i])->space);
    for (uint32_t i = 0; i < load->oracle.count && load->cluster->violation == NULL; i++) {
        const struct oracle_operation *operation = load->oracle.list[i];
        if (operation->acknowledged && !knowledge_has(&space_of(load, 0)->known, operation->dot) &&
            !ledger_excuses_operation(&load->cluster->ledger, operation))
            cluster_sim_violation(load->cluster,
                                  "operation %" PRIu32 " of node %" PRIu32
                                  " was acknowledged but is lost",
                                  operation->number, operation->writer + 1);
    }
    if (load->merges != NULL)
        merges_check(load->merges);
}
