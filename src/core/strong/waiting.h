// The client requests that wait on a replica.
//
//   parked   has not run, because of a takeover, a pending map change or a full tail
//   blocked  a blocking command that has found nothing, and waits for a write to one of its keys
//   held     has run; its reply waits until everything that it read or wrote is committed (rule 19)
//
// A parked or blocked request has had no effect and can be withdrawn.
#ifndef BRUSIO_CORE_STRONG_WAITING_H
#define BRUSIO_CORE_STRONG_WAITING_H

#include "core/strong/shard.h"

// A parked or blocked request.
struct queued_request {
    struct list link; // in `parked` or `blocked`
    uint64_t handle;
    uint64_t deadline_us; // when a blocking command must stop waiting
    size_t size;
    size_t place_count;
    struct wait_place *places; // its positions in the queues of the keys that it waits for
    struct request request;    // its slices point into `bytes`
    uint8_t bytes[];
};

struct wait_place {
    struct list link;
    struct queued_request *waiter;
    struct wait_queue *queue;
};

// The blocked requests of one key, in the order of their `wait_since_ms`.
struct wait_queue {
    struct table_node node;
    struct list ready_link; // in `ready` if the key was written
    struct list places;
    bool is_in_use; // the queue is being served, so it must not be freed
    struct store_key name;
};

// A reply must wait for this batch to commit.
struct dependency {
    struct shard *shard;
    uint64_t batch;
};

struct waiting {
    struct list parked;
    struct list blocked;
    struct table queues;
    struct list ready;
    size_t bytes;         // of all waiting requests and held replies
    uint64_t deadline_us; // no blocked request has an earlier deadline
    bool may_proceed;     // the parked requests should be tried again
};

void waiting_init(struct waiting *waiting);
// Frees the parked and blocked requests.
void waiting_release(struct waiting *waiting);

// Returns a parked copy of the request.
struct queued_request *waiting_add(struct waiting *waiting, uint64_t handle,
                                   const struct request *request, uint64_t deadline_us);
void waiting_remove(struct waiting *waiting, struct queued_request *waiter);
void waiting_park(struct waiting *waiting, struct queued_request *waiter);
// Blocks a parked request on the length-prefixed store keys `names`.
void waiting_block(struct waiting *waiting, struct queued_request *waiter, struct slice names);
// Returns the parked or blocked request with this handle, or NULL.
struct queued_request *waiting_find(const struct waiting *waiting, uint64_t handle);

// Marks the queue of a key as ready, if requests are blocked on the key.
void waiting_on_write(struct waiting *waiting, struct slice name);
// Takes the next ready queue, or returns NULL. The caller must then call waiting_close_queue.
struct wait_queue *waiting_open_queue(struct waiting *waiting);
void waiting_close_queue(struct waiting *waiting, struct wait_queue *queue);

// Sends the reply once all dependencies are committed, which may be at once.
void waiting_hold(struct strong *strong, struct effects *effects, uint64_t handle,
                  const struct reply *reply, const struct dependency *dependencies, size_t count);
void waiting_on_commit(struct strong *strong, struct effects *effects, struct shard *shard);
// Answers all held requests with ERR_UNDECIDED, so that their gateways retry them. `effects` is
// NULL if the node is shutting down and nothing is answered.
void waiting_abandon_held(struct strong *strong, struct effects *effects);

#endif
