// Merges records that are held in memory into an ordered scan of older records.
//
// The caller adds the newer records in any order, passes merged_scan_visit to the underlying scan,
// and then calls merged_scan_finish. A newer record hides the older one of the same name, and dead
// records are not visited.
#ifndef BRUSIO_CORE_TXN_MERGED_SCAN_H
#define BRUSIO_CORE_TXN_MERGED_SCAN_H

#include "core/txn/txn.h"

struct merged_scan {
    struct slice first;
    struct slice end;
    txn_visit *visit;
    void *context;
    struct newer_record *newer;
    size_t count;
    size_t capacity;
    size_t next;
    bool is_sorted;
    bool has_stopped;
};

void merged_scan_init(struct merged_scan *scan, struct slice first, struct slice end,
                      txn_visit *visit, void *context);

// Adds a newer record if its name is in the scan's range. The name and the record
// must stay valid until merged_scan_finish.
void merged_scan_add(struct merged_scan *scan, struct slice name, const struct record *record);

// The callback to pass to the scan of the older records. `context` is the struct merged_scan.
bool merged_scan_visit(void *context, struct slice name, const struct record *record);

// Visits the newer records that follow the last older one, and frees the scan's memory.
void merged_scan_finish(struct merged_scan *scan);

#endif
