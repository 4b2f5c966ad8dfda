// GET /metrics exports metrics for Prometheus. docs/operating/monitoring.md recommends alerts.
#include "base/exposition.h"
#include "core/map/shares.h"
#include "core/map/tolerance.h"
#include "core/optimistic/gossip.h"
#include "core/strong/storage/collection_cache.h"
#include "front/http/admin/last_backup.h"
#include "front/http/server/handlers.h"
#include "host/problems.h"

enum { METRICS_BYTES_MAX = 4 << 20 };

static void add_requests(struct buf *out, const struct request_stats *stats)
{
    struct exposition family;
    exposition_begin(&family, out, "brusio_requests_total", EXPOSITION_COUNTER,
                     "Completed requests, by kind and outcome.");
    for (unsigned kind = 0; kind < REQUEST_KIND_COUNT; kind++) {
        if (request_kinds[kind].label == NULL)
            continue;
        for (unsigned outcome = 0; outcome < ERR_COUNT; outcome++) {
            const struct exposition_label labels[] = {{"kind", request_kinds[kind].label},
                                                      {"outcome", err_name(outcome)}};
            if (outcome == ERR_OK || stats->outcomes[kind][outcome] > 0)
                exposition_value(&family, labels, 2, (double)stats->outcomes[kind][outcome]);
        }
    }
    exposition_begin(&family, out, "brusio_request_duration_seconds", EXPOSITION_HISTOGRAM,
                     "Request latency on this node, excluding the client's network.");
    for (unsigned kind = 0; kind < REQUEST_KIND_COUNT; kind++) {
        if (request_kinds[kind].label == NULL)
            continue;
        const struct exposition_label label = {"kind", request_kinds[kind].label};
        const struct exposition_histogram histogram = {.bounds = request_stats_bounds_s,
                                                       .bound_count = REQUEST_STATS_BOUNDS,
                                                       .counts = stats->within[kind],
                                                       .sum = (double)stats->total_us[kind] / 1e6};
        exposition_distribution(&family, &label, &histogram);
    }
}

static void add_client_operations(struct buf *out, const struct operation_stats stats[CLASS_COUNT])
{
    static const char *const classes[CLASS_COUNT] = {"read", "write", "other"};
    struct exposition family;
    exposition_begin(&family, out, "brusio_client_operations_total", EXPOSITION_COUNTER,
                     "Completed Redis commands and other client requests, by class and outcome.");
    for (unsigned i = 0; i < CLASS_COUNT; i++) {
        struct exposition_label labels[] = {{"class", classes[i]}, {"outcome", "ok"}};
        exposition_value(&family, labels, 2, (double)stats[i].succeeded);
        labels[1].value = "error";
        exposition_value(&family, labels, 2, (double)stats[i].failed);
    }
    exposition_begin(&family, out, "brusio_client_operation_duration_seconds", EXPOSITION_HISTOGRAM,
                     "Latency of client operations, excluding the wait of a blocking command.");
    for (unsigned i = 0; i < CLASS_COUNT; i++) {
        const struct exposition_histogram histogram = {.bounds = request_stats_bounds_s,
                                                       .bound_count = REQUEST_STATS_BOUNDS,
                                                       .counts = stats[i].within,
                                                       .sum = (double)stats[i].total_us / 1e6};
        exposition_distribution(&family, &(struct exposition_label){"class", classes[i]},
                                &histogram);
    }
}

static void add_node(struct buf *out, const struct node_status *status, const struct shares *shares)
{
    const struct {
        const char *name;
        enum exposition_kind kind;
        double number;
        const char *help;
    } values[] = {
        {"brusio_epoch", EXPOSITION_GAUGE, (double)status->epoch,
         "Epoch of the newest cluster map that this node knows."},
        {"brusio_serving", EXPOSITION_GAUGE, status->serving,
         "1 if this node is serving requests."},
        {"brusio_catching_up", EXPOSITION_GAUGE, status->serving && status->is_catching_up,
         "1 if this node is serving, but has not caught up yet."},
        {"brusio_halted", EXPOSITION_GAUGE, status->witness != NODE_NONE,
         "1 if this node has halted because a data directory was rolled back."},
        {"brusio_lease_held", EXPOSITION_GAUGE, status->lease_held,
         "1 if this node holds a lease from a quorum of voters."},
        {"brusio_cut_off_seconds", EXPOSITION_GAUGE, (double)status->cut_off_us / 1e6,
         "Time since this node lost contact with a quorum of voters, or 0."},
        {"brusio_members_unheard", EXPOSITION_GAUGE, __builtin_popcountll(status->unheard),
         "Members that this node has not heard from recently."},
        {"brusio_writes_in_flight", EXPOSITION_GAUGE, (double)status->in_flight,
         "Writes that are not yet committed on this node."},
        {"brusio_slots_in_sync", EXPOSITION_GAUGE, shares->in_sync[status->self],
         "Slots (key shards) for which this node is an in-sync replica."},
        {"brusio_slots_joining", EXPOSITION_GAUGE, shares->joining[status->self],
         "Slots (key shards) whose data this node is copying to catch up."},
        {"brusio_slots_awaited", EXPOSITION_GAUGE, shares->awaited[status->self],
         "Slots (key shards) that are assigned to this node but are not yet in sync."},
        {"brusio_sync_records_total", EXPOSITION_COUNTER, (double)status->sync_records,
         "Records copied from other replicas while catching up."},
        {"brusio_sync_bytes_total", EXPOSITION_COUNTER, (double)status->sync_bytes,
         "Bytes copied from other replicas while catching up."},
    };
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++)
        exposition_add(out, values[i].name, values[i].kind, values[i].help, values[i].number);
}

