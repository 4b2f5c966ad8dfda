#include "sim/cluster/sim_node.h"

#include "adapter/lua/script_lua.h"
#include "adapter/os/fiber_os.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "core/node/delivery_notes.h"
#include "front/resp/server.h"
#include "sim/cluster/cluster_sim.h"
#include "sim/cluster/commit_check.h"
#include "sim/ports/spill_sim.h"
#include "sim/cluster/memory_check.h"
#include "sim/cluster/pop_command.h"
#include "sim/cluster/promise_check.h"
#include "sim/cluster/rot_trace.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

// When simulations begin.
enum { TURN_US_MAX = 200, CLOCK_START_US_MAX = 1000000000, LATE_US_MAX = 2000 };

// Where reads miss the page cache, they also lose their turn now and then.
enum { READ_TURN_UNITS_PER_MISS = 8 };

// A request that the node has not answered.
struct waiting_request {
    struct list link;
    struct sim_node *node;
    host_reply *reply;
    void *context;
    struct request *deferred; // a copy of the request while its node is paused
};

enum kept_kind {
    KEPT_MESSAGE,
    KEPT_DATA_DONE,
    KEPT_FETCHED,
    KEPT_VOTER_DONE,
    KEPT_WAKE,
    KEPT_REQUEST
};

// What came in while the node was stopped.
struct kept {
    struct list link;
    enum kept_kind kind;
    uint64_t number; // the peer of a message, the batch of a completion, the tag of a fetch
    enum err error;
    struct waiting_request *waiting;
    size_t length; // of a message, or of a request, encoded
    uint8_t bytes[];
};

static void kept_free(struct sim_node *node, struct kept *kept)
{
    list_remove(&kept->link);
    node->kept_count--;
    free(kept);
}

static void keep(struct sim_node *node, const struct kept *kept, struct slice bytes)
{
    // What is not a message was asked for by the node itself, which bounds it.
    if (node->kept_count >= SIM_NODE_KEPT_MAX && kept->kind == KEPT_MESSAGE)
        return;
    struct kept *own = memory_new(sizeof *own + bytes.length);
    *own = *kept;
    own->length = bytes.length;
    if (bytes.length > 0)
        memcpy(own->bytes, bytes.bytes, bytes.length);
    list_append(&node->kept, &own->link);
    node->kept_count++;
}

// --- the turns of its event loop

// A failed disk, a removal and an orderly end are the end of the process; any other is the node's
// own mistake.
static void note_failure(struct sim_node *node)
{
    enum err failure = host_failure(node->host);
    bool left = (node->ends || failure != ERR_OK) && host_has_left(node->host);
    if (node->redis != NULL && node->ends)
        left = (left && host_is_idle(node->host)) || host_may_exit(node->host);
    if (failure == ERR_OK && !left)
        return;
    bool damaged = failure == ERR_CORRUPT && store_sim_has_damage(node->data);
    bool expected = failure == ERR_OK || node->disk_fails || damaged ||
                    (failure == ERR_REMOVED && node->leaves);
    if (!expected)
        cluster_sim_violation(node->cluster, "node %u stopped unexpectedly: %s", node->index + 1,
                              err_name(failure));
    if (!left && !host_is_over(node->host))
        return;
    cluster_sim_trace(node->cluster, "node %u exits: %s", node->index + 1, err_name(failure));
    node->removed = failure == ERR_REMOVED;
    node->let_go = node->removed;
    sim_node_crash(node);
}

static void trace_integrity(struct sim_node *node)
{
    static const char *const names[INTEGRITY_EVENT_KIND_COUNT] = {
        "damaged",   "repaired",  "stalled",   "accepted",
        "rewritten", "discarded", "copy kept", "recovered"};
    const struct integrity *integrity = host_integrity(node->host);
    for (; node->traced_events < integrity->event_count; node->traced_events++) {
        const struct integrity_event *event =
            &integrity->events[node->traced_events % INTEGRITY_EVENTS_MAX];
        const struct replica_set *set =
            map_keyspace_slot(&host_map(node->host)->keyspaces[0], event->slot);
        cluster_sim_trace(
            node->cluster, "node %u (member %u): slot %u %s; in sync %llx, joining %llx",
            node->index + 1, sim_node_status(node).self, event->slot, names[event->kind],
            (unsigned long long)set->in_sync, (unsigned long long)set->joining);
    }
    node->traced_events = integrity->event_count;
}

