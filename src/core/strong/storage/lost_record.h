// Replaces unreadable records with placeholders (rule 61).
//
// A placeholder has the type VALUE_LOST and a version below that of every write, so any copy of the
// record replaces it. If no copy exists, it stays: reads of its key fail, and the key can be
// overwritten or deleted. The store thus never keeps a pair that would fail scans.
#ifndef BRUSIO_CORE_STRONG_STORAGE_LOST_RECORD_H
#define BRUSIO_CORE_STRONG_STORAGE_LOST_RECORD_H

#include "core/strong/storage/storage.h"

// Replaces the damaged pairs that scans have reported (damage_note_pair).
void lost_records_replace(struct storage *storage, struct effects *effects);

// Looks for the collections to which the lost pages in the slots of a finished tally belong.
void lost_records_find_keys(struct storage *storage, const struct tally *tally);

#endif
