// The last phase of a simulation with guests: all members are lost, a new cluster is restored from
// a backup, and the guests recover their notes (rule R28).
#ifndef BRUSIO_SIM_GOSSIP_GUEST_DISASTER_H
#define BRUSIO_SIM_GOSSIP_GUEST_DISASTER_H

#include "sim/gossip/guest_oracle.h"

// What the backup and the devices had of one write that the oracle has recorded.
struct guest_disaster_write {
    bool is_in_backup;
    bool is_restored;
    bool is_held;     // it was current on one of its author's devices
    bool is_obsolete; // one of those devices knew that it had been replaced or deleted
    bool is_missed;   // one of those devices had received it, and had no version of the note left
};

// A zeroed struct with `oracle` set is ready for use.
struct guest_disaster {
    struct guest_oracle *oracle;
    uint64_t former_space;
    struct guest_disaster_write writes[GUEST_ORACLE_WRITES_MAX];
};

// Replaces the backup with the notes that a running member shows. Does nothing for other machines.
void guest_disaster_back_up(struct guest_disaster *disaster, const struct guest_machine *member);

// Destroys the members and starts an empty cluster at their addresses. The caller grants access.
void guest_disaster_strike(struct guest_disaster *disaster);

// Writes the next note of the backup into the new cluster. Returns false if none is left.
bool guest_disaster_restore_next(struct guest_disaster *disaster);

// Runs the simulation. A guest that notices the new cluster sets its stores aside and restarts, as
// the daemon does.
void guest_disaster_run(struct guest_disaster *disaster, uint64_t duration_us);

// Returns NULL if all honest machines show the same notes, and these rules hold for each note:
//  1. No version is shown that one of the author's devices knew to be replaced or deleted.
//  2. Of the other versions in the backup and on those devices, the latest is shown. The exception
//     is an author with several devices, one of which had deleted the note.
// Otherwise returns a description of what is wrong.
const char *guest_disaster_pending(const struct guest_disaster *disaster);

#endif