// Repairs would hide a bug that makes replicas, digests, counters or indexes disagree.
static void check_integrity(struct sim_node *node)
{
    if (node->cluster->has_bit_rot && host_map(node->host) != NULL)
        trace_integrity(node);
    if (node->cluster->has_bit_rot || host_map(node->host) == NULL ||
        host_failure(node->host) != ERR_OK || store_sim_has_damage(node->data) ||
        host_integrity(node->host)->event_count == 0)
        return;
    const struct integrity_event *event = &host_integrity(node->host)->events[0];
    cluster_sim_loss(
        node->cluster,
        "node %u reports damage of kind %d in slot %u of keyspace %u on an intact disk",
        node->index + 1, event->kind, event->slot, event->keyspace);
}

static void watch_replacement(struct sim_node *node)
{
    bool was_refilling = node->replacement.is_refilling;
    replacement_watch(&node->replacement, node->host);
    if (!was_refilling || node->replacement.is_refilling)
        return;
    cluster_sim_trace(node->cluster, "node %u: its rebuild is done", node->index + 1);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        const struct replica_set *set =
            map_keyspace_slot(&host_map(node->host)->keyspaces[0], (uint16_t)slot);
        if (node_set_has(set->target & ~set->in_sync, sim_node_status(node).self))
            cluster_sim_violation(node->cluster,
                                  "node %u gives up its damaged store without slot %u",
                                  node->index + 1, slot);
    }
}

static void observe_step(const struct sim_node *node)
{
    const struct cluster_observer *observer = &node->cluster->observer;
    memory_check_bound(node);
    if (host_map(node->host) == NULL)
        return;
    commit_check_step(node);
    if (observer->on_step != NULL)
        observer->on_step(observer->context, node);
}

static void after_event(struct sim_node *node);

static bool has_client_work(const struct sim_node *node)
{
    return node->redis != NULL && node->state == SIM_NODE_RUNS &&
           (client_net_sim_has_events(node->client_net) || resp_server_wants_run(node->redis));
}

static void serve_clients(void *context, void *argument)
{
    struct sim_node *node = context;
    (void)argument;
    if (!has_client_work(node))
        return;
    resp_server_run(node->redis);
    after_event(node);
}

static void report_output(void *context, struct slice bytes)
{
    const struct sim_node *node = context;
    const struct cluster_sim *cluster = node->cluster;
    if (cluster->on_output != NULL)
        cluster->on_output(cluster->output_context, node, bytes);
}

static void end_turn(void *context, void *argument)
{
    struct sim_node *node = context;
    serve_clients(node, argument);
    node->turn = TIMELINE_NO_EVENT;
    if (node->state == SIM_NODE_STOPPED)
        return;
    if (node->redis != NULL)
        resp_server_end_turn(node->redis);
    else
        host_turn_end(node->host);
    observe_step(node);
    promise_check_turn(node);
    check_integrity(node);
    watch_replacement(node);
    if (node->cluster->tracing)
        rot_trace(node);
    // A failed host discards its writes, so its state in memory is ahead of its store.
    bool is_durable = host_failure(node->host) == ERR_OK && store_sim_is_even(node->data);
    if (node->cluster->watch != NULL && is_durable)
        node->cluster->watch(node->cluster->watch_context, node, true);
    note_failure(node);
    if (has_client_work(node))
        after_event(node);
}

