// The options of a strong keyspace that do not affect which nodes store it.
//
// Zero is the default of the encoding. The cluster map gives a new keyspace POPS_REDELIVER.
#ifndef BRUSIO_MODEL_KEYSPACE_OPTIONS_H
#define BRUSIO_MODEL_KEYSPACE_OPTIONS_H

#include "base/buf.h"
#include "model/node_set.h"
#include "model/zone.h"

#define SIZE_LIMIT_BYTES_MAX (UINT64_C(1) << 49)

// Which keys a keyspace deletes when it exceeds its size limit. If none qualify, it refuses writes.
enum eviction_policy {
    EVICT_NOTHING,
    EVICT_ANY_KEY, // this and the next evict by recency
    EVICT_EXPIRING_KEYS,
    EVICT_ANY_KEY_BY_FREQUENCY,
    EVICT_EXPIRING_KEYS_BY_FREQUENCY,
    EVICT_ANY_KEY_AT_RANDOM,
    EVICT_EXPIRING_KEYS_AT_RANDOM,
    EVICT_EXPIRING_KEYS_BY_TTL,
    EVICTION_POLICY_COUNT
};

// Which of the keys that a policy allows go first.
enum eviction_order { EVICTION_LRU, EVICTION_LFU, EVICTION_RANDOM, EVICTION_TTL };

enum eviction_order eviction_order_of(enum eviction_policy policy);
// Returns whether the policy also evicts keys without a TTL.
bool eviction_takes_any_key(enum eviction_policy policy);

// Which commands of a Redis pipeline take effect in the order in which they were sent: all of
// them, or only those for the same slot, as in Redis Cluster.
enum pipeline_order { PIPELINE_ORDER_CONNECTION, PIPELINE_ORDER_SLOT, PIPELINE_ORDER_COUNT };

// What happens to a popped element whose reply does not reach its client (rule 97).
enum pop_mode { POPS_ONCE, POPS_REDELIVER, POP_MODE_COUNT };

struct keyspace_options {
    uint64_t size_limit_bytes; // 0 if there is no limit
    enum eviction_policy eviction;
    enum pipeline_order pipeline_order;
    // Where the primaries should run. The node takes precedence over the zone.
    node_id preferred_node;                  // a member of the cluster, or NODE_NONE
    char preferred_zone[ZONE_BYTES_MAX + 1]; // empty if there is none
    bool lacks_key_index;                    // no sorted listings, but fewer disk writes
    enum pop_mode pops;
};

// A change names the options that it sets with these bits.
enum keyspace_option {
    SETS_SIZE_LIMIT = 1 << 0,
    SETS_EVICTION = 1 << 1,
    SETS_PIPELINE_ORDER = 1 << 2,
    SETS_PREFERRED_NODE = 1 << 3,
    SETS_PREFERRED_ZONE = 1 << 4,
    SETS_KEY_INDEX = 1 << 5,
    SETS_POPS = 1 << 6,
    SETS_ALL_OPTIONS = (1 << 7) - 1
};

// The policies have the names of Redis, such as "allkeys-lru".
extern const char *const eviction_policy_names[EVICTION_POLICY_COUNT];
extern const char *const pipeline_order_names[PIPELINE_ORDER_COUNT];
extern const char *const pop_mode_names[POP_MODE_COUNT];

// Returns the bits of the options that have different values in `a` and `b`.
unsigned keyspace_options_differences(const struct keyspace_options *a,
                                      const struct keyspace_options *b);
bool keyspace_options_are_default(const struct keyspace_options *options);

// Copies the options whose bits are in `which`.
void keyspace_options_set(struct keyspace_options *to, const struct keyspace_options *from,
                          unsigned which);

void keyspace_options_encode(struct buf *out, const struct keyspace_options *options);
// An invalid value fails the cursor.
void keyspace_options_decode(struct cursor *in, struct keyspace_options *out);

#endif
