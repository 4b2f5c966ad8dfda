// The last phase of a simulation with guests: the cluster returns to an earlier state, and the
// guests give back what it has lost (rules R28 and R29).
#ifndef BRUSIO_SIM_GOSSIP_GUEST_DISASTER_H
#define BRUSIO_SIM_GOSSIP_GUEST_DISASTER_H

#include "sim/gossip/guest_oracle.h"

enum guest_disaster_kind {
    GUEST_DISASTER_REPLICAS,   // the restored cluster continues the lineage (rule R34)
    GUEST_DISASTER_BACKUP,     // it has only the notes and their history
    GUEST_DISASTER_OLD_BACKUP, // it has no history, so only an author's own devices can help
    GUEST_DISASTER_SNAPSHOT    // of the only member's disk
};

// What the backup and the devices had of one write that the oracle has recorded.
struct guest_disaster_write {
    bool is_in_backup;
    bool is_restored;
    bool is_held;        // it was current on an honest device
    bool is_obsolete;    // the backup or an honest device can prove that it was replaced or deleted
    bool may_be_removed; // some device knew that it was replaced or deleted
};

// A zeroed struct with `oracle` and `kind` set is ready for use.
struct guest_disaster {
    struct guest_oracle *oracle;
    enum guest_disaster_kind kind;
    struct history history;
    struct buf notes; // the bundles of the channel and of its control channel
    struct buf control;
    struct disk_copy snapshot;
    bool is_ban_held; // an honest device had the ban of person 0, which no backup has
    struct guest_disaster_write writes[GUEST_ORACLE_WRITES_MAX];
};

void guest_disaster_release(struct guest_disaster *disaster);

// Replaces the backup with what a running member has. Does nothing for other machines.
void guest_disaster_back_up(struct guest_disaster *disaster, const struct guest_machine *member);

// Rolls the member back, or destroys the members and starts an empty cluster at their addresses.
// The caller grants access.
void guest_disaster_strike(struct guest_disaster *disaster);

// Writes the next note of the backup into the new cluster. If none is left, ends the restore and
// returns false.
bool guest_disaster_restore_next(struct guest_disaster *disaster);

// Runs the simulation. A guest that notices the loss sets its stores aside and restarts, as the
// daemon does.
void guest_disaster_run(struct guest_disaster *disaster, uint64_t duration_us);

// Returns NULL if all honest machines show the same notes and say so, and these rules hold:
//  1. No obsolete version is shown.
//  2. Every version in the backup or on an honest device is shown, unless it may be removed.
//  3. A ban that an honest device had is in force.
// Otherwise returns a description of what is wrong.
const char *guest_disaster_pending(const struct guest_disaster *disaster);

// Initializes `out` with a bundle of the whole replica.
void guest_disaster_export(struct space *space, const char *family, struct buf *out);

#endif
