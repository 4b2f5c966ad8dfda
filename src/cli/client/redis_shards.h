// Parses the reply of a Redis Cluster node to CLUSTER NODES. It is safe on any bytes.
#ifndef BRUSIO_CLI_CLIENT_REDIS_SHARDS_H
#define BRUSIO_CLI_CLIENT_REDIS_SHARDS_H

#include "base/slice.h"

// A primary that serves hash slots. The slices borrow from the reply.
struct redis_shard {
    struct slice address;  // an IPv4 or IPv6 address, without brackets
    struct slice hostname; // empty unless the node announces one
    struct slice port;
    unsigned slot_count;
    bool is_self;   // the node that sent the reply
    bool is_moving; // a hash slot is being moved; only known if `is_self` is set
};

// Parses the next shard of `reply` and removes it from there. Returns false if there is none.
bool redis_shards_next(struct slice *reply, struct redis_shard *out);

#endif
