// Records the writes of the honest persons in a simulation with guests, and checks the machines
// against them. It looks only at the channel GUEST_WORLD_CHANNEL.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_ORACLE_H
#define BRUSIO_SIM_GOSSIP_GUEST_ORACLE_H

#include "sim/gossip/guest_world.h"

#define GUEST_ORACLE_WRITES_MAX 1024u

struct guest_oracle_write {
    struct dot dot;
    uint32_t person;
    uint8_t note;
    bool is_put;
    bool is_superseded;
    // One bit per machine: the machine must keep the write, or it has shown the write as removed.
    uint32_t kept_by;
    uint32_t removed_at;
};

// A zeroed struct with `world` and `faulty` set is ready for use.
struct guest_oracle {
    struct guest_world *world;
    uint32_t faulty; // the person whose notes are not checked
    struct guest_oracle_write writes[GUEST_ORACLE_WRITES_MAX];
    uint32_t count;
};

// Writes or deletes a note at a machine, and records the write if it succeeds.
void guest_oracle_write(struct guest_oracle *oracle, struct guest_machine *machine, uint32_t person,
                        uint8_t note, bool is_put);

// The machine may have lost its latest changes in a crash.
void guest_oracle_on_crash(struct guest_oracle *oracle, const struct guest_machine *machine);
// Returns whether every member has all writes that were made at the guest.
bool guest_oracle_is_uploaded(const struct guest_oracle *oracle, const struct guest_machine *guest);
// The guest's disk was replaced by an older copy.
void guest_oracle_on_restore(struct guest_oracle *oracle, const struct guest_machine *guest);

// Checks what must hold at all times:
//  1. A member that knows a write has it, unless its author superseded it.
//  2. A note that a member has removed does not return there.
//  3. A writer keeps its own note until the note is superseded.
//  4. A member knows no dot and no author that the faulty guest invented outside its own range.
//  5. No honest machine abandons its origin.
void guest_oracle_check(struct guest_oracle *oracle);

// Returns NULL if the honest machines have converged, or else a description of what is missing.
// They must all show the same notes, and every honest write must be in the members' horizon.
const char *guest_oracle_pending(const struct guest_oracle *oracle);

#endif
