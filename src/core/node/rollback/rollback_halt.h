// Halts the strong keyspaces after a missed rollback (rule 53, core/map/rollback.h), until an
// operator chooses the node whose data the cluster keeps.
//
// Invariants
//  1. A node does not adopt a cluster map that it can prove to come from a rolled-back history.
//  2. A halted node holds no lease, grants none, does not vote and does not replicate, so its
//     strong keyspaces do not change.
//  3. A halted node keeps telling all members to halt.
//  4. Only a map of a later generation ends the halt.
//
// The halt is not stored. A witness finds the same proof again after a restart.
#ifndef BRUSIO_CORE_NODE_ROLLBACK_ROLLBACK_HALT_H
#define BRUSIO_CORE_NODE_ROLLBACK_ROLLBACK_HALT_H

#include "core/map/agreement.h"
#include "core/map/rollback.h"
#include "core/node/rollback/rollback_check.h"
#include "core/node/rollback/watermark.h"

struct rollback_halt {
    struct agreement *agreement;         // borrowed
    const struct watermarks *watermarks; // borrowed
    const struct rollback_check *check;  // borrowed
    node_set witnesses;                  // the nodes that have proof; 0 unless halted
    node_set abstaining; // the other nodes whose last HALT did not name them as witnesses
    uint64_t generation;
    struct rollback_choice heard;
    uint64_t epochs[NODES_MAX + 1]; // of the other halted nodes' maps
    uint64_t diverged_us;           // when the first diverging map arrived, or 0
    uint64_t sent_us;
};

static inline bool rollback_halt_is_active(const struct rollback_halt *halt)
{
    return halt->witnesses != 0;
}

// Examines a MAP message, and returns whether this node may adopt the map. Sets `is_divergent` if
// the sender should get this node's map, which may be proof for the sender.
bool rollback_halt_permits(struct rollback_halt *halt, struct effects *effects, struct slice bytes,
                           bool *is_divergent);

// Call this for each map that the node adopts, which includes the maps that it has proposed.
void rollback_halt_on_map(struct rollback_halt *halt, struct effects *effects);

// Handles HALT and HALT_CHOICE.
void rollback_halt_on_message(struct rollback_halt *halt, struct effects *effects, uint64_t peer,
                              const struct message *message);

// Asks node `kept` to continue the cluster from its data. Returns ERR_ILLEGAL unless this node is
// halted, ERR_NOT_FOUND for an unknown node, and ERR_TOO_LARGE if no epoch is left.
WARN_UNUSED enum err rollback_halt_choose(struct rollback_halt *halt, struct effects *effects,
                                          node_id kept);

// Returns the witness with the newest map, or NODE_NONE if this node is not halted. A witness that
// has itself started from an older copy comes last.
node_id rollback_halt_best_witness(const struct rollback_halt *halt);

// Call this while the node is halted.
void rollback_halt_tick(struct rollback_halt *halt, struct effects *effects);

#endif
