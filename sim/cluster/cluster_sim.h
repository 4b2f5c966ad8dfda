// A whole cluster in virtual time: the daemon's own hosts and cores over simulated ports.
//
// Promise: one seed, one run, event for event. Every map that any node learns is checked: one map
// for each epoch.
#ifndef BRUSIO_SIM_CLUSTER_CLUSTER_SIM_H
#define BRUSIO_SIM_CLUSTER_CLUSTER_SIM_H

#include "sim/cluster/coverage.h"
#include "sim/cluster/ledger.h"
#include "sim/cluster/refetches.h"
#include "sim/cluster/sim_node.h"

// Random faults and the checks of their workloads handle this many nodes. Other runs have no limit
// but NODES_MAX.
#define CLUSTER_SIM_NODES_MAX 16
#define CLUSTER_SIM_EPOCHS_MAX (1 << 18)
#define CLUSTER_SIM_WATCHED_MAX 16

// What clients have to expect. Only a script, which injects one fault at a time, narrows it.
enum disturbance {
    DISTURBANCE_ANY,
    DISTURBANCE_CRASH, // of one node
    DISTURBANCE_PAUSE, // of one node, or its long step during a planned stop
    DISTURBANCE_STOP,  // a planned stop of one node
    DISTURBANCE_NONE   // no command may fail
};

// The functions may be NULL.
struct cluster_observer {
    void (*on_step)(void *context, const struct sim_node *node);
    void (*on_map)(void *context, const struct cluster_map *next); // before it becomes the newest
    void *context;
};

struct keyspace_ids {
    uint32_t keyspaces[KEYSPACES_MAX];
    unsigned count;
};

struct cluster_sim {
    struct timeline *timeline;
    struct net_sim *net;
    struct rng rng;
    struct sim_node nodes[NODES_MAX];
    unsigned node_count;
    enum strategy strategy; // of keyspace `default`, at its beginning
    uint8_t replication_factor;
    enum primaries primaries;
    uint8_t min_in_sync;      // 0: the default
    uint64_t repair_delay_ms; // how long a node is down before others take its place
    bool has_entrances;       // nodes take Redis clients that find each key's node themselves
    bool pops_once;           // nodes run with `--pops once`
    // workers rely on redelivery, and a power loss takes the replies in the sockets
    bool redelivers;
    // Receives the bytes that a node offers to the socket of a Redis client. May be NULL.
    void (*on_output)(void *context, const struct sim_node *node, struct slice bytes);
    void *output_context;
    bool has_redis;      // nodes run the Redis server, and end a planned stop as the daemon does
    unsigned zone_count; // the node at index i is in zone i modulo this; 0: no zones
    // The first node offers only the previous release's cluster version until it restarts.
    bool upgrades;
    uint32_t sync_range_items; // 0: the default
    uint32_t page_entries_max; // of collections; 0: the default
    bool has_engine;           // the real WAL and memtables run beside the data stores
    bool takes_snapshots;      // they rely on the real store's immediate visibility of a commit
    bool clients_hang_up;      // some clients disconnect before their replies
    bool has_drift;            // a fault has changed the rate of a clock
    bool may_expire_late;      // all nodes have restarted while a clock was wrong (rule 54)
    bool has_had_size_limit;
    bool has_slot_order;    // some map has ordered pipelines only by slot (rule 72)
    uint64_t account_bytes; // the size of each node's memory account; 0: the maximum
    enum disturbance disturbance;
    struct delay sync;       // of a data store (environment.h)
    struct delay vote_sync;  // of a voter store
    uint64_t round_trip_us;  // besides the delays of the network's faults
    unsigned keyspace_count; // strong ones; 0: only `default`
    unsigned creations_waiting;
    unsigned background_writes;     // the unanswered writes of the repair check
    struct keyspace_ids two_copies; // those that need them; see commit_check.h
    unsigned miss_one_in;      // so often a read of a data store misses the page cache; 0: never
    bool has_harsh_cache;      // see store_sim.h
    struct delay fetch;        // how long a miss takes
    int32_t rate_ppm_max;      // how far new clocks run fast or slow
    bool steady;               // data stores are of durability `interval`
    bool uses_quorum;          // nodes run with `--durability quorum`
    bool mixes_durability;     // except for one start in three
    uint64_t *map_hashes;      // of each epoch; 0: not seen
    struct cluster_map newest; // that any node ever learned
    uint64_t creation_epoch;   // of the last map that created a keyspace
    // A node was admitted as an in-sync replica without writes that it had made durable (rule 53).
    bool has_missed_rollback;
    bool has_bit_rot; // the run damages records silently; otherwise no node may report damage
    bool allows_two_histories; // an epoch may have two maps
    struct ledger ledger;
    struct coverage coverage;
    struct refetches refetches;
    const char *violation; // NULL while all is well
    char violation_text[256];
    bool violation_is_loss; // it was noted by cluster_sim_loss
    // slots of the first keyspace that the trace tells of
    uint16_t watched[CLUSTER_SIM_WATCHED_MAX];
    unsigned watched_count;
    // For each: the nodes, one bit for each index, that have what clients were last told.
    uint32_t holders[CLUSTER_SIM_WATCHED_MAX];
    // Told after each step of a node, and at the end of a turn that leaves all that it has on its
    // disk (`even`); NULL: nobody is.
    void (*watch)(void *context, struct sim_node *node, bool even);
    // Told when a dead node has less than it had reported: its stores are emptied, or older;
    // `removed`: it ended because it had been removed from the cluster. NULL: nobody is.
    void (*on_loss)(void *context, const struct sim_node *node, bool removed);
    void *watch_context;
    struct cluster_observer observer;
    bool tracing;
    uint64_t trace_hash; // of every line of the trace, printed or not
};

