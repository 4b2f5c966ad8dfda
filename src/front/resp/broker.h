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

// Writes the reply to a complete query.
typedef void query_finish(struct client *client, const struct query *query);

struct query {
    struct list link; // in broker->in_flight
    struct client *client;
    enum query_kind kind;
    query_finish *finish; // NULL if the query has no reply
    struct buf body;
    size_t item_count; // the messages or channels in `body`
    uint64_t id;       // 0 until the query has been sent
    uint64_t deadline_us;
    node_set awaited;
    uint64_t *counts; // for each item, the sum of the answers; owned
    struct buf names; // the length-prefixed names in all answers, with duplicates
};

struct broker {
    struct list in_flight;
    unsigned in_flight_count;
    size_t in_flight_bytes;
    uint64_t last_id;
    uint64_t last_post; // sequence number of the last post (core/node/posts.h) that was handled
    node_set unresponsive;
    uint64_t epoch; // of the cluster map to which `unresponsive` applies
};

// Whether this node is a member of a cluster that supports queries. If it is not, a query covers
// only this node.
bool broker_reaches_members(const struct resp *resp);

// Handles the messages, queries and answers that have arrived, and delivers keyspace notifications.
void broker_run(struct resp *resp);
// Whether broker_run has work to do.
bool broker_has_work(const struct resp *resp);

// Creates the client's query. The client must not have one.
void query_begin(struct client *client, enum query_kind kind, query_finish *finish);
// Adds a message to a QUERY_PUBLISH.
void query_add_message(struct query *query, struct slice channel, struct slice text);
// Adds a channel or a pattern to a query of any other kind.
void query_add_name(struct query *query, struct slice name);
// Whether further pipelined PUBLISH commands may join the query.
bool query_has_room(const struct query *query);

// Sends the client's query, waits for the answers, or finishes the query. Call it while the client
// has a query.
void query_continue(struct client *client);
// Frees the client's query, if there is one.
void query_end(struct client *client);

#endif
