// The cluster map: the agreed description of nodes, keyspaces and the replicas of every slot.
//
// A map is a value: once decided for its epoch it never changes, and every node that has it sees
// the same bytes. Who may decide the next one, and which steps are legal, is core/map's business.
//
// Invariants of a valid map (cluster_map_decode and cluster_map_check accept no other)
//  1. Node ids are 1 to NODES_MAX, ascending and unique; store ids are unique and not 0.
//  2. Voters are nodes of the map: 1 to VOTERS_MAX of them.
//  3. Of each slot: in_sync is not empty; in_sync, joining and target name nodes of the map;
//     in_sync and joining are disjoint; joining is empty exactly when join_epoch is 0;
//     join_epoch is at most the map's epoch.
//  4. The primary is a live in-sync node, or NODE_NONE, and then no in-sync node is live.
//  5. Keyspace ids are below next_keyspace_id, ids and names are unique, over both kinds.
//  6. The primary of an optimistic keyspace is a node of the map or NODE_NONE, named in no later
//     epoch.
//  7. The level is one that each node knows.
//  8. Names of permits are unique, and so are the sums of those without a password.
//  9. A keyspace whose slots are together has one set.
// 10. Stand-ins are targets, and replaced nodes are members that are not.
// 11. Replicas that are set aside are members, neither in sync nor joining, and there is no
//     primary.
// 12. Database numbers are unique, over both kinds of keyspaces.
#ifndef BRUSIO_MODEL_CLUSTER_MAP_H
#define BRUSIO_MODEL_CLUSTER_MAP_H

#include "base/level.h"
#include "model/keyspace.h"
#include "model/lineage.h"
#include "model/node_set.h"
#include "model/optimistic_keyspace.h"
#include "model/permit.h"
#include "model/sign_outs.h"
#include "model/slot.h"
#include "model/zone.h"

#define VOTERS_MAX 7
#define LEASE_MS_DEFAULT 1000
#define LEASE_MS_LEAST 200
#define LEASE_MS_MOST 60000
#define TIME_LIMIT_MS_DEFAULT 10000
#define TIME_LIMIT_MS_LEAST 200
#define TIME_LIMIT_MS_MOST 600000
#define KEYSPACES_MAX 64
#define OPTIMISTIC_MAX 64
#define PERMITS_MAX 64
#define RESTARTS_MAX 8
#define NODE_KEY_BYTES 32
#define ADDRESS_BYTES_MAX 255
#define CLUSTER_MAP_BYTES_MAX (8u << 20)

// up: a replica if the tables say so. down: taken for dead by a decided map. failed: made to behave
// as dead by an operator (a drill); it still votes and answers as a gateway.
enum node_state { NODE_UP, NODE_DOWN, NODE_FAILED, NODE_STATE_COUNT };

// Why a node was marked as down. The numbers are part of the encoded cluster map.
enum down_reason {
    DOWN_UNKNOWN,     // the node is not down, or an older release marked it
    DOWN_SILENT,      // a quorum of voters did not hear from it for one lease period
    DOWN_STOPPED,     // it asked to be marked as down before it exited
    DOWN_STUCK,       // it renewed its lease but did not acknowledge writes
    DOWN_BROKEN_LINK, // it could not exchange messages with another live node
    DOWN_SLOW_DISK,
    DOWN_SLOW_LINK,
    DOWN_CANNOT_REPLICATE, // as a primary, it reached no majority
    DOWN_REASON_COUNT
};

// A position in a node's data store: the sequence number of a durable write, and the process that
// made it.
struct store_position {
    uint64_t incarnation;
    uint64_t token;
};

static inline bool store_position_is_before(struct store_position a, struct store_position b)
{
    return a.incarnation != b.incarnation ? a.incarnation < b.incarnation : a.token < b.token;
}

// The process `incarnation` was admitted as an in-sync replica with a store that ended at `origin`.
// If an earlier process wrote beyond `origin`, the store was rolled back unnoticed (rule 53).
struct restart {
    struct store_position origin;
    uint64_t incarnation;
};

struct map_node {
    node_id id;
    enum node_state state;
    uint64_t store_id;                        // random, made with the store
    uint64_t incarnation;                     // the start of the process that this map admits
    char peer_address[ADDRESS_BYTES_MAX + 1]; // "host:port", between nodes
    char http_address[ADDRESS_BYTES_MAX + 1]; // "host:port", for clients
    uint8_t key[NODE_KEY_BYTES];              // what this node signs is verified by it (Ed25519)
    bool leaving;   // to be removed: keeps serving while others take its place
    bool replaced;  // was down for so long that others take its place
    uint32_t level; // the highest that its build knows (enum level)
    enum down_reason down_reason;
    char zone[ZONE_BYTES_MAX + 1]; // empty if the node has no zone
    // The node has joined a cluster that uses zones, and gets no slots until it announces its own.
    bool awaits_zone;
    uint8_t restart_count;
    struct restart restarts[RESTARTS_MAX]; // the newest ones, oldest first
    // The cluster has dealt with any writes that the store lost before this incarnation.
    uint64_t repaired_incarnation;
    // See core/fitness/crash_loop.h.
    uint8_t crashes; // in quick succession
    bool is_on_probation;
    bool uses_quorum; // this process runs with `--durability quorum`
};

