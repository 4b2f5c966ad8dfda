// The client requests that wait on a replica. A request waits in one of four states:
//
//   - Parked: it has not run, because of a failover, a pending change of the cluster map or too
//     many uncommitted writes.
//   - Fetching: it has not run, because the store is reading its records from the disk.
//   - Blocked: it is a blocking command that has found nothing, and waits for a write to one of its
//     keys.
//   - Starved: it needs much memory, and waits for its turn (memory_claim.h).
//
// A waiting request has had no effect and can be withdrawn. The reply to a request that
// has run waits in replication/held.h.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_WAITING_H
#define BRUSIO_CORE_STRONG_EXECUTION_WAITING_H

#include "base/list.h"
#include "base/ordered.h"
#include "base/table.h"
#include "core/strong/storage/fetch_retry.h"
#include "model/request.h"

// What is known about a request whose claim was refused (memory_claim.h).
struct memory_need {
    bool is_large;   // it loads or returns more than SHARE_MEDIUM
    bool is_suspect; // it may have exhausted the memory of a replica that is missing (rule 91)
};

enum waiter_state { WAITER_PARKED, WAITER_FETCHING, WAITER_BLOCKED, WAITER_STARVED };

// A request that was postponed ("parked"), or a blocking command that waits for a write.
struct queued_request {
    struct list link;       // links the request into the list of its state in struct waiting
    struct table_node node; // in `by_handle`
    enum waiter_state state;
    uint64_t handle;
    uint64_t deadline_us; // when a blocking command must stop waiting
    uint64_t since_us;
    uint64_t group;           // of a blocked request; see `wait_group` in struct txn
    uint64_t fetching_us;     // when it last began to wait for fetches
    struct fetch_retry retry; // counts how often it has waited for fetches
    unsigned pending_fetches; // 0 unless it is fetching
    unsigned restarts;        // how often it was abandoned as a suspended read (reads.h)
    bool has_blocked;         // it is or has been in WAITER_BLOCKED
    bool has_starved;         // it is or has been in WAITER_STARVED
    bool has_lost_primary;    // another node may have been this write's primary since it arrived
    struct memory_need need;  // of a starved request
    size_t size;
    size_t place_count;
    struct wait_place *places; // the request's position in the queue of each key that it waits for
    struct request request;    // a copy of the request; its slices point into `bytes`
    _Alignas(max_align_t) uint8_t bytes[];
};

struct wait_place {
    struct ordered_node node;
    uint8_t order[2 * sizeof(uint64_t)]; // when the client began to wait, and a serial number
    struct queued_request *waiter;
    struct wait_queue *queue;
};

// The blocking commands that wait for one key, ordered by when they started waiting.
struct wait_queue {
    struct table_node node;
    struct list ready_link;     // links the queue into `waiting->ready` after a write to the key
    struct list suspended_link; // links the queue into `waiting->suspended`
    struct ordered places;
    struct write_identity offered; // the request whose confirmation a suspended queue waits for
    uint64_t resume_us;            // when a suspended queue stops waiting for it
    unsigned missed_offers;        // suspensions in a row that ended without a confirmation
    bool has_mixed_groups;         // its requests may differ in `group`
    bool is_in_use;                // the queue is being served, so it must not be freed
    struct store_key name;
};

// The turn of a blocking command that has waited for room, and was then offered to its gateway.
struct kept_turn {
    uint64_t store_id; // of the gateway; 0 if the entry is unused
    uint64_t number;
    struct memory_need need;
};

#define KEPT_TURNS 256

struct waiting {
    struct list parked;
    struct list fetching; // ordered by `fetching_us`
    struct list blocked;
    struct list starved;
    struct table by_handle; // all waiting requests
    struct table queues;
    uint64_t block_count; // calls of waiting_block
    struct list ready;
    struct list suspended;              // ordered by `resume_us`
    size_t bytes;                       // total size of all waiting requests
    uint64_t deadline_us;               // no blocked request has an earlier deadline
    bool may_proceed;                   // the postponed ("parked") requests should be tried again
    struct kept_turn turns[KEPT_TURNS]; // indexed by identity; a collision costs a command its turn
};

void waiting_init(struct waiting *waiting);
// Frees all requests that wait to run, without answering them.
void waiting_release(struct waiting *waiting);

// Copies the request into the list of postponed ("parked") requests, and returns the copy.
struct queued_request *waiting_add(struct waiting *waiting, uint64_t handle,
                                   const struct request *request, uint64_t now_us,
                                   uint64_t deadline_us);
void waiting_remove(struct waiting *waiting, struct queued_request *waiter);
void waiting_park(struct waiting *waiting, struct queued_request *waiter);
void waiting_starve(struct waiting *waiting, struct queued_request *waiter);
// Returns the oldest request that waits for memory, or NULL.
struct queued_request *waiting_first_starved(const struct waiting *waiting);
// Makes a request wait for `count` fetches.
void waiting_fetch(struct waiting *waiting, struct queued_request *waiter, unsigned count,
                   uint64_t now_us);
// Returns the request that has been fetching for the longest time, or NULL.
struct queued_request *waiting_first_fetching(const struct waiting *waiting);
// Makes a request wait for a write to any of the keys in `names`, a list of length-prefixed store
// keys.
void waiting_block(struct waiting *waiting, struct queued_request *waiter, struct slice names);
// Returns the request with this handle if it is still waiting to run, and otherwise NULL.
struct queued_request *waiting_find(const struct waiting *waiting, uint64_t handle);

// Called for each write. If blocking commands wait for the key, marks their queue as ready to run.
void waiting_on_write(struct waiting *waiting, struct slice name);
// Returns whether a blocking command waits for the store key `name`.
bool waiting_awaits_key(const struct waiting *waiting, struct slice name);
// Marks all queues as ready to run.
void waiting_wake_all(struct waiting *waiting);
// Returns the queue of blocking commands for the next key that was written, or NULL. The caller
// must pass the queue to waiting_close_queue afterwards.
struct wait_queue *waiting_open_queue(struct waiting *waiting);
void waiting_close_queue(struct waiting *waiting, struct wait_queue *queue);
// These return NULL at the end of the queue.
struct wait_place *wait_queue_first(const struct wait_queue *queue);
struct wait_place *wait_place_next(const struct wait_place *place);

// Stops serving an open queue until the gateway confirms the request `offered` by sending it again,
// the key is written, or `resume_us` has come (rule 55).
void waiting_suspend_queue(struct waiting *waiting, struct wait_queue *queue,
                           const struct write_identity *offered, uint64_t resume_us);
void waiting_on_confirmed(struct waiting *waiting, const struct write_identity *identity);
// Remembers that it was the turn of `waiter` when its gateway was asked to confirm it.
void waiting_keep_turn(struct waiting *waiting, const struct queued_request *waiter);
// Returns whether a turn was kept for this request. If so, forgets the turn and sets `out`.
bool waiting_take_turn(struct waiting *waiting, const struct write_identity *identity,
                       struct memory_need *out);
// Marks the suspended queues whose time has come as ready, and returns the next such time.
uint64_t waiting_resume_queues(struct waiting *waiting, uint64_t now_us);

#endif