// Something came in: the turn ends a little later, after what else comes in until then.
static void after_event(struct sim_node *node)
{
    struct cluster_sim *cluster = node->cluster;
    pop_command_install(node->host);
    cluster_sim_look(node);
    watcher_sim_look(node);
    observe_step(node);
    if (cluster->watch != NULL)
        cluster->watch(cluster->watch_context, node, false);
    // A map names this process: what its store lacked it holds no more. Nobody counts on a roaming
    // peer.
    if (store_sim_is_suspect(node->data) && (node->roams || host_is_serving(node->host))) {
        store_sim_trust(node->data);
        coverage_met(&cluster->coverage, COVERAGE_SUSPECT_ADMITTED);
    }
    node->lacks_votes = node->lacks_votes && !host_is_serving(node->host);
    long_step_after_event(node);
    if (node->turn != TIMELINE_NO_EVENT)
        return;
    uint64_t at_us = timeline_now_us(cluster->timeline) + rng_below(&cluster->rng, TURN_US_MAX);
    node->turn = timeline_add(cluster->timeline, at_us, end_turn, node, NULL);
}

static void on_message(void *context, uint64_t peer, struct slice message)
{
    struct sim_node *node = context;
    if (node->state == SIM_NODE_STOPPED) {
        keep(node, &(struct kept){.kind = KEPT_MESSAGE, .number = peer}, message);
        return;
    }
    host_on_message(node->host, peer, message);
    after_event(node);
}

static void on_data_done(void *context, uint64_t batch, enum err error)
{
    struct sim_node *node = context;
    ledger_on_stored(node);
    if (node->state == SIM_NODE_STOPPED) {
        keep(node, &(struct kept){.kind = KEPT_DATA_DONE, .number = batch, .error = error},
             slice_of(NULL, 0));
        return;
    }
    host_on_data_done(node->host, batch, error);
    after_event(node);
}

static void on_fetched(void *context, uint64_t tag)
{
    struct sim_node *node = context;
    coverage_met(&node->cluster->coverage, COVERAGE_FETCHED);
    if (node->state == SIM_NODE_STOPPED) {
        keep(node, &(struct kept){.kind = KEPT_FETCHED, .number = tag}, slice_of(NULL, 0));
        return;
    }
    host_on_data_fetched(node->host, tag);
    after_event(node);
}

void sim_node_after_call(struct sim_node *node)
{
    after_event(node);
}

void sim_node_report_stall(struct sim_node *node)
{
    host_on_data_stalled(node->host);
    after_event(node);
}

static void on_voter_done(void *context, uint64_t batch, enum err error)
{
    struct sim_node *node = context;
    ledger_on_vote(node);
    if (node->state == SIM_NODE_STOPPED) {
        keep(node, &(struct kept){.kind = KEPT_VOTER_DONE, .number = batch, .error = error},
             slice_of(NULL, 0));
        return;
    }
    host_on_voter_done(node->host, batch, error);
    after_event(node);
}

static void on_wake(void *context)
{
    struct sim_node *node = context;
    if (node->state == SIM_NODE_STOPPED) {
        keep(node, &(struct kept){.kind = KEPT_WAKE}, slice_of(NULL, 0));
        return;
    }
    host_on_wake(node->host);
    after_event(node);
}

// --- its life

static void make_stores(struct sim_node *node)
{
    struct cluster_sim *cluster = node->cluster;
    node->data = store_sim_new(cluster->timeline, rng_u64(&cluster->rng), &cluster->sync);
    if (cluster->steady)
        store_sim_make_steady(node->data);
    if (cluster->has_engine)
        store_sim_add_engine(node->data);
    if (cluster->takes_snapshots || cluster->uses_quorum)
        store_sim_set_sight(node->data, STORE_SIM_SEES_COMMITTED);
    node->directory = directory_sim_make();
    node->replacement = (struct replacement){0};
    node->voter = store_sim_new(cluster->timeline, rng_u64(&cluster->rng), &cluster->vote_sync);
    store_sim_skip_empty_syncs(node->voter);
}

// The time of day is this much off, from node to node, and goes on over a loss of power.
static uint64_t draw_wall_ms(const struct sim_node *node)
{
    uint64_t off_ms =
        hash64(slice_of(&node->index, sizeof node->index), 0) % SIM_NODE_WALL_OFF_MS_MAX;
    return SIM_NODE_UTC_START_MS + timeline_now_us(node->cluster->timeline) / 1000 + off_ms;
}

uint64_t sim_node_wall_ms(const struct sim_node *node)
{
    struct clock clock = clock_sim_port(node->clock);
    return clock.ops->wall_ms(clock.self);
}

