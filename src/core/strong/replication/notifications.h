// Carries the logs of keyspace events (core/txn/key_events.h) from the transactions to their commit
// on each replica (rule 96). A shard keeps one log for each uncommitted batch.
//
// Invariants
//  1. A replica has the events of all its uncommitted transactions, or KEY_EVENT_UNKNOWN for them.
//  2. `committed` has each transaction once, and those of a slot in the order of their versions.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_NOTIFICATIONS_H
#define BRUSIO_CORE_STRONG_REPLICATION_NOTIFICATIONS_H

#include "base/recent.h"
#include "core/strong/storage/local_node.h"
#include "core/txn/txn.h"

struct notifications {
    const struct local_node *local; // borrowed
    size_t pending_bytes;           // of the uncommitted logs of all shards
    struct buf unplaced;     // the epoch and the length-prefixed log of batches without a shard
    struct recent committed; // each entry is a log of one keyspace
    struct list keyspaces;   // the newest version of each slot in `committed`
};

void notifications_init(struct notifications *notifications, const struct local_node *local);
void notifications_release(struct notifications *notifications);

// Starts keeping the events that commit.
void notifications_follow(struct notifications *notifications);

// Forgets deleted keyspaces.
void notifications_on_map(struct notifications *notifications, const struct cluster_map *map);

// Appends the events that a write implies if no other write has its key.
void notifications_derive(struct key_events_writer *writer, const struct txn_write *write);

// Appends `log` to `pending`, an uncommitted log. Beyond the limit, the events become unknown.
void notifications_add(struct notifications *notifications, struct buf *pending, struct slice log);

// Like notifications_add, but skips the transactions that are not newer than those of their slot in
// `known`.
void notifications_merge(struct notifications *notifications, struct buf *pending,
                         struct slice known, struct slice log);

// These two empty an uncommitted log. `epoch` is the one in which its shard began.
void notifications_commit(struct notifications *notifications, struct buf *pending);
void notifications_unplace(struct notifications *notifications, struct buf *pending,
                           uint64_t epoch);

#endif
