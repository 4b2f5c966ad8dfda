// A ring buffer (base/recent.h) of the pub/sub messages that have reached this node, and of the
// queries and answers about subscriptions that nodes exchange. Each is sent once and is not
// retransmitted if it is lost.
#ifndef BRUSIO_CORE_NODE_POSTS_H
#define BRUSIO_CORE_NODE_POSTS_H

#include "base/recent.h"
#include "core/map/agreement.h"

#define POSTS_MAX 8192u

enum post_kind { POST_MESSAGE, POST_QUERY, POST_ANSWER };

struct post {
    enum post_kind kind;
    // `from` and `id` identify a query about subscriptions or its answer. Both kinds have their
    // body in `text` and an empty `channel`.
    node_id from;
    uint64_t id;
    struct slice channel; // valid until the next message is added
    struct slice text;
};

// Starts buffering pub/sub messages.
void posts_follow(struct recent *posts, size_t bytes_max);

// Appends a pub/sub message. Does nothing until posts_follow has been called.
void posts_add(struct recent *posts, const struct post *post);

// Buffers another node's query about subscriptions (MESSAGE_PUBSUB_QUERY), or its answer to one. If
// posts_follow has not been called, this node has no subscribers, so the function answers a query
// itself.
void posts_receive(struct recent *posts, const struct agreement *agreement, struct effects *effects,
                   node_id from, const struct message *message);

// Reads the pub/sub message that follows sequence number `after`. Returns ERR_NOT_FOUND if there is
// none yet, and ERR_TOO_LARGE if it has been evicted.
WARN_UNUSED enum err posts_after(const struct recent *posts, uint64_t after, struct post *out);

#endif
