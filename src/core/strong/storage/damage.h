// Marks slots as damaged, and keeps requests away from them until they are repaired (rule 61).
//
// Invariants
//  1. A read that fails a checksum marks its slot before it returns.
//  2. No request reads a damaged slot while its repair can proceed.
//  3. If the repair is stalled, the slot is served only if placeholders account for the damage, or
//     if it has been merged with another replica.
#ifndef BRUSIO_CORE_STRONG_STORAGE_DAMAGE_H
#define BRUSIO_CORE_STRONG_STORAGE_DAMAGE_H

#include "core/strong/storage/storage.h"

// Changes a slot's health, and reports new damage and a newly stalled repair.
void damage_move(struct storage *storage, struct digests *digests, unsigned slot,
                 enum slot_health to);

static inline void damage_mark(struct storage *storage, struct digests *digests, unsigned slot)
{
    damage_move(storage, digests, slot, SLOT_REPAIRING);
}

// Reports that a lookup of the record `name` has met damage.
void damage_note(struct storage *storage, struct slice name);

// Reports a damaged pair that a scan has met. Its name may be any bytes.
void damage_note_pair(struct storage *storage, struct slice name);

// Sets `write->former` to what another replica's write replaces on this in-sync replica. Returns
// false if that record is damaged. The result then rests on the sender's version, and is wrong if
// this replica had another one (rule 60).
bool damage_read_former(const struct storage *storage, const struct tail_entry *entry,
                        struct txn_write *write);

// Updates the numbers of damaged slots. Must be called when the cluster map changes.
void damage_count(struct storage *storage);

// Returns ERR_OK if a request may read the record, ERR_BUSY if it must wait for a repair, and
// ERR_CORRUPT if it must fail.
WARN_UNUSED enum err damage_admit(const struct storage *storage, struct slice name);

// Returns whether a scan of the keyspace must wait for a repair.
bool damage_blocks_scans(const struct storage *storage, uint32_t keyspace);

// Returns whether one of the slots is being checked, or has a repair that can proceed.
bool damage_is_unsettled(const struct storage *storage, const struct digests *digests,
                         const struct slot_set *slots);

// Returns whether a check (slot_check.h) of one of the slots is requested or running.
bool damage_awaits_check(const struct storage *storage, const struct digests *digests,
                         const struct slot_set *slots);

#endif
