// A data source for a transaction (core/txn/txn.h) that holds copies of keys, which were fetched
// from their replicas beforehand. Keys that were not fetched appear absent. The transaction may
// write one key. That write is not applied, but turned into a request.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_REMOTE_VIEW_H
#define BRUSIO_FRONT_RESP_CONNECTION_REMOTE_VIEW_H

#include "core/txn/txn.h"

struct remote_key {
    struct slice text; // the key's name; borrowed
    bool exists;
    struct record record; // the fetched record, whose value points into the buffer `value`
    struct buf value;
};

struct remote_view {
    uint32_t keyspace;
    struct remote_key *keys; // sorted and distinct after remote_view_sort
    size_t count;
    size_t capacity;
    struct request *write; // the put or delete that the transaction made, or NULL; owned
};

void remote_view_init(struct remote_view *view, uint32_t keyspace);
void remote_view_release(struct remote_view *view);

void remote_view_add(struct remote_view *view, struct slice text);
void remote_view_sort(struct remote_view *view);

// Stores the reply to a read of key `i`. Returns the reply's error if the read has failed.
WARN_UNUSED enum err remote_view_store(struct remote_view *view, size_t i,
                                       const struct reply *reply);

// Starts a transaction on the fetched keys, and discards the write of the previous
// attempt.
void remote_view_begin(struct remote_view *view, struct txn *txn, struct rng *rng, uint64_t now_ms);

#endif
