// Reads the pages of collections for a snapshot without waiting for the disk (rule 59).
//
// A read of a page that is not cached fails, and starts to fetch the pages that the snapshot will
// probably read next. The caller then repeats its chunk. Pages are stored by slot and collection,
// so those of small collections are fetched as one range. The order of a large tree's pages is
// known only from their parents.
#ifndef BRUSIO_HOST_SNAPSHOT_FETCH_H
#define BRUSIO_HOST_SNAPSHOT_FETCH_H

#include "core/strong/storage/fetch_retry.h"
#include "core/txn/extent.h"
#include "host/snapshot_view.h"

struct snapshot_fetch {
    struct extent extent; // of the current collection
    bool is_tree;
    bool has_missed;          // in this collection
    struct fetch_retry retry; // of the current chunk
    unsigned most_page_reads; // of its failed attempts
    unsigned page_reads;      // of this attempt, including a miss
    struct buf references;    // the page numbers in the pages that this attempt has read
    uint8_t fetched_slot[STORE_KEY_PREFIX_BYTES]; // the last one whose first pages were fetched
};

void snapshot_fetch_init(struct snapshot_fetch *fetch);
void snapshot_fetch_release(struct snapshot_fetch *fetch);

// `head` is the value of the collection's key.
void snapshot_fetch_begin_collection(struct snapshot_fetch *fetch, uint8_t type, struct slice head);
// Must be called after each attempt to read a chunk.
void snapshot_fetch_end_attempt(struct snapshot_fetch *fetch, enum err error);

// Like snapshot_view_get, but decodes the record. Returns ERR_BUSY after it has started fetches
// with the ticket of the view's scan.
WARN_UNUSED enum err snapshot_fetch_get(struct snapshot_fetch *fetch, struct snapshot_view *view,
                                        struct background *background, struct slice name,
                                        struct record *out);

#endif
