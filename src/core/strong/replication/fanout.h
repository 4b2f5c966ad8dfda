// Brings committed message records (core/txn/message_record.h) to the inbox of every node (rule
// 86).
//
// The replicas of a shard get them with its batches. Each replica also sends them to the other
// members, in one acknowledged stream for each member, so that they survive the loss of a replica.
//
// Invariants
//  1. A stream is numbered by its bytes. If the sender drops records, the receiver sees the gap.
//  2. A record that has not arrived is known to at least `margin` live members. The inbox gets a
//     gap when that many may have failed.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_FANOUT_H
#define BRUSIO_CORE_STRONG_REPLICATION_FANOUT_H

#include "core/strong/replication/inbox.h"
#include "core/strong/storage/local_node.h"
#include "core/txn/txn.h"

// The streams to and from one process. The positions count bytes.
struct fanout_peer {
    uint64_t store_id;
    uint64_t incarnation;
    struct buf pending; // the unacknowledged records, each an ID and length-prefixed messages
    uint64_t start;     // of `pending`
    uint64_t acknowledged;
    uint64_t epoch_start; // the records before it were committed in earlier epochs
    uint64_t resend_us;   // 0 unless an acknowledgment is due
    uint64_t received;
};

struct fanout {
    const struct local_node *local; // borrowed
    struct inbox inbox;
    struct buf staged; // the records of the commit in progress
    size_t staged_count;
    struct fanout_peer peers[NODES_MAX + 1];
    size_t pending_bytes;
    node_set owed; // the members that are to get a PUBLISHED message

    uint64_t epoch; // of the last cluster map
    node_set live;  // in that map; empty if this process was not live
    unsigned margin;
    bool is_joining;      // some members may not know yet that this node is live
    node_set unconfirmed; // the members that may still have records of earlier epochs
    uint64_t ask_us;      // when they are asked again
};

void fanout_init(struct fanout *fanout, const struct local_node *local);
void fanout_release(struct fanout *fanout);

// To commit message records, stage them in any order and then call fanout_commit. Returns whether
// fanout_send has work.
void fanout_stage(struct fanout *fanout, const struct txn_write *write);
bool fanout_commit(struct fanout *fanout, const struct replica_set *set);
// Reports an uncommitted record whose outcome this node will not learn.
void fanout_drop(struct fanout *fanout, const struct txn_write *write);

void fanout_on_map(struct fanout *fanout, struct effects *effects);
void fanout_on_message(struct fanout *fanout, struct effects *effects, node_id from,
                       const struct message *message);
// Sends and repeats what is due.
void fanout_send(struct fanout *fanout, struct effects *effects);

#endif
