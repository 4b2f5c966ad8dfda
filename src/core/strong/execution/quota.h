// Measures each keyspace against its size limit, and decides whether a write may run (rule 68).
//
// A primary knows the size of its own slots, including uncommitted writes. The primaries of a
// sharded keyspace report these sizes to the other nodes. A primary's *allowance* is what the
// others leave of the limit. If the keyspace evicts, it is at least the primary's share by slots,
// so that only the primaries that are above their shares evict.
//
// Invariants
//  1. A missing report never causes an eviction: in a keyspace that evicts, it counts as zero.
//  2. A new map frees no space: in other keyspaces, an estimate replaces the missing reports.
//  3. A write waits only for space that cleanup/eviction.h can free.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_QUOTA_H
#define BRUSIO_CORE_STRONG_EXECUTION_QUOTA_H

#include "core/strong/replication/replication.h"

#define QUOTA_TASKS_MAX 16u

struct quota {
    struct list link;
    uint32_t keyspace;
    uint64_t limit_bytes; // 0 if there is none
    enum eviction_policy policy;
    struct slot_set slots; // of which this node is the primary
    unsigned slot_count;

    uint64_t count_us; // when `own_bytes` is next computed from the slots' sizes; 0 in a new map
    int64_t own_bytes;
    // The excess that a lowered limit has left. Writes do not wait for all of it to be evicted, but
    // they may use only half of the space that is freed until it is gone.
    int64_t backlog_bytes;

    node_set recipients; // of this node's reports
    uint64_t report_interval_us;
    int64_t reported_bytes;
    bool owes_report;
    node_set unheard; // the other primaries that have not reported in this epoch
    int64_t bytes_of[NODES_MAX + 1];
    int64_t others_bytes;
    // The keyspace's size at the start of this epoch, minus the first size of each primary that has
    // been counted or reported since then.
    int64_t remainder_bytes;

    // The background tasks that are about to free space, after FLUSHDB or the deletion of a large
    // collection.
    struct store_key tasks[QUOTA_TASKS_MAX];
    unsigned task_count;

    // The state that is shared with cleanup/eviction.h.
    bool needs_new_scan;     // the policy or the slots have changed
    bool has_new_candidates; // a key that the policy allows to evict has been written
    bool is_exhausted;       // the last scan found no such key
    uint64_t evicted_keys;
};

struct quota_set {
    const struct replication *replication;
    struct list limited;
    struct list unlimited;
};

enum quota_verdict {
    QUOTA_ADMITS,
    QUOTA_DELAYS, // writes wait until space has been freed
    QUOTA_REFUSES // only commands that add no data may write
};

void quota_set_init(struct quota_set *quotas, const struct replication *replication);
void quota_set_release(struct quota_set *quotas);
void quota_set_on_map(struct quota_set *quotas);

// Recomputes the sizes for which that is due. This picks up the corrections of checks and repairs.
void quota_set_count(struct quota_set *quotas, uint64_t now_us);
// Sends the sizes that were recomputed or have changed much.
void quota_set_report(struct quota_set *quotas, struct effects *effects);
void quota_set_on_report(struct quota_set *quotas, struct effects *effects, node_id from,
                         const struct message_keyspace_size *report);

// Return a keyspace's quota, which is borrowed until the next map, or NULL. quota_set_find_limited
// also returns NULL if the keyspace has no limit.
struct quota *quota_set_find(const struct quota_set *quotas, uint32_t keyspace);
struct quota *quota_set_find_limited(const struct quota_set *quotas, uint32_t keyspace);

// Finds the size of one copy of a whole keyspace. Returns false if this node does not know it yet.
bool quota_set_keyspace_size(const struct quota_set *quotas, uint32_t keyspace, uint64_t *out);

// Must be called for every write that this node orders in a keyspace with a limit.
void quota_on_write(struct quota *quota, const struct txn_write *write, uint64_t now_ms);

// Returns whether this node's slots are larger than its allowance.
bool quota_is_exceeded(const struct quota *quota);
// `quota` is the result of quota_set_find_limited.
enum quota_verdict quota_verdict(const struct quota *quota);
// Returns whether the policy allows the eviction of this record.
bool quota_may_evict(const struct quota *quota, struct slice name, const struct record *record);

#endif