static void add_health(struct buf *out, const struct health *health, const struct cluster_map *map,
                       node_id self)
{
    const struct health_report *own = &health->members[self].report;
    exposition_add(out, "brusio_disk_slow", EXPOSITION_GAUGE, "1 if this node's disk is slow.",
                   own->has_slow_disk);
    exposition_add(out, "brusio_disk_outlier", EXPOSITION_GAUGE,
                   "1 if this node's disk stays several times slower than most others.",
                   health_disk_is_outlier(health, self));
    exposition_add(out, "brusio_disk_latency_seconds", EXPOSITION_GAUGE,
                   "Time that a recent write needed to become durable on this node.",
                   (double)own->disk_latency_us / 1e6);
    exposition_add(out, "brusio_missing_space_bytes", EXPOSITION_GAUGE,
                   "Additional free space that this node needs before it copies its slots.",
                   (double)health->members[self].space.total_bytes);
    exposition_add(out, "brusio_broken_links", EXPOSITION_GAUGE,
                   "Running members with which this node cannot exchange messages.",
                   node_set_count(health_broken_links(health, map, self)));
    exposition_add(out, "brusio_slow_links", EXPOSITION_GAUGE,
                   "Members to which this node's network link has become slow.",
                   node_set_count(health_slow_links(health, self)));
    exposition_add(out, "brusio_replica_ack_seconds", EXPOSITION_GAUGE,
                   "Time that a primary has recently waited for this node to acknowledge a write.",
                   (double)health->members[self].latency.ack_us / 1e6);
    exposition_add(out, "brusio_cluster_version", EXPOSITION_GAUGE,
                   "The newest protocol version that all members support.", map->level);
}

static void add_problems(struct buf *out, const struct host *host)
{
    struct exposition family;
    exposition_begin(&family, out, "brusio_problem", EXPOSITION_GAUGE,
                     "1 if writes fail or first-wins decisions stall for this cause.");
    for (enum problem_cause cause = 0; cause < PROBLEM_CAUSE_COUNT; cause++) {
        struct problem problem;
        char nodes[NODES_TEXT_BYTES] = "";
        bool exists = problem_find(host, cause, &problem);
        if (exists && problem.nodes != 0)
            nodes_text(problem.nodes, nodes);
        const struct exposition_label labels[] = {
            {"cause", problem.cause}, {"nodes", nodes}, {"keyspace", problem.keyspace}};
        exposition_value(&family, labels, exists ? 3 : 1, exists);
    }
}

static void add_cache(struct buf *out, const struct collection_cache *cache)
{
    exposition_add(out, "brusio_cache_bytes", EXPOSITION_GAUGE,
                   "Memory that the cache of collections uses.", (double)cache->bytes);
    exposition_add(out, "brusio_cache_limit_bytes", EXPOSITION_GAUGE,
                   "Size limit of the cache of collections, a quarter of --memory.",
                   (double)cache->bytes_max);
    exposition_add(out, "brusio_cache_hits_total", EXPOSITION_COUNTER,
                   "Pages and long strings that were read from the cache.", (double)cache->hits);
    exposition_add(out, "brusio_cache_misses_total", EXPOSITION_COUNTER,
                   "Pages and long strings that were read from the store.", (double)cache->misses);
}

