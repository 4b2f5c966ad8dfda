// Early acknowledgments: with `--durability quorum`, a replica also reports the batches that are in
// its WAL and are not synced yet (rule 82). primary.c decides when they suffice for a commit.
//
// Invariants
//  1. A node acknowledges early only while its current lag note (lag_note.h) is on its disk.
//  2. It stops doing so when its unsynced batches exceed a size or an age. Commits then wait for
//     its disk, which bounds its backlog.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_EARLY_ACK_H
#define BRUSIO_CORE_STRONG_REPLICATION_EARLY_ACK_H

#include "core/strong/replication/replication.h"

// Updates the lag note. The new map must have admitted this process, and its store must work.
void early_ack_on_map(struct replication *replication, struct effects *effects);

// Acknowledges the batches whose store writes have a token of at most `token`.
void early_ack_on_logged(struct replication *replication, struct effects *effects, uint64_t token);

// Removes the lag note until the next map, or for five lease periods. A node that is stopping does
// not write it again. Returns whether the disk has everything that this node has acknowledged.
bool early_ack_pause(struct replication *replication, struct effects *effects);

void early_ack_tick(struct replication *replication, struct effects *effects);

#endif
