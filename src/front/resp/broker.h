// Pub/sub across the cluster. PUBLISH and PUBSUB become queries, which this node sends to every
// live member. Each member delivers the messages or inspects its subscriptions, and then answers.
//
// Guarantees
//  1. A client runs no further command until its query is complete. A publisher therefore cannot
//     outrun the other nodes, and its messages arrive in order.
//  2. The reply covers the subscribers on all members that answered. A member that has missed the
//     timeout is not awaited again until it answers a query or the cluster map changes.
//  3. The queries in flight are limited in number and size. Further queries wait.
//
// A query's body is its kind (1 byte), followed by length-prefixed strings:
//
//   kind            strings               answer
//   QUERY_PUBLISH   channel, text, ...    the number of receivers of each message, as varints
//   QUERY_NUMSUB    channel, ...          the number of subscribers of each channel, as varints
//   QUERY_CHANNELS  pattern               the length-prefixed names of the matching channels
//   QUERY_PATTERNS  pattern               the length-prefixed names of the matching patterns
#ifndef BRUSIO_FRONT_RESP_BROKER_H
#define BRUSIO_FRONT_RESP_BROKER_H

#include "base/buf.h"
#include "base/list.h"
#include "model/cluster_map.h"

struct client;
struct query;
struct resp;

enum query_kind { QUERY_PUBLISH, QUERY_NUMSUB, QUERY_CHANNELS, QUERY_PATTERNS };

// A callback that writes the client's reply once the nodes have answered a PUBLISH or PUBSUB
// request.
typedef void query_finish(struct client *client, const struct query *query);

struct query {
    struct list link; // in broker->in_flight
    struct client *client;
    enum query_kind kind;
    query_finish *finish; // writes the client's reply; NULL if the client expects none
    struct buf body;
    size_t item_count; // the number of messages or channels in `body`
    uint64_t id;       // 0 until the query has been sent
    uint64_t deadline_us;
    node_set awaited;
    // For each message or channel, the sum of the counts that the nodes reported; owned.
    uint64_t *counts;
    // The length-prefixed channel or pattern names that the nodes reported, including duplicates.
    struct buf names;
};

struct broker {
    struct list in_flight;
    unsigned in_flight_count;
    size_t in_flight_bytes;
    uint64_t last_id;
    // The sequence number of the last pub/sub message (core/node/posts.h) that was handled.
    uint64_t last_post;
    node_set unresponsive;
    uint64_t epoch; // the cluster map epoch in which `unresponsive` was recorded
};

// Returns whether this node is a member of a cluster whose version supports acknowledged pub/sub
// requests between nodes. If not, such requests cover only this node.
bool broker_reaches_members(const struct resp *resp);

// Handles the pub/sub messages, requests and answers that have arrived from other nodes, and
// delivers keyspace notifications.
void broker_run(struct resp *resp);
// Whether broker_run has work to do.
bool broker_has_work(const struct resp *resp);

// Starts a query, that is, a PUBLISH or PUBSUB request that goes to all cluster members. The client
// must not already have one.
void query_begin(struct client *client, enum query_kind kind, query_finish *finish);
// Adds a message to a pending PUBLISH request (QUERY_PUBLISH).
void query_add_message(struct query *query, struct slice channel, struct slice text);
// Adds a channel name or a pattern to a pending PUBSUB request.
void query_add_name(struct query *query, struct slice name);
// Returns whether more pipelined PUBLISH commands fit into this request to the other nodes.
bool query_has_room(const struct query *query);

// Advances the client's cluster-wide PUBLISH or PUBSUB request: sends it, waits for the nodes'
// answers, or writes the reply. Call it repeatedly while `client->query` is set.
void query_continue(struct client *client);
// Frees the client's pending PUBLISH or PUBSUB request, if there is one.
void query_end(struct client *client);

#endif
