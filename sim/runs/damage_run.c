// Silently drops, reverts and corrupts stored records while clients write and nodes restart.
//
// The run fails in these cases (rules 60 to 64):
//  1. A read returns a wrong value, although the record fails its checksum or the node has marked
//     the slot as damaged.
//  2. After a scrub, any node lacks an acknowledged write of which an intact copy existed.
//  3. A key without an intact copy reads as anything but an error, or cannot be deleted.

#include "sim/runs/scripted_run.h"
#include "base/check.h"
#include "core/strong/strong_state.h"
#include "sim/runs/damage_load.h"
#include "sim/runs/replica_checks.h"

#include <stdlib.h>

enum { DAMAGE_ROUNDS = 3, WRITES = 12, DAMAGE_POLLS_MAX = 30000 };

enum harm { CORRUPT, DROP, REVERT, HARM_COUNT };

struct damage_run {
    struct scripted_run script;
    struct damage_load load;
    struct pairs former; // the records before this round's writes
    unsigned next_key;   // no key is damaged twice in a round, unless the round intends that
};

static unsigned damage_draw(struct damage_run *run, uint64_t count)
{
    return (unsigned)rng_below(&run->script.rng, count);
}

// --- damage

static void harm_pair(struct damage_run *run, struct sim_node *node, enum store_table table,
                      struct slice name, enum harm harm)
{
    const struct pair *former = harm == REVERT ? pairs_find(&run->former, name) : NULL;
    if (harm == CORRUPT)
        store_sim_corrupt(node->data, table, name);
    else
        store_sim_alter(node->data, table, name, former != NULL ? &former->value : NULL);
}

static void harm_key(struct damage_run *run, struct sim_node *node, unsigned key, enum harm harm)
{
    static const char *const verbs[] = {"corrupts", "drops", "reverts"};
    struct store_key name;
    damage_load_key_name(key, &name);
    cluster_sim_trace(node->cluster, "the disk of node %u %s key %u", node->index + 1, verbs[harm],
                      key);
    harm_pair(run, node, STORE_RECORDS, store_key_slice(&name), harm);
}

// Damages a random pair whose key starts with `prefix`.
static void harm_any(struct damage_run *run, struct sim_node *node, enum store_table table,
                     struct slice prefix)
{
    const struct pairs *pairs = store_sim_durable(node->data, table);
    size_t first = pairs_from(pairs, prefix);
    size_t end = first;
    struct store_key name;
    while (end < pairs->count && slice_begins(pairs->items[end]->key, prefix))
        end++;
    if (end == first || damage_draw(run, 2) == 0)
        return;
    store_key_copy(&name, pairs->items[first + damage_draw(run, end - first)]->key);
    harm_pair(run, node, table, store_key_slice(&name), damage_draw(run, 2) == 0 ? CORRUPT : DROP);
}

static unsigned take_key(struct damage_run *run, bool must_exist)
{
    do
        run->next_key = (run->next_key + 1) % DAMAGE_KEYS;
    while (must_exist && run->load.values[run->next_key] == 0);
    return run->next_key;
}

// --- restarts

static void stop(struct damage_run *run, struct sim_node *node)
{
    cluster_sim_trace(node->cluster, "node %u stops", node->index + 1);
    if (damage_draw(run, 2) == 0)
        sim_node_crash(node);
    else
        scripted_run_shut_down(&run->script, node);
}

static void restart_some(struct damage_run *run)
{
    for (unsigned left = damage_draw(run, 3); left > 0 && run->script.cluster->violation == NULL;
         left--) {
        scripted_run_wait(&run->script, 0, 30);
        stop(run, scripted_run_any_node(&run->script));
        scripted_run_wait(&run->script, 0, 1500);
        scripted_run_repair(&run->script);
    }
}

// Restarts the running nodes, which empties their journals.
static void restart_running(struct damage_run *run)
{
    for (unsigned i = 0; i < run->script.cluster->node_count; i++) {
        struct sim_node *node = &run->script.cluster->nodes[i];
        if (node->state != SIM_NODE_DEAD) {
            sim_node_crash(node);
            scripted_run_start(node);
        }
    }
}

// --- the kinds of rounds

static bool is_marked(const struct sim_node *node, unsigned key)
{
    struct store_key name;
    damage_load_key_name(key, &name);
    return slot_set_has(&digests_find(&host_strong(node->host)->storage, 0)->health.damaged,
                        store_key_slot(store_key_slice(&name)));
}