static void make_clock(struct sim_node *node)
{
    struct cluster_sim *cluster = node->cluster;
    uint64_t wall_ms = node->clock != NULL ? sim_node_wall_ms(node) : draw_wall_ms(node);
    clock_sim_free(node->clock);
    struct clock_sim_setting setting = {.start_us = rng_below(&cluster->rng, CLOCK_START_US_MAX),
                                        .wall_start_ms = wall_ms,
                                        .rate_ppm = cluster_sim_draw_rate(cluster),
                                        .late_us_max = LATE_US_MAX,
                                        .seed = rng_u64(&cluster->rng)};
    node->clock = clock_sim_new(cluster->timeline, &setting, on_wake, node);
}

void sim_node_init(struct sim_node *node, struct cluster_sim *cluster, unsigned index)
{
    *node = (struct sim_node){.cluster = cluster, .index = index, .state = SIM_NODE_DEAD};
    snprintf(node->peer_address, sizeof node->peer_address, "node-%u:1", index + 1);
    log_set_level(LOG_ERROR); // faults cause warnings about disconnections and rebuilds
    list_init(&node->kept);
    list_init(&node->requests);
    make_stores(node);
    make_clock(node);
}

// How a store ends.
enum ending { ENDING_CRASH, ENDING_POWER, ENDING_POWER_LUCKY };

// The process is gone, and with it all that it held; the requests are still to be answered.
static void drop_process(struct sim_node *node, enum ending ending)
{
    timeline_cancel(node->cluster->timeline, node->turn);
    node->turn = TIMELINE_NO_EVENT;
    long_steps_cancel(node);
    while (!list_empty(&node->kept))
        kept_free(node, LIST_ITEM(node->kept.next, struct kept, link));
    bool is_sudden = node->cluster->redelivers && !node->ends;
    if (node->client_net != NULL && is_sudden)
        client_net_sim_kill(node->client_net);
    resp_server_close(node->redis);
    node->redis = NULL;
    if (node->client_net != NULL)
        client_net_sim_exit(node->client_net, is_sudden && ending != ENDING_CRASH);
    // Every other process loses its file anyway, so that the other members' notes are needed.
    if (ending != ENDING_CRASH || node->starts % 2 == 1)
        note_file_sim_lose(&node->note_file);
    host_free(node->host);
    script_lua_close(&node->script_engine);
    node->host = NULL;
    node->state = SIM_NODE_DEAD;
    node->epoch_seen = 0;
    node->watcher = (struct watcher_sim){0};
    node->disk_fails = false;
    node->ends = false;
}

void sim_node_release(struct sim_node *node)
{
    drop_process(node, ENDING_POWER);
    for (struct list *link; (link = list_take_first(&node->requests)) != NULL;)
        free(LIST_ITEM(link, struct waiting_request, link));
    // A client may answer the end of its connection by connecting to any node.
    struct client_net_sim *client_net = node->client_net;
    node->client_net = NULL;
    client_net_sim_free(client_net);
    clock_sim_free(node->clock);
    store_sim_free(node->data);
    store_sim_free(node->voter);
}

static void crash_store(struct sim_node *node, struct store_sim *store)
{
    struct rng *rng = &node->cluster->rng;
    uint64_t unreported = store_sim_unreported(store);
    uint64_t draw = rng_below(rng, 3);
    store_sim_crash(store, draw == 0 ? 0 : draw == 1 ? unreported : rng_below(rng, unreported + 1));
}

static void lose_unsynced(struct sim_node *node, bool lucky)
{
    uint64_t unsynced = store_sim_unsynced(node->data);
    ledger_before_power_loss(node);
    store_sim_lose_power(node->data,
                         lucky ? unsynced : rng_below(&node->cluster->rng, unsynced + 1));
    ledger_after_power_loss(node);
}

