// Checks the stored records of slots against their checksums and their digests (rule 61).
//
// A slot that fails the check is marked as damaged, and a damaged slot that passes it is repaired.
// Anything may request a check by adding slots to `digests.to_check`. Those checks run at full
// speed, damaged slots first. They also compute the first digests of an existing keyspace.
#ifndef BRUSIO_CORE_STRONG_STORAGE_SLOT_CHECK_H
#define BRUSIO_CORE_STRONG_STORAGE_SLOT_CHECK_H

#include "core/strong/storage/storage.h"

// Begins a check of the slots from `first` to the end of its window (tally.h) that are in `slots`,
// which may be NULL. `tally` is one of the storage's tallies.
void slot_check_begin(const struct storage *storage, struct tally *tally, uint32_t keyspace,
                      const struct slot_set *slots, unsigned first);

// Continues a check, and returns whether it is finished.
bool slot_check_step(struct storage *storage, struct effects *effects, struct tally *tally,
                     struct budget *budget);

// Requests a check that replaces the slots' digests with the sums of their stored records.
// `health` is SLOT_RECOUNTING or SLOT_ACCEPTING.
void slot_check_request_reset(struct storage *storage, struct digests *digests,
                              const struct slot_set *slots, enum slot_health health);

// Performs one step of the requested checks.
void slot_checks_run(struct storage *storage, struct effects *effects);

bool slot_checks_are_idle(const struct storage *storage);

#endif