// Who holds a slot. Slots with equal sets share one.
struct replica_set {
    node_set in_sync;    // the list: each holds every acknowledged write
    node_set joining;    // gets every write, is being brought in sync
    node_set target;     // the table that should be
    uint64_t join_epoch; // the epoch whose map began these joins: their join id; 0 without joiners
    node_id primary;     // orders writes; NODE_NONE when no in-sync node is live
    node_id target_primary;
    uint8_t aside_lag_limit; // the highest lag limit of the replicas in `aside`
    // Admitted suspects whose copies wait for a comparison with absent in-sync replicas (rule 93).
    node_set aside;
    node_set replaced;  // nodes that become targets again when they return from a long outage
    node_set stand_ins; // the targets that store the slot only until then
    // The earlier epoch since which the shard is unchanged, or 0 if it begins with this map. Sets
    // that differ only in this field are equal, and map_keyspace_intern resets it.
    uint64_t unchanged_since;
};

struct map_keyspace {
    struct keyspace keyspace;
    struct replica_set *sets; // owned, distinct
    uint16_t set_count;       // 1 to SLOTS
    uint16_t *set_of_slot;    // owned, SLOTS entries below set_count
    bool is_grouped;          // the last placement formed few replica groups
};

struct cluster_map {
    struct cluster_id cluster;
    struct lineage lineage;
    uint64_t generation; // raised when voters are lost for ever and survivors go on
    uint64_t epoch;      // 1 for the first map
    node_set voters;
    uint32_t lease_ms;
    uint32_t time_limit_ms; // of a transaction; 0 stands for the default
    uint32_t level;         // what members say to each other by now; it never sinks
    uint32_t next_keyspace_id;
    uint8_t node_count;
    struct map_node nodes[NODES_MAX];
    uint8_t keyspace_count;
    struct map_keyspace keyspaces[KEYSPACES_MAX];
    uint8_t optimistic_count;
    struct optimistic_keyspace optimistic[OPTIMISTIC_MAX];
    uint8_t permit_count;
    struct permit permits[PERMITS_MAX]; // in the order in which they were made
    struct sign_out_table sign_outs;
    // A roaming peer has received a map of a newer release, which may have revoked any permit. This
    // is never encoded.
    bool has_unreadable_successor;
};

// An empty map owns nothing. cluster_map_release leaves it empty.
void cluster_map_init(struct cluster_map *map);
void cluster_map_release(struct cluster_map *map);

// A deep copy into `to`, which must be empty.
void cluster_map_copy(struct cluster_map *to, const struct cluster_map *from);

// NULL when there is none. Borrowed from the map.
const struct map_node *cluster_map_node(const struct cluster_map *map, node_id id);
const struct map_node *cluster_map_node_of_store(const struct cluster_map *map, uint64_t store_id);
const struct map_keyspace *cluster_map_keyspace(const struct cluster_map *map, uint32_t id);
// The keyspace with the lowest ID that is at least `least`.
const struct map_keyspace *cluster_map_keyspace_from(const struct cluster_map *map, uint64_t least);
const struct map_keyspace *cluster_map_keyspace_named(const struct cluster_map *map,
                                                      struct slice name);

const struct optimistic_keyspace *cluster_map_optimistic(const struct cluster_map *map,
                                                         uint32_t id);
const struct optimistic_keyspace *cluster_map_optimistic_named(const struct cluster_map *map,
                                                               struct slice name);

// Returns the name of the keyspace of either kind, or NULL if there is none. Borrowed from the map.
const char *cluster_map_keyspace_name(const struct cluster_map *map, uint32_t id);

const struct permit *cluster_map_permit_named(const struct cluster_map *map, struct slice name);

// All nodes, those that may be given slots, those in a state, and those that are up.
node_set cluster_map_members(const struct cluster_map *map);
node_set cluster_map_settlers(const struct cluster_map *map);
node_set cluster_map_in_state(const struct cluster_map *map, enum node_state state);
node_set cluster_map_live(const struct cluster_map *map);
// Returns the nodes that are down after a failure, and not after an orderly stop.
node_set cluster_map_faulty(const struct cluster_map *map);
struct store_set cluster_map_voter_stores(const struct cluster_map *map);

