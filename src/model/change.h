// A change of the cluster map that an operator asks for, and its encoding.
#ifndef BRUSIO_MODEL_CHANGE_H
#define BRUSIO_MODEL_CHANGE_H

#include "base/level.h"
#include "model/lineage.h"
#include "model/optimistic_keyspace.h"
#include "model/permit.h"
#include "model/sign_outs.h"
#include "model/stamp.h"

enum change_kind {
    CHANGE_NONE,
    CHANGE_FAIL,              // node
    CHANGE_RECOVER,           // node
    CHANGE_STRATEGY,          // keyspace, strategy, replication_factor, primaries
    CHANGE_KEYSPACE_CREATE,   // name, strategy, replication_factor, min_in_sync, primaries, options
    CHANGE_MIN_IN_SYNC,       // keyspace, min_in_sync
    CHANGE_REMOVE,            // node: once others hold what it holds
    CHANGE_OPTIMISTIC_CREATE, // optimistic, but for what the map gives it: id and primary
    CHANGE_LEASE,             // lease_ms
    CHANGE_PERMIT_MAKE,       // permit
    CHANGE_PERMIT_REVOKE,     // permit, as the map has it
    CHANGE_KEYSPACE_DELETE,   // keyspace, of either kind
    CHANGE_COUNTERS,          // epoch, next_keyspace_id: raises the map's values to at least these
    CHANGE_TIME_LIMIT,        // time_limit_ms
    CHANGE_KEYSPACE_OPTIONS,  // keyspace, options, and min_in_sync unless it is 0
    CHANGE_REGROUP,           // keyspace: merges its scattered slots into few shards
    CHANGE_HANDOVER,          // keyspace, node: makes that node the only primary
    CHANGE_RESUME,   // keyspace, epoch: starts a new decision log in place of the one of that epoch
    CHANGE_LINEAGE,  // lineage: begins a restore, or finishes it if its epoch is not 0
    CHANGE_DATABASE, // keyspace, of either kind, and database
    CHANGE_SIGN_OUT, // token, session
    CHANGE_KIND_COUNT
};

// Limits of CHANGE_COUNTERS. The epoch's limit leaves half of all epochs for later maps, and keeps
// fencing numbers within a signed 64-bit integer.
#define RAISED_EPOCH_MAX (STAMP_EPOCH_MAX / 2)
#define RAISED_KEYSPACE_ID_MAX (1u << 20)

struct change {
    enum change_kind kind;
    node_id node;
    uint64_t store_id; // of that node; 0: of whoever has the number. Never on the wire
    uint32_t keyspace;
    char name[KEYSPACE_NAME_BYTES_MAX + 1];
    enum strategy strategy;
    uint8_t replication_factor; // 0 in CHANGE_STRATEGY keeps what the keyspace has
    uint8_t min_in_sync;        // may be MIN_IN_SYNC_AUTO
    bool sets_primaries; // otherwise they are spread, and stay as they are in CHANGE_STRATEGY
    enum primaries primaries;
    unsigned sets_options; // bits of enum keyspace_option; the other options keep their values
    struct keyspace_options options;
    struct database_number database; // optional when a keyspace is created
    uint32_t lease_ms;               // LEASE_MS_LEAST to LEASE_MS_MOST
    uint32_t time_limit_ms;          // TIME_LIMIT_MS_LEAST to TIME_LIMIT_MS_MOST
    uint64_t epoch;                  // at most RAISED_EPOCH_MAX
    uint32_t next_keyspace_id;       // at most RAISED_KEYSPACE_ID_MAX
    struct optimistic_keyspace optimistic;
    struct permit permit;
    struct lineage lineage;
    uint64_t token; // as in struct sign_out_table
    struct browser_session session;
};

// Returns ERR_INVALID if a field is outside its documented range.
WARN_UNUSED enum err change_check(const struct change *change);

// Returns the lowest cluster version whose members all understand the change.
enum level change_level(const struct change *change);

void change_encode(struct buf *out, const struct change *change);
// Decodes and checks a change. Safe on any bytes.
WARN_UNUSED enum err change_decode(struct slice bytes, struct change *out);

#endif
