// Passes the entries of a snapshot to a batch (cli/session/batch.h) in the order in which a node
// stores them. Consecutive writes then use the same pages and cache lines on every replica.
//
// It sorts runs of a bounded size. Large values and divided collections pass through unsorted.
#ifndef BRUSIO_CLI_BACKUP_SORTED_BATCH_H
#define BRUSIO_CLI_BACKUP_SORTED_BATCH_H

#include "cli/session/batch.h"

struct sorted_batch {
    struct batch *batch; // borrowed
    struct buf entries;
    struct buf places; // one for each entry
};

void sorted_batch_init(struct sorted_batch *sorted, struct batch *batch);

// Like batch_add, with the entry's database as the job's number.
bool sorted_batch_add(struct sorted_batch *sorted, const struct snapshot_entry *entry);

// Passes the remaining entries on, and releases `sorted`. The caller then ends the batch.
void sorted_batch_end(struct sorted_batch *sorted);

#endif
