// Watches one peer of a simulated optimistic (eventually consistent) keyspace. It records the
// peer's writes and checks the versions that the peer's reads return.
//
// After each step, the peer's new operations are added to the oracle, the simulator's record of all
// writes. If the peer's state has changed, a sample of its keys is checked (epidemic_sight.h). The
// set of stable operations (those that the keyspace's primary has confirmed) must never shrink
// while the peer runs. After a restart, the sets of applied and of stable operations must still
// contain everything that was durable before.
//
// The peer may be a whole node, or only the gossip state machine without a node around it.
#ifndef BRUSIO_SIM_CHECK_EPIDEMIC_WITNESS_H
#define BRUSIO_SIM_CHECK_EPIDEMIC_WITNESS_H

#include "base/random.h"
#include "sim/check/epidemic_sight.h"

// The state that has been observed at one peer. It starts zeroed.
struct epidemic_witness {
    uint64_t revision;  // the replica's revision at the last check
    struct dot written; // ID of the peer's latest write that was added to the oracle
    // Versions that were seen to be superseded at this peer, and so must never reappear.
    struct epidemic_marks marks;
    struct epidemic_marks marks_durable; // `marks` when the peer's store was last fully durable
    // The versions that must not reappear in stable reads (reads of primary-confirmed writes only),
    // collected since the peer last started.
    struct epidemic_marks marks_stable;
    struct knowledge stable;         // primary-confirmed operations at the last check
    struct knowledge stable_durable; // `stable` when the peer's store was last fully durable
    // The operations that the peer had applied when all of its writes were last durable.
    struct knowledge known_durable;
    struct knowledge received; // the operations that its disk may have
};

// The state that all witnesses (the per-peer checkers) of a simulation share. All pointers are
// borrowed.
struct epidemic_court {
    struct epidemic_oracle *oracle;
    uint32_t peers;
    struct epidemic_witness *(*witness_of)(void *context, uint32_t peer);
    struct epidemic_sight *sight; // scratch space for the key being checked
    struct rng *rng;              // selects the keys to check
    uint64_t looks;               // the number of key checks so far
    // Called for each operation after it was added to the oracle.
    void (*on_written)(void *context, uint32_t peer, const struct space *space,
                       const struct oracle_operation *operation);
    // `on_wrong` reports a violation. `is_over` returns whether a violation has been reported.
    void (*on_wrong)(void *context, const char *text);
    bool (*is_over)(const void *context);
    void *context;
};

void epidemic_witness_release(struct epidemic_witness *witness);
// Resets the state observed at a peer, when that peer starts with an empty store.
void epidemic_witness_forget(struct epidemic_witness *witness);

// Call `after_step` after each step of a peer, `on_start` when the peer restarts from its disk, and
// `on_durable` when all of its writes are durable. `peer` is the peer's index.
void epidemic_witness_after_step(struct epidemic_court *court, struct epidemic_witness *witness,
                                 uint32_t peer, struct space *space);
void epidemic_witness_on_start(struct epidemic_court *court, struct epidemic_witness *witness,
                               uint32_t peer, const struct space *space);
void epidemic_witness_on_durable(struct epidemic_witness *witness, const struct space *space);
// Called when a peer's disk was destroyed or rolled back. From then on, its operations that no
// other peer has stored durably are allowed to be lost.
void epidemic_witness_on_loss(struct epidemic_court *court, uint32_t peer);

// Checks every key at the peer.
void epidemic_witness_look_at_all(struct epidemic_court *court, struct epidemic_witness *witness,
                                  uint32_t peer, struct space *space);

#endif
