// The health of each slot in this node's store (rules 61 and 62). The table in slot_health.c lists
// the legal moves.
#ifndef BRUSIO_CORE_STRONG_STORAGE_SLOT_HEALTH_H
#define BRUSIO_CORE_STRONG_STORAGE_SLOT_HEALTH_H

#include "wire/slot_set.h"

enum slot_health {
    SLOT_INTACT,    // the records are believed to match the digest
    SLOT_REPAIRING, // they do not, and requests wait for a repair
    SLOT_STALLED,   // only a replica that is absent could repair the slot
    // The next check replaces the digest with the sum of the stored records, because:
    SLOT_RECOUNTING, // the digest is wrong, or belongs to a copy that is not in sync
    SLOT_ACCEPTING,  // no replica has the missing records, so they are declared lost
    SLOT_HEALTH_COUNT
};

// A zeroed struct has only intact slots. Only the functions below change it.
struct slot_states {
    uint8_t of[SLOTS];        // enum slot_health
    struct slot_set damaged;  // an index of the slots that are not SLOT_INTACT
    struct slot_set isolated; // the damaged slots in which placeholders account for the damage
};

static inline enum slot_health slot_health_of(const struct slot_states *states, unsigned slot)
{
    return (enum slot_health)states->of[slot];
}

static inline bool slot_health_replaces_digest(enum slot_health health)
{
    return health == SLOT_RECOUNTING || health == SLOT_ACCEPTING;
}

// The move must be legal (checked). Staying in a state always is.
void slot_health_move(struct slot_states *states, unsigned slot, enum slot_health to);

// Notes that a check of a damaged slot has found placeholders.
void slot_health_isolate(struct slot_states *states, unsigned slot);

// Returns the slots in a state other than SLOT_INTACT.
struct slot_set slot_health_select(const struct slot_states *states, enum slot_health health);

#endif
