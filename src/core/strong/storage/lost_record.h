// Replaces unreadable records with placeholders (rule 61).
//
// A placeholder has the type VALUE_LOST and a version below that of every write, so any copy of the
// record replaces it. If no copy exists, it stays: reads of its key fail, and the key can be
// overwritten or deleted. The store thus never keeps a pair that would fail scans.
#ifndef BRUSIO_CORE_STRONG_STORAGE_LOST_RECORD_H
#define BRUSIO_CORE_STRONG_STORAGE_LOST_RECORD_H

#include "core/strong/storage/key_counts.h"

// Replaces the damaged pairs that scans have reported (damage_note_pair).
void lost_records_replace(struct storage *storage, struct effects *effects);

struct slot_loss {
    uint64_t missing; // the digest that the slot should have had, minus the sum of its records
    struct keys_after_flush later;
};

// Gives a slot's new placeholders their fingerprint (rule 75).
void lost_records_declare(struct storage *storage, struct effects *effects, uint32_t keyspace,
                          unsigned slot, const struct slot_loss *loss);

// Updates the lost table for the slots of a finished tally. Forgets the placeholders that the disk
// has dropped, and looks for the collections to which lost pages belong.
void lost_records_review(struct storage *storage, struct effects *effects,
                         const struct tally *tally);

#endif