static void add_integrity(struct buf *out, const struct integrity *integrity)
{
    const struct damage_report damage = integrity_summary(integrity);
    exposition_add(out, "brusio_damage_unrepaired", EXPOSITION_GAUGE,
                   "Slots, records and metadata in this node's store that are damaged now.",
                   (double)(damage.slots + damage.lost_records + damage.metadata));
    exposition_add(out, "brusio_damage_repairs_total", EXPOSITION_COUNTER,
                   "Damaged slots, index entries and counters that this node has repaired.",
                   (double)damage.repairs);
    exposition_add(out, "brusio_damage_unverified_total", EXPOSITION_COUNTER,
                   "Damaged slots that had no intact copy on any replica.",
                   (double)damage.unverified_slots);
    exposition_add(out, "brusio_scrubs_total", EXPOSITION_COUNTER,
                   "Scrubs of this node's store that have ended.",
                   (double)integrity->scrubs_finished);
    exposition_add(out, "brusio_scrub_bytes_total", EXPOSITION_COUNTER,
                   "Bytes that scrubs have read.", (double)integrity->scrubbed_bytes);
}

static void add_keyspaces(struct buf *out, const struct cluster_map *map)
{
    struct exposition family;
    struct tolerance tolerances[KEYSPACES_MAX];
    exposition_begin(&family, out, "brusio_nodes_that_may_fail", EXPOSITION_GAUGE,
                     "Number of additional node failures that the keyspace can tolerate. A node "
                     "whose failure is only simulated (a drill) keeps its vote in the quorum.");
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct exposition_label label = {"keyspace", map->keyspaces[i].keyspace.name};
        tolerance_of(map, &map->keyspaces[i], &tolerances[i]);
        exposition_value(&family, &label, 1, tolerance_nodes(&tolerances[i]));
    }
    exposition_begin(&family, out, "brusio_keyspace_served", EXPOSITION_GAUGE,
                     "1 if every key of the keyspace can be read and written.");
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct exposition_label label = {"keyspace", map->keyspaces[i].keyspace.name};
        exposition_value(&family, &label, 1, tolerance_is_served(&tolerances[i]));
    }
    exposition_begin(&family, out, "brusio_keyspace_single_copy", EXPOSITION_GAUGE,
                     "1 if the keyspace acknowledges writes with one complete copy, although the "
                     "cluster has more nodes.");
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct exposition_label label = {"keyspace", map->keyspaces[i].keyspace.name};
        exposition_value(&family, &label, 1, tolerances[i].has_single_copy);
    }
}

static void add_key_counts(struct buf *out, const struct strong *strong,
                           const struct cluster_map *map)
{
    struct exposition family;
    uint64_t count;
    exposition_begin(&family, out, "brusio_keys", EXPOSITION_GAUGE,
                     "Keys of the strong keyspace that this node stores.");
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct exposition_label label = {"keyspace", map->keyspaces[i].keyspace.name};
        if (strong_count_keys(strong, map->keyspaces[i].keyspace.id, &count))
            exposition_value(&family, &label, 1, (double)count);
    }
}

static void add_sizes(struct buf *out, const struct strong *strong, const struct cluster_map *map)
{
    struct exposition family;
    uint64_t bytes;
    exposition_begin(&family, out, "brusio_keyspace_size_bytes", EXPOSITION_GAUGE,
                     "Size of one copy of the whole strong keyspace.");
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct exposition_label label = {"keyspace", map->keyspaces[i].keyspace.name};
        if (strong_keyspace_size(strong, map->keyspaces[i].keyspace.id, &bytes))
            exposition_value(&family, &label, 1, (double)bytes);
    }
    exposition_begin(&family, out, "brusio_keyspace_size_limit_bytes", EXPOSITION_GAUGE,
                     "Size limit of the strong keyspace, or 0, by eviction policy.");
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct keyspace *keyspace = &map->keyspaces[i].keyspace;
        const struct exposition_label labels[] = {
            {"keyspace", keyspace->name},
            {"eviction", eviction_policy_names[keyspace->options.eviction]}};
        exposition_value(&family, labels, 2, (double)keyspace->options.size_limit_bytes);
    }
    exposition_begin(&family, out, "brusio_evicted_keys_total", EXPOSITION_COUNTER,
                     "Keys that this node has evicted as a primary.");
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct keyspace *keyspace = &map->keyspaces[i].keyspace;
        const struct exposition_label label = {"keyspace", keyspace->name};
        exposition_value(&family, &label, 1, (double)strong_evictions(strong, keyspace->id));
    }
}

