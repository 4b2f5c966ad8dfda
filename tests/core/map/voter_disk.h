// A simulated disk for the voter store. Each step's writes form one batch that stays pending until
// it is synced. A crash loses the pending batches.
#ifndef BRUSIO_TESTS_CORE_MAP_VOTER_DISK_H
#define BRUSIO_TESTS_CORE_MAP_VOTER_DISK_H

#include "core/effect/effects.h"
#include "memory_disk.h"

#define VOTER_DISK_BATCHES_MAX 64

struct voter_disk {
    struct memory_disk memory;
    uint64_t tokens[VOTER_DISK_BATCHES_MAX]; // the tokens of pending batches, by number
    uint32_t synced;                         // the last synced batch
    unsigned batch_count;                    // the number of pending batches
    uint64_t token;                          // the token of the newest batch
};

void voter_disk_init(struct voter_disk *disk);
void voter_disk_release(struct voter_disk *disk);

// Submits the voter writes of `effects` as one batch, if there are any or a token was taken.
void voter_disk_hand_over(struct voter_disk *disk, const struct effects *effects);

// Syncs the oldest pending batch and returns its token, or 0 if none is pending.
uint64_t voter_disk_sync(struct voter_disk *disk);

// Drops the pending batches except the oldest `kept`, which reached the disk unreported.
void voter_disk_crash(struct voter_disk *disk, unsigned kept);

// Submits the writes and syncs them immediately.
void voter_disk_apply(struct voter_disk *disk, const struct effects *effects);

#endif