static void end_node(struct sim_node *node, enum ending ending)
{
    CHECK(node->state != SIM_NODE_DEAD);
    drop_process(node, ending);
    if (ending != ENDING_CRASH && (node->cluster->steady || node->cluster->has_engine))
        lose_unsynced(node, ending == ENDING_POWER_LUCKY);
    else
        crash_store(node, node->data);
    crash_store(node, node->voter);
    net_sim_detach(node->cluster->net, node->store_id);
    struct clock clock = clock_sim_port(node->clock);
    clock.ops->wake_at(clock.self, UINT64_MAX);
    cluster_sim_trace(node->cluster, "node %u is dead", node->index + 1);
    for (struct list *link; (link = list_take_first(&node->requests)) != NULL;) {
        struct waiting_request *waiting = LIST_ITEM(link, struct waiting_request, link);
        waiting->reply(waiting->context, &(struct reply){.error = ERR_UNKNOWN});
        free(waiting->deferred);
        free(waiting);
    }
}

static void tell_loss(struct sim_node *node)
{
    const struct cluster_sim *cluster = node->cluster;
    if (cluster->on_loss != NULL)
        cluster->on_loss(cluster->watch_context, node, node->let_go);
    node->let_go = false;
}

void sim_node_crash(struct sim_node *node)
{
    end_node(node, ENDING_CRASH);
}

void sim_node_lose_power(struct sim_node *node, bool lucky)
{
    end_node(node, lucky ? ENDING_POWER_LUCKY : ENDING_POWER);
    if (node->cluster->steady)
        tell_loss(node);
    make_clock(node);
}

static enum err open_host(struct sim_node *node)
{
    struct cluster_sim *cluster = node->cluster;
    bool first = node->index == 0 && node->starts == 0;
    // Any other: one that leaves nothing behind must find somebody.
    const char *join = cluster_sim_other(cluster, node->index)->peer_address;
    static const char *const zones[] = {"a", "b", "c", "d"};
    CHECK(cluster->zone_count <= sizeof zones / sizeof *zones);
    enum claim doubted = node->is_trusted ? CLAIM_TRUSTED : CLAIM_SUSPECT;
    struct node_config config = {
        .init = first,
        .join_address = first ? NULL : join,
        .peer_address = node->peer_address,
        .http_address = node->peer_address,
        .redis_address = cluster->has_entrances ? node->peer_address : NULL,
        .zone = cluster->zone_count > 0 ? zones[node->index % cluster->zone_count] : NULL,
        .strategy = cluster->strategy,
        .replication_factor = cluster->replication_factor,
        .primaries = cluster->primaries,
        .min_in_sync = cluster->min_in_sync,
        .level_max = first && cluster->upgrades ? LEVEL_OLDEST : 0,
        .sync_range_items = cluster->sync_range_items,
        .page_entries_max = cluster->page_entries_max,
        .repair_delay_ms = cluster->repair_delay_ms,
        .claim = store_sim_is_suspect(node->data) ? doubted : CLAIM_WHOLE,
        .trusts = node->is_trusted,
        .seed = rng_u64(&cluster->rng),
        .account_bytes = cluster->account_bytes,
        .fibers = &fiber_os_ops,
        .read_turn_units = READ_TURN_UNITS_PER_MISS * cluster->miss_one_in,
        .roams = node->roams};
    struct host_ports ports = {.data = store_sim_open(node->data, on_data_done, node),
                               .voter = store_sim_open(node->voter, on_voter_done, node),
                               .spill = {.ops = &spill_sim_ops},
                               .clock = clock_sim_port(node->clock)};
    config.cache_bytes = (size_t)1024 << config.seed % 10; // from a few records to all
    config.uses_quorum =
        cluster->uses_quorum && (!cluster->mixes_durability || config.seed % 3 != 0);
    config.script_engine = node->script_engine = script_lua_open();
    sim_node_set_fetch_delay(node, &cluster->fetch);
    struct errmsg detail;
    enum err error = host_new(&config, &ports, &node->host, &detail);
    if (error == ERR_OK)
        return ERR_OK;
    cluster_sim_trace(cluster, "node %u cannot start: %s", node->index + 1, detail.text);
    node->host = NULL;
    script_lua_close(&node->script_engine);
    store_sim_crash(node->data, 0);
    store_sim_crash(node->voter, 0);
    return error;
}

