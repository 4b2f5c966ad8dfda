// The index of client-side caching: which clients have read which keys.
//
// Each key is stored once, with a list of its *reads*, one for each client that caches it. A second
// hash table finds the read of a given key and client. Adding, finding and removing a read thus
// take constant time, however many clients share the key.
//
// Invariant: a key exists only while it has a read.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_TRACKED_KEYS_H
#define BRUSIO_FRONT_RESP_PUBSUB_TRACKED_KEYS_H

#include "base/list.h"
#include "base/slice.h"
#include "base/table.h"

struct tracked_read {
    struct table_node node; // must be the first member
    struct list of_key;
    struct list of_client;
    struct list by_age;
    struct tracked_key *key;
    struct tracking *tracking; // the client; borrowed
    bool is_in_review;         // the key has changed, perhaps by this client, which uses NOLOOP
    bool is_remote;            // this node's feed did not cover the key when it was read
};

struct tracked_keys {
    struct table keys;
    struct table reads;
    struct list by_age; // all reads
    size_t bytes;
};

void tracked_keys_init(struct tracked_keys *index);
// The index must be empty.
void tracked_keys_release(struct tracked_keys *index);

// Returns the client's read of the key. If there is none, adds one and appends it to `of_client`.
struct tracked_read *tracked_keys_add(struct tracked_keys *index, struct slice name,
                                      struct tracking *tracking, struct list *of_client);
// Frees the read.
void tracked_keys_remove(struct tracked_keys *index, struct tracked_read *read);

// These return a borrowed read, or NULL. The last two iterate over the reads of one key.
struct tracked_read *tracked_keys_find(const struct tracked_keys *index, struct slice name,
                                       const struct tracking *tracking);
struct tracked_read *tracked_keys_first(const struct tracked_keys *index, struct slice name);
struct tracked_read *tracked_read_next(const struct tracked_read *read);

// The result is valid until the read is removed.
struct slice tracked_read_key(const struct tracked_read *read);

#endif
