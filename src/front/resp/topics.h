// This node's pub/sub subscriptions. A topic is a channel or a channel pattern.
//
// Guarantees
//  1. A subscriber gets each message once per matching subscription, in the order in which this
//     node received the messages, and never in the middle of a reply.
//  2. A subscriber that falls too far behind is disconnected, so it never loses messages silently.
//
// A topic exists only while it has subscribers.
#ifndef BRUSIO_FRONT_RESP_TOPICS_H
#define BRUSIO_FRONT_RESP_TOPICS_H

#include "base/list.h"
#include "base/table.h"
#include "core/command/writer.h"

#include <stdint.h>

struct client;
struct resp;

enum topic_kind { TOPIC_CHANNEL, TOPIC_PATTERN, TOPIC_KINDS };

struct topic {
    struct table_node node;
    struct list subscriptions;
    enum topic_kind kind;
    size_t name_length;
    uint8_t name[];
};

static inline struct slice topic_name(const struct topic *topic)
{
    return slice_of(topic->name, topic->name_length);
}

struct subscription {
    struct list of_client;
    struct list of_topic;
    struct client *client;
    struct topic *topic;
};

// Keyspace notifications use the same channels as in Redis:
//
//     __keyspace@<database>__:<key>     the message is the event (core/command/events.h)
//     __keyevent@<database>__:<event>   the message is the key
//
// A pattern that does not start with "__key" receives only the notifications that
// notify-keyspace-events enables.
#define NOTICES_BYTES_MAX 16

struct topics {
    struct table tables[TOPIC_KINDS];
    uint64_t delivered_posts; // sequence number of the last published message that was delivered
    uint64_t delivered_commits;
    char notices[NOTICES_BYTES_MAX + 1];
};

static inline const struct topic *topic_of_node(const struct table_node *node)
{
    return (const struct topic *)(const void *)((const char *)node - offsetof(struct topic, node));
}

// Returns the number of subscribers.
unsigned topic_count(const struct topic *topic);

void topics_init(struct topics *topics);
// All clients must have disconnected.
void topics_release(struct topics *topics);

// Add or remove a subscription, and return false if nothing changed. The first subscription makes
// the node start buffering published messages and key changes.
bool topics_subscribe(struct client *client, enum topic_kind kind, struct slice name);
bool topics_unsubscribe(struct client *client, enum topic_kind kind, struct slice name);
// Removes all of the client's subscriptions.
void topics_forget(struct client *client);

// Returns the number of subscriptions on this node that match `channel`, including patterns.
unsigned topics_count_subscribers(const struct resp *resp, struct slice channel);

// Returns NULL if the topic has no subscribers.
const struct topic *topics_find(const struct topics *topics, enum topic_kind kind,
                                struct slice name);

// Sets notify-keyspace-events. Returns false if the new value contains an invalid letter.
bool topics_set_notices(struct topics *topics, struct slice letters);

// Delivers pending messages and keyspace notifications.
void topics_run(struct resp *resp);
// Whether topics_run has work to do.
bool topics_have_news(const struct resp *resp);

#endif
