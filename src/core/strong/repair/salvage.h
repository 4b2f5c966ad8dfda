// Restores records that were declared lost, from copies that turn up later (rule 75).
//
// A primary asks all live members for the records that share a fingerprint (lost_table.h), in
// rounds whose intervals grow. It keeps the newest copy of each. Once the copies of one member, or
// the newest ones, match the fingerprint, it replicates them as an ordinary batch.
//
// Invariant: a copy replaces only a placeholder, and only if the fingerprint proves its version.
#ifndef BRUSIO_CORE_STRONG_REPAIR_SALVAGE_H
#define BRUSIO_CORE_STRONG_REPAIR_SALVAGE_H

#include "core/strong/replication/replication.h"

struct salvage {
    struct replication *replication;
    uint64_t declarations; // of the lost table, when the intervals last started over
    size_t next;           // the index in the lost table at which the round continues
    unsigned rounds;
    uint64_t due_us;
    uint64_t token; // the store shows the copies that have arrived once this is durable
};

// `replication` is borrowed.
void salvage_init(struct salvage *salvage, struct replication *replication);

// Begins a round at once. Must be called for each new map, with which a member may have returned.
void salvage_restart(struct salvage *salvage);

void salvage_continue(struct salvage *salvage, struct effects *effects);

// Takes COPIES_WANT and COPIES.
void salvage_on_message(struct salvage *salvage, struct effects *effects, node_id from,
                        const struct message *message);

#endif
