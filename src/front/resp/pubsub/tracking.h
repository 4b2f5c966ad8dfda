// Client-side caching (CLIENT TRACKING): tells clients when keys that they have read change.
//
// Invalidations come from this node's change feed (core/strong/replication/commits.h), which has
// the writes of all nodes. As in Redis, a key is tracked by its name alone, whatever its database.
//
// Guarantees
//  1. An invalidation is never missed. If the feed may be incomplete, because the node has lost its
//     lease, fallen out of sync or dropped commits, the affected keys are invalidated by name, and
//     clients in broadcast mode are disconnected. Only FLUSHDB and FLUSHALL cause a flush message.
//  2. A key that the feed does not cover is followed at its primary (remote_feeds.h). Until that
//     works, it is invalidated as soon as it has been read. A client in
//     broadcast mode is disconnected if the feed stops covering its database.
//  3. A key is tracked from before it is read, and its invalidation is sent after the read's reply.
//     If only the reply names a key, the commits since the request are examined again.
//  4. The tracked keys are limited in number and memory. The oldest are invalidated to make room.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_TRACKING_H
#define BRUSIO_FRONT_RESP_PUBSUB_TRACKING_H

#include "base/list.h"
#include "core/command/command.h"
#include "core/command/program.h"
#include "front/resp/pubsub/feed_coverage.h"
#include "front/resp/pubsub/own_writes.h"
#include "front/resp/pubsub/remote_feeds.h"
#include "front/resp/pubsub/tracked_keys.h"
#include "model/cluster_map.h"

#define TRACKING_CHANNEL "__redis__:invalidate"
#define TRACKING_PREFIXES_BYTES_MAX (1u << 20)

struct resp;

struct tracking_options {
    bool is_broadcast;
    bool is_opt_in;
    bool is_opt_out;
    bool has_no_loop;     // the client's own writes cause no invalidations
    uint64_t redirect_id; // the client that receives the invalidations; 0 for the client itself
};

// The state of a client that has enabled tracking.
struct tracking {
    struct client *client;
    struct list link; // in tracker->clients or tracker->broadcast_clients
    struct tracking_options options;
    struct client *receiver; // `client` or the target of the redirection; NULL if that has closed
    struct list of_receiver; // in the receiver's `redirections`
    struct buf prefixes;     // length-prefixed; only in broadcast mode
    uint32_t database;       // the one that was selected when broadcast mode was enabled
    bool marks_next;         // CLIENT CACHING was the last command
    bool is_marked;          // CLIENT CACHING preceded the current command or transaction
    struct list keys;
    struct buf invalidated; // the length-prefixed keys that the client has not been told about
    bool must_flush;
    bool must_disconnect;        // keys may have changed that cannot be named
    uint64_t requested_commit;   // the tracker's `last_commit` when the last batch was submitted
    uint64_t requested_coverage; // the tracker's `coverage.updates` then
    // If `must_review` is set, the commits after this one are examined again before invalidations
    // are sent.
    uint64_t review_commit;
    bool must_review;
    struct own_writes own_writes;
};

// Returns what CLIENT GETREDIR reports. `tracking` may be NULL.
static inline int64_t tracking_redirection(const struct tracking *tracking)
{
    return tracking == NULL ? -1 : (int64_t)tracking->options.redirect_id;
}

// Returns the number of items in a list of length-prefixed prefixes.
size_t tracking_count_prefixes(struct slice prefixes);

// The state that all of a node's tracking clients share.
struct tracker {
    struct list clients;
    struct list broadcast_clients;
    unsigned client_count; // in both lists
    size_t prefix_count;   // of all clients
    struct tracked_keys index;
    size_t bytes_max;     // of the index
    int64_t keys_max;     // the setting tracking-table-max-keys; 0 for no limit
    uint64_t last_commit; // sequence number of the last commit that was handled
    struct feed_coverage coverage;
    struct remote_feeds remote_feeds;
    size_t remote_count; // of the entries that depend on those feeds
    uint64_t remote_us;  // when those feeds were last needed
};

void tracker_init(struct tracker *tracker, size_t bytes_max);
// All clients must already have disconnected.
void tracker_release(struct tracker *tracker);

// Changes the limit on distinct keys, and invalidates the oldest keys that exceed it.
void tracker_set_keys_max(struct tracker *tracker, int64_t keys_max);

// Finds the slots that the change feed covers. Call it periodically and for each new map.
void tracker_update(struct resp *resp);
// Returns whether broadcast mode can work in the database.
bool tracker_can_broadcast(const struct resp *resp, uint32_t database);

// Handles new commits.
void tracker_run(struct resp *resp);
// Whether tracker_run has work to do.
bool tracker_has_work(const struct resp *resp);

// Enables tracking, or changes its options. The mode must stay the same.
void tracking_begin(struct client *client, struct tracking_options options,
                    struct client *receiver);
// Adds a list of length-prefixed prefixes to a client in broadcast mode.
void tracking_add_prefixes(struct client *client, struct slice prefixes);
// Disables tracking, if it is enabled.
void tracking_end(struct client *client);
// Breaks the redirections to a client that is closing.
void tracking_forget_receiver(struct client *client);

// Applies CLIENT CACHING to the command that starts now.
void tracking_begin_command(struct client *client);
// Tracks the keys that the client's current command reads.
void tracking_add_command(struct client *client, const struct command *command);
// Tracks the keys that the encoded transactions (core/command/program.h) read.
void tracking_add_transactions(struct client *client, struct cursor in);
// Asks the executor for the keys that scripts read and for the client's own writes, if tracking
// needs them. tracking_add_result takes that report from each result.
void tracking_request_reports(const struct client *client, struct program_header *header);
void tracking_add_result(struct client *client, const struct result *result);

// Sends the client's pending invalidations. No reply to a read may be outstanding.
void tracking_send(struct client *client);

#endif
