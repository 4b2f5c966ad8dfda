// Watches one peer of a simulated optimistic keyspace: notes what it writes, and judges what it
// shows.
//
// Promise, at each look: what the peer wrote since the last one is with the oracle; of what it
// changed, some keys are judged (epidemic_sight.h); what it holds for stable never shrinks while
// its process runs, nor, over restarts, what was durable of that and of what it knows.
//
// It knows nothing of who drives the peer: a bare core or a whole node.
#ifndef BRUSIO_SIM_CHECK_EPIDEMIC_WITNESS_H
#define BRUSIO_SIM_CHECK_EPIDEMIC_WITNESS_H

#include "base/random.h"
#include "sim/check/epidemic_sight.h"

// What a peer has shown so far. All zero at its beginning.
struct epidemic_witness {
    uint64_t revision;  // of the space at the last look
    struct dot written; // the last own operation that was looked at
    struct epidemic_marks marks;
    struct epidemic_marks marks_durable;
    struct epidemic_marks marks_stable; // of what it showed as stable, in this run
    struct knowledge stable;            // at the last look
    struct knowledge stable_durable;    // when all was durable last
    struct knowledge known_durable;
};

// What all witnesses of a simulation share; borrowed from it.
struct epidemic_court {
    struct epidemic_oracle *oracle;
    uint32_t peers;
    struct epidemic_witness *(*witness_of)(void *context, uint32_t peer);
    struct epidemic_sight *sight; // of the look under way
    struct rng *rng;              // of which keys are looked at
    uint64_t looks;               // at a key
    // Told of each operation once it is with the oracle.
    void (*on_written)(void *context, uint32_t peer, const struct space *space,
                       const struct oracle_operation *operation);
    // Told what is wrong; whether anything was.
    void (*on_wrong)(void *context, const char *text);
    bool (*is_over)(const void *context);
    void *context;
};

void epidemic_witness_release(struct epidemic_witness *witness);
// Of a peer that begins with nothing.
void epidemic_witness_forget(struct epidemic_witness *witness);

// For a peer, by its index: after each step; when it starts over what its disk has; when all that
// it has is durable.
void epidemic_witness_after_step(struct epidemic_court *court, struct epidemic_witness *witness,
                                 uint32_t peer, struct space *space);
void epidemic_witness_on_start(struct epidemic_court *court, struct epidemic_witness *witness,
                               uint32_t peer, const struct space *space);
void epidemic_witness_on_durable(struct epidemic_witness *witness, const struct space *space);
// When its disk was destroyed, or goes on with less than it had reported: what no other peer had
// durably may be lost from now on.
void epidemic_witness_on_loss(struct epidemic_court *court, uint32_t peer);

// Judges all keys as the peer shows them.
void epidemic_witness_look_at_all(struct epidemic_court *court, struct epidemic_witness *witness,
                                  uint32_t peer, struct space *space);

#endif
