// Commands that involve the connections of all nodes. PUBLISH, PUBSUB, CLIENT LIST and related
// commands become queries, which this node sends to every live member. Each member delivers the
// messages or inspects its connections, and then answers.
//
// Guarantees
//  1. A client runs no further command until its query is complete. A publisher therefore cannot
//     outrun the other nodes, and its messages arrive in order.
//  2. The reply covers the connections of all members that answered. A member that has missed the
//     timeout is not awaited again until it answers a query or the cluster map changes.
//  3. A member that has not acknowledged a message is notified (announcements.h), unless the
//     publisher got an error. Publishing fails on a node that is cut off.
//  4. The queries in flight are limited in number and size. Further queries wait.
//  5. The short messages that several clients publish in one run share a query to the other nodes.
//     They keep their order, and each client gets the counts of its own messages.
//
// A query's body is its kind (1 byte), followed by length-prefixed strings:
//
//   kind                      strings              answer
//   QUERY_[SHARD_]PUBLISH     channel, text, ...   the number of receivers of each message
//   QUERY_[SHARD_]NUMSUB      channel, ...         the number of subscribers of each channel
//   QUERY_[SHARD_]CHANNELS    pattern              the length-prefixed names that match
//   QUERY_PATTERNS            pattern              the length-prefixed patterns that match, but
//                                                  only from the other nodes
//   QUERY_CLIENT_LIST         client_filter.h      the lines of CLIENT LIST
//   QUERY_CLIENT_CONTROL      client_filter.h      the number of affected connections
//   QUERY_SCAN_POSITION       scan_positions.h     empty
//   QUERY_DELIVERED           message ID, ...      the number of receivers of each, once delivered
//   QUERY_SYNC                wait_commands.h      wait_commands.h
//   QUERY_SURVEY              node_survey.h        front/entry/survey.h
//
// Numbers are varints.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_BROKER_H
#define BRUSIO_FRONT_RESP_PUBSUB_BROKER_H

#include "base/buf.h"
#include "base/list.h"
#include "front/resp/pubsub/deliveries.h"
#include "model/cluster_map.h"

struct client;
struct query;
struct resp;

// The numbers are sent between nodes.
enum query_kind {
    QUERY_PUBLISH,
    QUERY_NUMSUB,
    QUERY_CHANNELS,
    QUERY_PATTERNS,
    QUERY_SHARD_PUBLISH,
    QUERY_SHARD_NUMSUB,
    QUERY_SHARD_CHANNELS,
    QUERY_CLIENT_LIST,
    QUERY_CLIENT_CONTROL,
    QUERY_ANNOUNCEMENT, // see announcements.h
    QUERY_SCAN_POSITION,
    QUERY_SYNC,
    QUERY_DELIVERED, // see committed.h
    QUERY_SURVEY,
    QUERY_KINDS
};

static inline bool query_kind_publishes(enum query_kind kind)
{
    return kind == QUERY_PUBLISH || kind == QUERY_SHARD_PUBLISH;
}

// A callback that writes the client's reply once the nodes have answered a query.
typedef void query_finish(struct client *client, const struct query *query);

struct query {
    struct list link;      // in broker->in_flight
    struct client *client; // NULL if the client has disconnected since it published
    enum query_kind kind;
    query_finish *finish; // writes the client's reply; NULL if the client expects none
    bool is_local;        // the query is not sent to other nodes
    struct buf body;
    size_t item_count; // the number of messages or channels in `body`
    uint64_t id;       // 0 until the query has been sent; several that publish can share one
    size_t first_item; // the number of other queries' messages before its own, under this ID
    uint64_t deadline_us;
    node_set awaited;
    node_set responsive;  // members that have answered this query or a later one
    node_set unconfirmed; // the other members that have not answered, whether awaited or not
    // For each message or channel, the sum of the counts that the nodes reported; owned.
    uint64_t *counts;
    // The concatenated answers, if they are names or lines. Names may appear more than once.
    struct buf text;
};

// Executes one string of a query that is not about pub/sub.
typedef void query_handler(struct resp *resp, struct slice item, struct buf *answer);

// The messages that have been delivered on this node, and that broker_flush sends to the others.
struct shared_query {
    struct buf body; // empty if there are none
    size_t item_count;
    uint64_t id;
    node_set to;
};

struct broker {
    query_handler *const *handlers; // by kind, NULL for the kinds about pub/sub; borrowed
    struct list in_flight;
    unsigned in_flight_count;
    size_t in_flight_bytes;
    struct shared_query shared;
    struct buf postponed; // the QUERY_DELIVERED of other nodes that cannot be answered yet
    struct deliveries deliveries;
    uint64_t last_id;
    // The sequence number of the last pub/sub message (core/node/posts.h) that was handled.
    uint64_t last_post;
    node_set unresponsive;
    uint64_t epoch; // the cluster map epoch in which `unresponsive` was recorded
    uint64_t incarnations[NODES_MAX + 1]; // by node ID, in `epoch`
};

// Handles the pub/sub messages, requests and answers that have arrived from other nodes, and
// delivers keyspace notifications.
void broker_run(struct resp *resp);
// Sends the messages that clients have published. Call it after the clients have run.
void broker_flush(struct resp *resp);
// Ends the queries of disconnected publishers once they are answered or have timed out. Call it
// periodically.
void broker_update(struct resp *resp);
// Frees the remaining queries. All clients must already have disconnected.
void broker_release(struct broker *broker);
// Whether broker_run has work to do.
bool broker_has_work(const struct resp *resp);

// Starts a query. The client must not already have one.
void query_begin(struct client *client, enum query_kind kind, query_finish *finish);
// Adds a message to a query that publishes.
void query_add_message(struct query *query, struct slice channel, struct slice text);
// Adds a channel name, a pattern or a filter to any other query.
void query_add_name(struct query *query, struct slice name);
// Returns whether more pipelined PUBLISH commands fit into this request to the other nodes.
bool query_has_room(const struct query *query);

// Advances the client's query: sends it, waits for the nodes' answers, or writes the reply. Call it
// repeatedly while `client->query` is set.
void query_continue(struct client *client);
// Ends the client's query, if there is one.
void query_end(struct client *client);

#endif
