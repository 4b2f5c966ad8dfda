// Decides when a client's write gets its reply. Every reply waits until the write is durable here.
//
// - On a member, it also waits until a second member has stored the write (rule R52).
// - In a first-wins keyspace, a conditional write can also wait for its outcome (rule R53).
//
// Invariants
//  1. Every write gets exactly one reply.
//  2. Once the write is durable, its reply waits for at most WRITE_COPY_WAIT_US_MAX or one lease
//     for a copy, and for at most WRITE_OUTCOME_WAIT_US for an outcome.
//
// write_copies.h is the receiving side. Rumors and sessions spread the write as usual.
#ifndef BRUSIO_CORE_GOSSIP_WRITE_REPLIES_H
#define BRUSIO_CORE_GOSSIP_WRITE_REPLIES_H

#include "core/gossip/replica.h"

// A long lease must not let a write run into its client's timeout.
#define WRITE_COPY_WAIT_US_MAX (UINT64_C(3) * 1000 * 1000)
// This is long enough for a failover with the default lease.
#define WRITE_OUTCOME_WAIT_US (UINT64_C(5) * 1000 * 1000)

// A write that has just been stored. The pointers and the key are borrowed.
struct stored_write {
    uint64_t handle;
    const struct reply *reply;
    const struct space_written *written;
    struct slice key; // any key that it writes
    enum outcome_wait outcome_wait;
};

// Returns whether a write could get its outcome now, as far as this node knows.
bool write_replies_expect_outcome(const struct gossip *gossip, const struct replica *replica);

// Spreads the write, and sends a copy of its reply when that is due. If the outcome has arrived,
// the reply is `is_stable` for a final write, and has ERR_MISMATCH for a rejected one. The reply's
// value must fit GOSSIP_LATE_BYTES_MAX, together with those that are deferred already.
void write_replies_add(struct gossip *gossip, struct effects *effects, struct replica *replica,
                       const struct stored_write *write);

void write_replies_on_durable(struct gossip *gossip, struct effects *effects);
void write_replies_on_ack(struct gossip *gossip, struct effects *effects, uint64_t peer,
                          const struct message_write_copy_ack *ack);
// Call this when a record of the primary's decisions has arrived.
void write_replies_on_decision(struct gossip *gossip, struct replica *replica);
void write_replies_tick(struct gossip *gossip, struct effects *effects);

void write_replies_init(struct gossip *gossip);
void write_replies_release(struct gossip *gossip);

#endif
