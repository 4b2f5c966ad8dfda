// A source of records for a transaction (core/txn/txn.h) that holds copies of keys, which were read
// from their replicas beforehand. It collects the transaction's writes as the parts of a
// REQUEST_GROUP. Keys that were not added to the view appear absent.
#ifndef BRUSIO_FRONT_RESP_REMOTE_VIEW_H
#define BRUSIO_FRONT_RESP_REMOTE_VIEW_H

#include "core/txn/txn.h"

struct remote_key {
    struct slice text; // borrowed
    bool exists;
    struct record record; // its value points into `value`
    struct buf value;
};

struct remote_view {
    uint32_t keyspace;
    struct remote_key *keys; // sorted and distinct after remote_view_sort
    size_t count;
    size_t capacity;
    struct buf writes; // encoded parts (model/group.h)
    size_t write_count;
};

void remote_view_init(struct remote_view *view, uint32_t keyspace);
void remote_view_release(struct remote_view *view);

void remote_view_add(struct remote_view *view, struct slice text);
void remote_view_sort(struct remote_view *view);

// Stores the reply to a read of key `i`. Returns the reply's error if the read has failed.
WARN_UNUSED enum err remote_view_store(struct remote_view *view, size_t i,
                                       const struct reply *reply);

// Starts a request on the view, and discards the writes of the previous one.
void remote_view_begin(struct remote_view *view, struct txn *txn, struct rng *rng, uint64_t now_ms);

#endif
