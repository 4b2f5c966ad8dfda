// Finds the outcome of a write in several slots whose shard was split before the gateway had the
// reply (rule 72). The gateway turns the request into a probe, and sends it to each of the new
// shards in turn. A probe only asks whether the shard has the write's receipt.
//
// Invariants
//  1. A request never runs again once it has become a probe.
//  2. The first probe goes to the request's first slot, whose receipt holds the reply.
#ifndef BRUSIO_CORE_NODE_ROUTING_SPLIT_WRITE_H
#define BRUSIO_CORE_NODE_ROUTING_SPLIT_WRITE_H

#include "model/cluster_map.h"
#include "model/request.h"

enum split_outcome {
    SPLIT_PENDING, // further shards must be asked
    SPLIT_APPLIED,
    SPLIT_NOT_APPLIED,
    SPLIT_PARTLY_APPLIED
};

struct split_write;

// The caller owns the result. split_write_free accepts NULL.
struct split_write *split_write_new(const struct request *request);
void split_write_free(struct split_write *split);

// Turns the request into the probe of the next shard. The request then points into `split`.
void split_write_prepare(struct split_write *split, const struct map_keyspace *keyspace,
                         struct request *request);

// Takes the answer to the last probe, whose error is ERR_OK or ERR_NOT_FOUND.
enum split_outcome split_write_on_answer(struct split_write *split, const struct reply *answer);

// Returns the reply to a write that was applied. It points into `split`.
struct reply split_write_reply(const struct split_write *split);

#endif
