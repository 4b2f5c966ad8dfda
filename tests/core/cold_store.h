// Puts a page cache in front of a store. A pair is cached once it has been fetched or read. There
// is one such store at a time.
#ifndef BRUSIO_TESTS_CORE_COLD_STORE_H
#define BRUSIO_TESTS_CORE_COLD_STORE_H

#include "port/store.h"

struct cold_counts {
    unsigned pairs_read;     // by gets and scans
    unsigned blocking_reads; // of pairs that were not cached
    unsigned round_trips;    // the calls of cold_store_finish_fetches that had a fetch to finish
};

extern struct cold_counts cold_counts;

// Replaces the operations of `store`, with nothing cached.
void cold_store_attach(struct store *store);
void cold_store_detach(void);
void cold_store_evict_all(void);

// Reports the fetches that have been started so far. Returns false if there were none.
bool cold_store_finish_fetches(store_fetched *report, void *context);

#endif
