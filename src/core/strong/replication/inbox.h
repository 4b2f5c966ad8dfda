// The committed pub/sub messages that this node's subscribers are to receive (rule 86).
//
// A message record can arrive several times: from this node's own commits, again after a failover,
// and from each replica of a shard that this node does not store (fanout.h).
//
// Invariants
//  1. A record is delivered at most once, and never after a later record of its slot. With a single
//     primary, that order covers the whole keyspace.
//  2. A record that arrives too late for that is reported as missed.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_INBOX_H
#define BRUSIO_CORE_STRONG_REPLICATION_INBOX_H

#include "base/list.h"
#include "base/table.h"
#include "core/txn/message_record.h"
#include "model/cluster_map.h"

// An item is its kind (1 byte), and the version and the length-prefixed messages of one record.
enum inbox_item {
    INBOX_DELIVERED,
    INBOX_MISSED, // the subscribers of these messages must be disconnected
    INBOX_GAP     // all subscribers must be disconnected; has no messages
};

struct inbox {
    bool has_reader; // no items are kept before the first inbox_take
    struct buf items;
    struct list keyspaces; // the newest version that has arrived for each slot
    struct table seen;     // the versions of the most recent records
    struct list seen_by_age;
    uint64_t gap_epoch; // of the last INBOX_GAP
};

void inbox_init(struct inbox *inbox);
void inbox_release(struct inbox *inbox);
// Forgets deleted keyspaces.
void inbox_on_map(struct inbox *inbox, const struct cluster_map *map);

// Adds a committed record.
void inbox_add(struct inbox *inbox, const struct cluster_map *map, struct message_id id,
               struct slice messages);
// Reports a record that may be committed without ever arriving again.
void inbox_add_doubtful(struct inbox *inbox, struct message_id id, struct slice messages);
// Reports that any records may have been lost.
void inbox_add_gap(struct inbox *inbox, uint64_t epoch);

// Returns whether there is no point in waiting for the record any longer.
bool inbox_has_passed(const struct inbox *inbox, struct message_id id);

// Removes the items. The caller releases the result.
struct buf inbox_take(struct inbox *inbox);

#endif