// Returns whether `nodes` include a majority of the voters.
static inline bool cluster_map_is_quorum(const struct cluster_map *map, node_set nodes)
{
    return node_set_count(nodes & map->voters) >= majority_of(node_set_count(map->voters));
}

// Returns the cluster ID from which the IDs of optimistic replicas derive.
static inline struct cluster_id cluster_map_root(const struct cluster_map *map)
{
    return lineage_is_restored(&map->lineage) ? map->lineage.root : map->cluster;
}

// Whether members may say to each other what came with this level.
static inline bool cluster_map_speaks(const struct cluster_map *map, enum level level)
{
    return map->level >= (uint32_t)level;
}

// What lasts `us` where leases have the usual length: times that tell a dead node from a slow one
// grow and shrink with the leases.
static inline uint64_t cluster_map_paced_us(const struct cluster_map *map, uint64_t us)
{
    return map->lease_ms == 0 ? us : us * map->lease_ms / LEASE_MS_DEFAULT;
}

// Returns for how long one command, transaction or script may run (rule 57).
static inline uint32_t cluster_map_time_limit_ms(const struct cluster_map *map)
{
    return map->time_limit_ms != 0 ? map->time_limit_ms : TIME_LIMIT_MS_DEFAULT;
}

static inline const struct replica_set *map_keyspace_slot(const struct map_keyspace *keyspace,
                                                          uint16_t slot)
{
    return &keyspace->sets[keyspace->set_of_slot[slot]];
}

// Returns the epoch in which the shard with this replica set began to number its batches.
static inline uint64_t cluster_map_shard_epoch(const struct cluster_map *map,
                                               const struct replica_set *set)
{
    return set->unchanged_since != 0 ? set->unchanged_since : map->epoch;
}

// Returns the members that run with `--durability quorum`.
node_set cluster_map_quorum_users(const struct cluster_map *map);

// Returns the members that have a copy that is set aside.
node_set cluster_map_set_aside(const struct cluster_map *map);

// Returns the members that count as copies under the setting `auto`: those that are neither leaving
// nor in a drill. A member that is down counts, however long it has been down.
node_set cluster_map_counted_members(const struct cluster_map *map);

// Returns how many live replicas the writes of a shard with the replicas `in_sync` need. Under the
// setting `auto`, this can exceed the keyspace's `min_in_sync`, which all shards share (rule 92).
unsigned cluster_map_min_in_sync(const struct cluster_map *map, const struct keyspace *keyspace,
                                 node_set in_sync);

// Returns whether the shard has enough live in-sync replicas for writes (rule 27).
bool cluster_map_has_min_in_sync(const struct cluster_map *map, const struct keyspace *keyspace,
                                 const struct replica_set *set);

// Returns how many in-sync replicas of `set` need not have synced a batch when it commits (rule
// 82).
uint8_t cluster_map_lag_limit(const struct cluster_map *map, const struct map_keyspace *keyspace,
                              const struct replica_set *set);

// Returns whether regrouping would give the keyspace fewer shards.
static inline bool cluster_map_is_scattered(const struct cluster_map *map,
                                            const struct map_keyspace *keyspace)
{
    return keyspace->keyspace.strategy == STRATEGY_CONSISTENT && !keyspace->is_grouped &&
           keyspace->set_count > map->node_count;
}

// Writes each slot's set to `out` (SLOTS entries).
void map_keyspace_expand(const struct map_keyspace *keyspace, struct replica_set *out);

// Replaces the keyspace's sets by what `slots` (SLOTS entries) says, sharing equal ones.
void map_keyspace_intern(struct map_keyspace *keyspace, const struct replica_set *slots);

// Whether no two of the keyspace's sets are equal, as they never are after map_keyspace_intern.
bool map_keyspace_sets_are_distinct(const struct map_keyspace *keyspace);

// Copies an address that fits and holds no NUL; false, and nothing copied, otherwise.
bool address_copy(char to[ADDRESS_BYTES_MAX + 1], struct slice from);

bool replica_set_equal(const struct replica_set *a, const struct replica_set *b);

// ERR_INVALID when an invariant above does not hold.
WARN_UNUSED enum err cluster_map_check(const struct cluster_map *map);

// The encoding is canonical: equal maps, equal bytes (sets are numbered by first use).
void cluster_map_encode(struct buf *out, const struct cluster_map *map);

// Total over any bytes. On success gives a valid map into `out`, which must be empty; else leaves
// it empty. ERR_VERSION: it is of a newer release, or speaks a level that this build does not know.
WARN_UNUSED enum err cluster_map_decode(struct slice bytes, struct cluster_map *out);

#endif
