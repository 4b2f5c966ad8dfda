// Iterates over a node's keys of one keyspace in sorted order.
//
// The iterator merges the key index (key_index.h) with the tail, the in-memory table of writes that
// the store may not have applied yet. It returns every key that exists, and can also return keys
// that were just deleted, so the caller must read each key's record. The tail must not change while
// an iterator exists.
#ifndef BRUSIO_CORE_STRONG_LISTING_KEY_ITERATOR_H
#define BRUSIO_CORE_STRONG_LISTING_KEY_ITERATOR_H

#include "core/strong/storage/key_index.h"

struct key_iterator {
    const struct store *store;
    uint32_t keyspace;
    struct slice end;
    enum err error; // a store error; the iteration is incomplete unless this is ERR_OK

    struct indexed_key *pending; // sorted keys of writes that may not be in the store yet
    size_t pending_count;
    size_t next_pending;

    struct buf chunk; // the index entries that were fetched last
    struct cursor unread;
    unsigned entries_wanted; // how many more entries the scan may add to the chunk
    unsigned entries_used;   // how many seeks the chunk has answered
    bool is_last_chunk;
};

// Prepares an iteration over the keys whose sort positions (key_position.h) satisfy first <=
// position < end. Borrows `end`.
void key_iterator_init(struct key_iterator *iterator, const struct tail *tail, uint32_t keyspace,
                       struct slice first, struct slice end);
void key_iterator_release(struct key_iterator *iterator);

// Finds the first key at or after `from`, or returns false if there is none. `from` must not be
// lower than in the previous call. `out` is valid until the next call.
bool key_iterator_seek(struct key_iterator *iterator, struct slice from, struct indexed_key *out);

#endif
