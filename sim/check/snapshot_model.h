// What a snapshot of the keyspace `default` must contain. The model reads all records at the moment
// when the snapshot begins, so it needs no copy-on-write. It keeps only a sum for each slot.
#ifndef BRUSIO_SIM_CHECK_SNAPSHOT_MODEL_H
#define BRUSIO_SIM_CHECK_SNAPSHOT_MODEL_H

#include "host/snapshot.h"
#include "model/snapshot_entry.h"
#include "sim/ports/pairs.h"

struct snapshot_model {
    uint64_t sums[SLOTS]; // of the entries that the snapshot has yet to return
};

// `page_entries_max` is as in struct txn. The pointers are borrowed for the call.
void snapshot_model_init(struct snapshot_model *model, const struct snapshot *snapshot,
                         const struct pairs *records, unsigned page_entries_max);

void snapshot_model_take(struct snapshot_model *model, const struct snapshot_entry *entry);

// Returns whether the entries that were taken differ from the model, and then sets `slot`.
bool snapshot_model_find_difference(const struct snapshot_model *model, unsigned *slot);

#endif
