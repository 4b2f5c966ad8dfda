// Fetches a list of records from a peer, with several requests in flight, and stores them.
//
// Invariants
//  1. An answer never replaces a record that replication has written since (rules 22 and 62).
//  2. A record is deleted or replaced by an older one only as the mode allows.
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_FETCHER_H
#define BRUSIO_CORE_STRONG_CATCH_UP_FETCHER_H

#include "core/strong/catch_up/fetch_mode.h"
#include "core/strong/catch_up/sync_peer.h"
#include "core/strong/catch_up/sync_range.h"

#define FETCH_WINDOW_MAX 8u
#define FETCH_ITEMS_MAX 2048u

// A source stops answering a request at this size, and the rest must be requested again. Below it,
// an answer that takes several steps continues by itself. The number of the next part is that of
// the last one plus its count of records.
#define FETCH_BYTES (1u << 20)

// The records to fetch. The pointers are borrowed until the fetcher has finished.
struct fetch_list {
    enum fetch_mode mode;
    size_t count;
    const struct hash128 *hashes;   // of the peer's items, or NULL
    const struct sync_range *names; // or NULL; without both, the list is the peer's whole range
};

struct fetch {
    size_t first;
    size_t count;       // 0 if this place in the window is free
    uint64_t number;    // 0 while the request waits to be sent
    uint64_t overflows; // of the repair's journal, when the request was first sent
    size_t bytes;       // of the parts that have arrived
};

struct fetcher {
    struct sync_peer *peer;
    struct fetch_list list;
    size_t next; // the first item that no request covers
    struct fetch window[FETCH_WINDOW_MAX];
    uint64_t last_number;
    size_t items_per_fetch; // adapts to what one answer can hold
    // An answer to a repair that waits for a batch of the primary. Its number is 0 if there is
    // none.
    struct message_range_records early;
    uint8_t *early_bytes; // owned
};

void fetcher_begin(struct fetcher *fetcher, struct sync_peer *peer, const struct fetch_list *list);

// Ends the fetches. A zeroed fetcher may be released too.
void fetcher_release(struct fetcher *fetcher);

// Sends and repeats requests. Returns whether all records have been queued for the store.
bool fetcher_continue(struct fetcher *fetcher, struct effects *effects);

// Takes an answer of the peer's session. Returns false if the peer has lost the session.
bool fetcher_on_records(struct fetcher *fetcher, struct effects *effects,
                        const struct message_range_records *records);

#endif