// Adds the gossip metrics. They are summed over this node's channels and optimistic (eventually
// consistent) keyspaces.
static void add_gossip(struct buf *out, const struct gossip *gossip)
{
    uint64_t hot = 0;
    uint64_t known = 0;
    uint64_t stable = 0;
    for (const struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, const struct replica, link);
        hot += rumor_count(&replica->rumor);
        known += knowledge_dots(&replica->space.known);
        stable += knowledge_dots(&replica->space.stable);
    }
    const struct gossip_counts *counts = &gossip->counts;
    exposition_add(out, "brusio_optimistic_keyspaces", EXPOSITION_GAUGE,
                   "Optimistic keyspaces and channels that this node stores.",
                   gossip->replica_count);
    exposition_add(out, "brusio_peers", EXPOSITION_GAUGE,
                   "Known peers: other nodes that store optimistic keyspaces.",
                   gossip->peers.count);
    exposition_add(out, "brusio_operations_known", EXPOSITION_GAUGE,
                   "Writes to optimistic keyspaces that have reached this node.", (double)known);
    exposition_add(out, "brusio_operations_stable", EXPOSITION_GAUGE,
                   "Writes to optimistic keyspaces that the primary has confirmed.",
                   (double)stable);
    exposition_add(out, "brusio_rumors", EXPOSITION_GAUGE,
                   "New optimistic writes that this node is still announcing to peers by gossip.",
                   (double)hot);
    exposition_add(out, "brusio_sessions", EXPOSITION_GAUGE, "Anti-entropy sessions in progress.",
                   gossip->session_count);
    exposition_add(out, "brusio_sessions_total", EXPOSITION_COUNTER,
                   "Finished anti-entropy sessions.", (double)counts->sessions);
    exposition_add(out, "brusio_gossip_payload_bytes_total", EXPOSITION_COUNTER,
                   "Bytes of writes sent to peers.", (double)counts->payload_bytes);
    exposition_add(out, "brusio_gossip_control_bytes_total", EXPOSITION_COUNTER,
                   "Bytes of other gossip traffic sent to peers.", (double)counts->control_bytes);
}

static void add_connections(struct buf *out, const struct front *front)
{
    static const char *const names[CALLER_STATE_COUNT] = {
        [CALLER_NEW] = "new",
        [CALLER_IDLE] = "idle",
        [CALLER_RECEIVING] = "receiving",
        [CALLER_WORKING] = "working",
        [CALLER_SENDING] = "sending",
        [CALLER_TURNED_AWAY] = "turned_away",
        [CALLER_CUT] = "cut",
    };
    struct exposition family;
    exposition_begin(&family, out, "brusio_http_connections", EXPOSITION_GAUGE,
                     "HTTP connections, by state.");
    for (unsigned state = 0; state < CALLER_STATE_COUNT; state++) {
        const struct exposition_label label = {"state", names[state]};
        exposition_value(&family, &label, 1, front->callers.counts[state]);
    }
    exposition_add(out, "brusio_http_held_bytes", EXPOSITION_GAUGE,
                   "Memory used by HTTP request and response bodies.", (double)front->held_bytes);
}

void handle_metrics(struct exchange *exchange)
{
    const struct front *front = exchange->front;
    const struct cluster_map *map = host_map(front->host);
    const struct gossip *gossip = host_gossip(front->host);
    struct node_status status = host_status(front->host);
    struct shares shares = {0};
    if (map != NULL)
        shares_count(&shares, map);
    struct buf out;
    buf_init(&out, METRICS_BYTES_MAX);
    add_requests(&out, host_request_stats(front->host));
    add_client_operations(&out, host_request_stats(front->host)->operations);
    add_node(&out, &status, &shares);
    add_connections(&out, front);
    if (map != NULL) {
        add_health(&out, host_health(front->host), map, status.self);
        add_problems(&out, front->host);
        add_integrity(&out, host_integrity(front->host));
        add_cache(&out, strong_cache(host_strong(front->host)));
        exposition_add(&out, "brusio_throttled_writes_total", EXPOSITION_COUNTER,
                       "Large writes that waited for a flush or for the removal of garbage.",
                       (double)strong_throttled_writes(host_strong(front->host)));
        add_keyspaces(&out, map);
        add_key_counts(&out, host_strong(exchange->front->host), map);
        add_sizes(&out, host_strong(front->host), map);
    }
    if (gossip != NULL) {
        add_gossip(&out, gossip);
        last_backup_append_metric(&out, gossip);
    }
    if (front->measure != NULL)
        front->measure(front->measure_context, &out);
    exchange_bytes(exchange, 200, EXPOSITION_TYPE, buf_slice(&out));
    buf_release(&out);
}
