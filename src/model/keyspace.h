// A keyspace: a named set of keys with a mode, a placement and options.
#ifndef BRUSIO_MODEL_KEYSPACE_H
#define BRUSIO_MODEL_KEYSPACE_H

#include "model/keyspace_options.h"

#define KEYSPACE_NAME_BYTES_MAX 64
#define KEYSPACE_DEFAULT "default"
#define KEYSPACE_ANNOTATIONS "annotations"
// Reserved keyspaces. Clients can neither see nor address them.
#define KEYSPACE_REGISTRY "_registry" // people/registry.h
#define KEYSPACE_CONTROL "_control"   // core/gossip/control.h

// Copies of each key under `consistent` when nobody names a number. More nodes may be wanted than
// there are: then every node holds a copy until others come.
#define REPLICATION_FACTOR_DEFAULT 3

// As a setting, `min_in_sync` can also have this value (rule 92).
#define MIN_IN_SYNC_AUTO UINT8_MAX

// How replicas of its slots are chosen: every member, or `replication_factor` of them by consistent
// hashing.
enum strategy { STRATEGY_FULL, STRATEGY_CONSISTENT, STRATEGY_COUNT };

// Whose slots a node is the primary of: each has its share, or one has all. So one can order what
// is about several keys in one step; that needs every key on every node, which is strategy `full`.
enum primaries { PRIMARIES_SPREAD, PRIMARIES_ONE, PRIMARIES_COUNT };

#define DATABASE_NUMBER_MAX ((uint32_t)INT32_MAX)

// The number with which Redis clients select a keyspace (model/database.h). The cluster map encodes
// it apart from the keyspace, because peers and backups of every release read that encoding.
struct database_number {
    bool is_set;
    uint32_t value; // at most DATABASE_NUMBER_MAX
};

struct keyspace {
    uint32_t id; // unique for ever in this cluster: one made again under an old name is another one
    char name[KEYSPACE_NAME_BYTES_MAX + 1];
    struct database_number database;
    enum strategy strategy;
    uint8_t replication_factor; // 1 to NODES_MAX; what `consistent` uses, remembered under `full`
    uint8_t min_in_sync;        // writes need this many live replicas; at least 1
    bool has_auto_minimum;      // each cluster map computes `min_in_sync`
    enum primaries primaries;   // what `full` uses, remembered under `consistent`
    // All slots share one replica set, and only change as one: groups of any keys may be in flight.
    bool together;
    struct keyspace_options options;
};

static inline bool keyspace_has_one_primary(const struct keyspace *keyspace)
{
    return keyspace->strategy == STRATEGY_FULL && keyspace->primaries == PRIMARIES_ONE;
}

// Returns the setting from which `min_in_sync` results: a number, or MIN_IN_SYNC_AUTO.
static inline uint8_t keyspace_minimum_setting(const struct keyspace *keyspace)
{
    return keyspace->has_auto_minimum ? MIN_IN_SYNC_AUTO : keyspace->min_in_sync;
}

static inline void keyspace_set_minimum(struct keyspace *keyspace, uint8_t setting)
{
    keyspace->has_auto_minimum = setting == MIN_IN_SYNC_AUTO;
    keyspace->min_in_sync = keyspace->has_auto_minimum ? 1 : setting;
}

// "full" or "consistent".
const char *strategy_name(enum strategy strategy);
WARN_UNUSED enum err strategy_parse(struct slice name, enum strategy *out);

// "spread" or "one".
const char *primaries_name(enum primaries primaries);
WARN_UNUSED enum err primaries_parse(struct slice name, enum primaries *out);

// 1 to KEYSPACE_NAME_BYTES_MAX bytes of a-z, 0-9, '-', '_', '.', '/', beginning and ending with a
// letter or digit.
bool keyspace_name_is_valid(struct slice name);

// Returns whether `name` is KEYSPACE_REGISTRY or KEYSPACE_CONTROL. keyspace_name_is_valid rejects
// both, so no user's keyspace has either name.
bool keyspace_name_is_reserved(struct slice name);

static inline bool keyspace_is_reserved(const char *name)
{
    return keyspace_name_is_reserved(slice_of_text(name));
}

void keyspace_encode(struct buf *out, const struct keyspace *keyspace);
// Validates every field; a bad one fails the cursor.
void keyspace_decode(struct cursor *in, struct keyspace *out);

#endif
