// A ring buffer (base/recent.h) of the pub/sub messages that have reached this node. A published
// message is broadcast to every member once and is not retransmitted if it is lost.
#ifndef BRUSIO_CORE_NODE_POSTS_H
#define BRUSIO_CORE_NODE_POSTS_H

#include "base/recent.h"

#define POSTS_MAX 8192u
#define POSTS_BYTES_MAX (64u << 20)

struct post {
    struct slice channel; // valid until the next message is added
    struct slice text;
};

// Starts buffering pub/sub messages.
void posts_follow(struct recent *posts);

// Appends a pub/sub message. Does nothing until posts_follow has been called.
void posts_add(struct recent *posts, const struct post *post);

// Reads the pub/sub message that follows sequence number `after`. Returns ERR_NOT_FOUND if there is
// none yet, and ERR_TOO_LARGE if it has been evicted.
WARN_UNUSED enum err posts_after(const struct recent *posts, uint64_t after, struct post *out);

#endif