static bool has_exited(void *context, uint64_t store_id)
{
    const struct sim_node *node = cluster_sim_node_of_store(context, store_id);
    return node != NULL && node->state == SIM_NODE_DEAD;
}

static void open_redis(struct sim_node *node)
{
    struct cluster_sim *cluster = node->cluster;
    struct errmsg detail;
    if (node->client_net == NULL)
        node->client_net = client_net_sim_new(cluster->timeline, rng_u64(&cluster->rng),
                                              serve_clients, report_output, node);
    struct resp_server_config config = {.listen_address = node->peer_address,
                                        .advertised_address = node->peer_address,
                                        .has_exited = has_exited,
                                        .context = cluster,
                                        .token = SIM_NODE_TOKEN,
                                        .host = node->host,
                                        .clock = clock_sim_port(node->clock),
                                        .net = client_net_sim_port(node->client_net),
                                        .clients_max = RESP_CLIENTS_DEFAULT};
    config.note_file = note_file_sim_open(&node->note_file, DELIVERY_NOTES_BYTES_MAX);
    config.used_notes = &node->used_notes;
    node->used_notes = 0;
    if (cluster->pops_once || (cluster->redelivers && cluster->upgrades))
        config.settings =
            (struct resp_settings){.limits.pops = cluster->pops_once ? POPS_ONCE : POPS_REDELIVER,
                                   .given_limits = SETS_POPS};
    CHECK(resp_server_open(&config, &node->redis, &detail) == ERR_OK);
}

static void empty_stores(struct sim_node *node)
{
    tell_loss(node);
    ledger_on_disk_replaced(node);
    note_file_sim_lose(&node->note_file);
    store_sim_free(node->data);
    store_sim_free(node->voter);
    make_stores(node);
    node->rolled_back_from = (struct store_position){0};
    node->lacks_votes = false;
    node->was_there = false;
    node->removed = false;
    node->leaves = false;
}

void sim_node_put_back(struct sim_node *node, struct disk_copy *copy)
{
    CHECK(node->state == SIM_NODE_DEAD);
    tell_loss(node);
    ledger_on_disk_replaced(node);
    disk_copy_restore(copy, node->data, node->voter);
    node->lacks_votes = true;
    cluster_sim_trace(node->cluster, "node %u: an old copy of its stores is restored",
                      node->index + 1);
}

static bool was_member(const struct sim_node *node)
{
    const struct cluster_map *map = cluster_sim_map(node->cluster);
    if (node->roams)
        return node->was_there;
    return map != NULL && cluster_map_node_of_store(map, node->store_id) != NULL;
}

bool sim_node_start(struct sim_node *node)
{
    struct cluster_sim *cluster = node->cluster;
    CHECK(node->state == SIM_NODE_DEAD);
    if (node->removed)
        empty_stores(node);
    if (node->roams && rng_one_in(&cluster->rng, 2))
        snprintf(node->peer_address, sizeof node->peer_address, "peer-%u:%" PRIu64, node->index + 1,
                 node->starts + 1);
    enum err error = open_host(node);
    if ((error == ERR_FOREIGN || error == ERR_CORRUPT) && !was_member(node)) {
        // Killed while it made its identity, and one store has it and the other not: the operator
        // empties the directory.
        empty_stores(node);
        error = open_host(node);
    }
    if (error != ERR_OK)
        return false;
    if (node->starts++ > 0)
        coverage_met(&cluster->coverage, COVERAGE_NODE_STARTED_AGAIN);
    node->state = SIM_NODE_RUNS;
    node->store_id = host_store_id(node->host);
    struct net net =
        net_sim_attach(cluster->net, node->store_id, node->peer_address, on_message, node);
    if (node->unreachable)
        net_sim_set_unreachable(cluster->net, node->store_id, true);
    host_connect(node->host, &net);
    if (cluster->has_redis && !node->roams)
        open_redis(node);
    cluster_sim_trace(cluster, "node %u starts", node->index + 1);
    after_event(node);
    return true;
}