// Only this round reverts deletes, because undoing that needs an intact copy of the whole slot.
static void damage_one_node(struct damage_run *run)
{
    struct sim_node *node = scripted_run_any_node(&run->script);
    struct store_key name;
    for (unsigned left = damage_draw(run, 10); left > 0; left--)
        harm_key(run, node, take_key(run, false), damage_draw(run, HARM_COUNT));
    store_key_of(&name, 0, RECORD_PAGE, slot_of_key(slice_of_text("0")), slice_of(NULL, 0));
    harm_any(run, node, STORE_RECORDS, store_key_slice(&name));
    harm_any(run, node, STORE_KEY_INDEX, slice_of(NULL, 0));
    harm_any(run, node, STORE_EXPIRIES, slice_of(NULL, 0));
    harm_any(run, node, STORE_META, slice_of_text(NOTE_DIGESTS));
    harm_any(run, node, STORE_META, slice_of_text(NOTE_COUNTS));
    restart_some(run);
}

static void read_during_repair(struct damage_run *run)
{
    struct sim_node *node = scripted_run_any_node(&run->script);
    unsigned key = take_key(run, true);
    enum harm harm = damage_draw(run, 2) == 0 ? CORRUPT : DROP;
    struct store_key counter;
    harm_key(run, node, key, harm);
    CHECK(harm == CORRUPT || host_scrub(node->host) == ERR_OK);
    for (unsigned i = 0; harm == DROP && i < DAMAGE_POLLS_MAX && !is_marked(node, key); i++)
        scripted_run_wait(&run->script, 0, 1);
    if (!damage_load_read(&run->load, node, key))
        cluster_sim_violation(node->cluster, "a read of key %u fails during its repair", key);
    for (unsigned left = 10; left > 0; left--) {
        damage_load_counter_name(damage_draw(run, DAMAGE_TAGS), &counter);
        harm_pair(run, node, STORE_RECORDS, store_key_slice(&counter), CORRUPT);
        scripted_run_wait(&run->script, 0, 100);
    }
}

static void damage_all_nodes(struct damage_run *run)
{
    for (unsigned i = 0; i < 4 * run->script.cluster->node_count; i++)
        harm_key(run, &run->script.cluster->nodes[i / 4], take_key(run, true),
                 damage_draw(run, HARM_COUNT));
    restart_some(run);
}

// Such a write subtracts the wrong version from the digests.
static void overwrite_damage(struct damage_run *run)
{
    for (unsigned left = 4; left > 0; left--) {
        unsigned key = take_key(run, true);
        harm_key(run, scripted_run_any_node(&run->script), key, damage_draw(run, HARM_COUNT));
        damage_load_write(&run->load, key, false);
    }
    restart_some(run);
}

static void harm_all_but(struct damage_run *run, const struct sim_node *spared, unsigned key,
                         enum harm harm)
{
    for (unsigned i = 0; i < run->script.cluster->node_count; i++)
        if (&run->script.cluster->nodes[i] != spared)
            harm_key(run, &run->script.cluster->nodes[i], key, harm);
}

static void spare_an_absent_node(struct damage_run *run)
{
    struct sim_node *absent = scripted_run_any_node(&run->script);
    enum harm harm = damage_draw(run, HARM_COUNT);
    unsigned key = take_key(run, true);
    stop(run, absent);
    for (unsigned left = WRITES; left > 0; left--)
        damage_load_write(&run->load, take_key(run, false),
                          harm == CORRUPT && damage_draw(run, 6) == 0);
    harm_all_but(run, absent, key, harm);
    if (damage_draw(run, 2) == 0)
        restart_running(run);
    scripted_run_wait(&run->script, 0, 3000);
    scripted_run_repair(&run->script);
}

static struct sim_node *primary_of(struct damage_run *run, unsigned key)
{
    struct sim_node *node = run->script.cluster->nodes;
    struct store_key name;
    damage_load_key_name(key, &name);
    while (!strong_is_primary(host_strong(node->host), 0, store_key_slot(store_key_slice(&name))))
        node++;
    return node;
}

// A paused follower delays the commit, so the journals list a write that the primary has stored.
static void spare_a_crashed_primary(struct damage_run *run)
{
    unsigned key = take_key(run, false);
    struct sim_node *primary = primary_of(run, key);
    struct sim_node *follower = cluster_sim_other(run->script.cluster, primary->index);
    sim_node_stop(follower);
    damage_load_begin_write(&run->load, primary, key);
    scripted_run_wait(&run->script, 200, 200);
    sim_node_crash(primary);
    sim_node_continue(follower);
    scripted_run_wait(&run->script, 5000, 5000);
    damage_load_end_write(&run->load, follower, key);
    harm_all_but(run, primary, key, DROP);
    scripted_run_repair(&run->script);
}