void cluster_sim_init(struct cluster_sim *cluster, uint64_t seed,
                      const struct net_sim_faults *faults);
void cluster_sim_release(struct cluster_sim *cluster);

// Starts one more node: the first makes the cluster, the others join through it.
struct sim_node *cluster_sim_add_node(struct cluster_sim *cluster);

// Starts one more roaming peer, which joins through a member. To an unreachable one nobody can
// connect.
struct sim_node *cluster_sim_add_peer(struct cluster_sim *cluster, bool unreachable);

// A node through which another one joins: a member that stays and runs, if there is one.
struct sim_node *cluster_sim_other(struct cluster_sim *cluster, unsigned index);

// Returns NULL if no node has that store any more.
struct sim_node *cluster_sim_node_of_store(struct cluster_sim *cluster, uint64_t store_id);

// Returns the primary of the first keyspace's first slot by the newest map, or NULL.
struct sim_node *cluster_sim_first_primary(struct cluster_sim *cluster);

// A clock rate within the cluster's bound, drawn from its generator.
int32_t cluster_sim_draw_rate(struct cluster_sim *cluster);

// Looks at what map a node has: one map for each epoch, whoever learned it.
void cluster_sim_look(struct sim_node *node);

// A client was told something of a key of this watched slot: whoever is listed for it has that.
void cluster_sim_told(struct cluster_sim *cluster, unsigned watched);

// As sim_node_request.
void cluster_sim_request(struct sim_node *node, const struct request *request, host_reply *reply,
                         void *context);

// The newest map that any node ever learned; NULL before there is one.
const struct cluster_map *cluster_sim_map(const struct cluster_sim *cluster);

// Notes the first violation of the run.
void cluster_sim_violation(struct cluster_sim *cluster, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Does the same for lost or stale data, which a missed rollback can cause (rule 53).
void cluster_sim_loss(struct cluster_sim *cluster, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Like cluster_sim_loss, unless the ledger excuses the reversion of `key`.
void cluster_sim_key_loss(struct cluster_sim *cluster, const char *key, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

// Returns the number of nodes that have halted because of a rollback.
unsigned cluster_sim_halted_count(const struct cluster_sim *cluster);

// One line of the trace, with its time.
void cluster_sim_trace(struct cluster_sim *cluster, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

// Returns the number of records in the stores of all nodes.
size_t cluster_sim_count_records(const struct cluster_sim *cluster);

#endif
