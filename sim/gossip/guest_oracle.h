// Records the writes of the honest persons in a simulation with guests (untrusted peers), and
// checks that each machine's data agrees with those writes. It looks only at the channel
// GUEST_WORLD_CHANNEL.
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
    // Bit sets of machines. Those in `kept_by` must not lose the write. Those in `removed_at` have
    // shown the write as removed, so it must not reappear there.
    uint32_t kept_by;
    uint32_t removed_at;
};

// A zeroed struct with `world` and `faulty` set is ready for use.
struct guest_oracle {
    struct guest_world *world;
    uint32_t faulty; // number of the faulty person, whose notes are not checked
    struct guest_oracle_write writes[GUEST_ORACLE_WRITES_MAX];
    uint32_t count;
};

// Writes or deletes a note at a machine, and records the write if it succeeds.
void guest_oracle_write(struct guest_oracle *oracle, struct guest_machine *machine, uint32_t person,
                        uint8_t note, bool is_put);

// Records that the machine crashed. It may have lost its latest changes, so notes that it had
// removed are allowed to reappear there.
void guest_oracle_on_crash(struct guest_oracle *oracle, const struct guest_machine *machine);
// Returns whether every member has all writes that were made at the guest.
bool guest_oracle_is_uploaded(const struct guest_oracle *oracle, const struct guest_machine *guest);
// Records that the guest's disk was replaced by an older copy, so the guest may now lack its own
// earlier writes.
void guest_oracle_on_restore(struct guest_oracle *oracle, const struct guest_machine *guest);

// Checks what must hold at all times:
//  1. A member stores every write in its version vector, unless the author has replaced it.
//  2. A note that a member has removed does not return there.
//  3. A writer keeps its own note until the note is superseded.
//  4. No member accepts an author that the faulty guest invented, or an operation that it invented
//     under another person's writer ID.
//  5. No honest machine is forced to switch to a new writer ID (origin).
void guest_oracle_check(struct guest_oracle *oracle);

// Returns NULL if the honest machines have converged, or else a description of what is missing.
// They must all show the same notes, and every honest write must have entered the members' garbage
// collection horizon.
const char *guest_oracle_pending(const struct guest_oracle *oracle);

#endif