static void damage_what_was_missed(struct damage_run *run)
{
    struct sim_node *absent = scripted_run_any_node(&run->script);
    stop(run, absent);
    for (unsigned left = WRITES; left > 0; left--)
        damage_load_write(&run->load, take_key(run, false), damage_draw(run, 6) == 0);
    struct sim_node *node = cluster_sim_other(run->script.cluster, absent->index);
    scripted_run_wait(&run->script, 1000, 1000);
    for (unsigned i = 0; i < WRITES / 2; i++)
        harm_key(run, node, (run->next_key + DAMAGE_KEYS - i) % DAMAGE_KEYS,
                 damage_draw(run, HARM_COUNT));
    scripted_run_repair(&run->script);
}

static void lose_a_key(struct damage_run *run)
{
    unsigned key = take_key(run, true);
    harm_all_but(run, NULL, key, CORRUPT);
    restart_some(run);
    for (unsigned i = 0; i < run->script.cluster->node_count; i++)
        if (damage_load_read(&run->load, &run->script.cluster->nodes[i], key) ||
            !damage_load_read(&run->load, &run->script.cluster->nodes[i], (key + 4) % DAMAGE_KEYS))
            cluster_sim_violation(run->script.cluster, "not exactly the lost key %u fails", key);
    damage_load_write(&run->load, key, damage_draw(run, 2) == 0);
}

static const struct round_kind {
    const char *name;
    void (*inject)(struct damage_run *run);
} round_kinds[] = {{"damage on one node", damage_one_node},
                   {"a read during a repair", read_during_repair},
                   {"damage on all nodes", damage_all_nodes},
                   {"a write over damage", overwrite_damage},
                   {"damage on all nodes but an absent one", spare_an_absent_node},
                   {"damage on all nodes but a crashed primary", spare_a_crashed_primary},
                   {"damage to missed writes", damage_what_was_missed},
                   {"a key without a copy", lose_a_key}};

// --- the run

static void check_node(struct damage_run *run, struct sim_node *node)
{
    const struct integrity *integrity = host_integrity(node->host);
    uint64_t keys = DAMAGE_TAGS + 1;
    uint64_t counted = 0;
    for (unsigned key = 0; key < DAMAGE_KEYS; key++) {
        keys += run->load.values[key] != 0;
        if (!damage_load_read(&run->load, node, key))
            cluster_sim_violation(node->cluster, "node %u cannot read key %u", node->index + 1,
                                  key);
    }
    if (integrity->damaged_slots + integrity->lost.count + integrity->unrepaired_pairs > 0)
        cluster_sim_violation(node->cluster, "node %u remains damaged", node->index + 1);
    if (!strong_count_keys(host_strong(node->host), 0, &counted) || counted != keys ||
        store_sim_durable(node->data, STORE_KEY_INDEX)->count < keys)
        cluster_sim_violation(node->cluster, "node %u miscounts or misses keys", node->index + 1);
}

static const char *run_damage_round(struct damage_run *run)
{
    struct cluster_sim *cluster = run->script.cluster;
    const struct round_kind *kind =
        &round_kinds[damage_draw(run, sizeof round_kinds / sizeof *round_kinds)];
    pairs_copy(&run->former, store_sim_durable(cluster->nodes[0].data, STORE_RECORDS));
    for (unsigned key = 0; key < DAMAGE_KEYS; key++)
        damage_load_write(&run->load, key, key % 3 == 0 && damage_draw(run, 2) == 0);
    scripted_run_wait(&run->script, 300, 300);
    run->next_key = damage_draw(run, DAMAGE_KEYS);
    cluster_sim_trace(cluster, "%s", kind->name);
    kind->inject(run);
    replica_checks_scrub(cluster);
    for (unsigned i = 0; i < cluster->node_count && cluster->violation == NULL; i++)
        check_node(run, &cluster->nodes[i]);
    return kind->name;
}

static void damage_prepare(struct scripted_run *script)
{
    script->cluster->has_bit_rot = true;
    script->cluster->page_entries_max = 4;
    script->node_count = 3 + (unsigned)rng_below(&script->rng, 2);
    script->ends_run = true;
}

static void damage_play(void *state)
{
    struct damage_run *run = state;
    struct cluster_sim *cluster = run->script.cluster;
    pairs_init(&run->former);
    damage_load_start(&run->load, &run->script);
    for (unsigned i = 0; i < DAMAGE_ROUNDS && cluster->violation == NULL; i++)
        run->script.fault = run_damage_round(run);
    run->load.has_ended = true;
    if (cluster->violation == NULL)
        replica_checks(cluster);
    pairs_release(&run->former);
}

const struct script damage_script = {CHOICE_DAMAGE, sizeof(struct damage_run), damage_prepare,
                                     damage_play};