void sim_node_shut_down(struct sim_node *node)
{
    CHECK(node->state == SIM_NODE_RUNS);
    cluster_sim_trace(node->cluster, "node %u is asked to shut down", node->index + 1);
    node->ends = true;
    if (node->redis != NULL)
        resp_server_stop_host(node->redis);
    else
        host_stop(node->host);
    after_event(node);
}

void sim_node_set_fetch_delay(struct sim_node *node, const struct delay *delay)
{
    const struct cluster_sim *cluster = node->cluster;
    if (cluster->miss_one_in != 0)
        store_sim_simulate_misses(node->data, cluster->miss_one_in, cluster->has_harsh_cache, delay,
                                  on_fetched);
}

void sim_node_stop(struct sim_node *node)
{
    CHECK(node->state == SIM_NODE_RUNS);
    node->state = SIM_NODE_STOPPED;
    cluster_sim_trace(node->cluster, "node %u is paused", node->index + 1);
}

// --- requests

static void on_reply(void *context, const struct reply *reply)
{
    struct waiting_request *waiting = context;
    list_remove(&waiting->link);
    waiting->reply(waiting->context, reply);
    free(waiting->deferred);
    free(waiting);
}

void sim_node_request(struct sim_node *node, const struct request *request, host_reply *reply,
                      void *context)
{
    if (node->state == SIM_NODE_DEAD) {
        reply(context, &(struct reply){.error = ERR_NETWORK});
        return;
    }
    struct waiting_request *waiting = memory_new(sizeof *waiting);
    *waiting = (struct waiting_request){.node = node, .reply = reply, .context = context};
    list_append(&node->requests, &waiting->link);
    if (node->state == SIM_NODE_STOPPED) {
        waiting->deferred = request_clone(request);
        keep(node, &(struct kept){.kind = KEPT_REQUEST, .waiting = waiting}, slice_of(NULL, 0));
        return;
    }
    host_request(node->host, request, on_reply, waiting);
    after_event(node);
}

// --- going on

static void submit_deferred(struct sim_node *node, struct waiting_request *waiting)
{
    struct request *request = waiting->deferred;
    waiting->deferred = NULL;
    host_request(node->host, request, on_reply, waiting);
    free(request);
}

static void hand_over(struct sim_node *node, const struct kept *kept)
{
    struct slice bytes = slice_of(kept->bytes, kept->length);
    switch (kept->kind) {
    case KEPT_MESSAGE:
        host_on_message(node->host, kept->number, bytes);
        break;
    case KEPT_DATA_DONE:
        host_on_data_done(node->host, kept->number, kept->error);
        break;
    case KEPT_FETCHED:
        host_on_data_fetched(node->host, kept->number);
        break;
    case KEPT_VOTER_DONE:
        host_on_voter_done(node->host, kept->number, kept->error);
        break;
    case KEPT_WAKE:
        host_on_wake(node->host);
        break;
    case KEPT_REQUEST:
        submit_deferred(node, kept->waiting);
        break;
    }
    after_event(node);
}

// An event loop that was stopped looks at its timers first, or at its sockets.
static void wake_first(struct sim_node *node)
{
    for (struct list *link = node->kept.next; link != &node->kept; link = link->next) {
        if (LIST_ITEM(link, struct kept, link)->kind == KEPT_WAKE) {
            list_remove(link);
            list_append(node->kept.next, link);
            return;
        }
    }
}

void sim_node_continue(struct sim_node *node)
{
    CHECK(node->state == SIM_NODE_STOPPED);
    node->state = SIM_NODE_RUNS;
    coverage_met(&node->cluster->coverage, COVERAGE_NODE_WENT_ON);
    cluster_sim_trace(node->cluster, "node %u resumes with %" PRIu32 " queued events",
                      node->index + 1, node->kept_count);
    if (rng_one_in(&node->cluster->rng, 2))
        wake_first(node);
    while (!list_empty(&node->kept) && node->state == SIM_NODE_RUNS) {
        struct kept *kept = LIST_ITEM(node->kept.next, struct kept, link);
        hand_over(node, kept);
        kept_free(node, kept);
    }
    after_event(node);
}

struct node_status sim_node_status(const struct sim_node *node)
{
    return node->host != NULL ? host_status(node->host) : (struct node_status){0};
}
