// This node's pub/sub subscriptions. A topic is a channel, a channel pattern or a shard channel.
//
// Guarantees
//  1. A subscriber gets each message once per matching subscription, in the order in which this
//     node received the messages, and never in the middle of a reply.
//  2. A subscriber that falls too far behind is disconnected, so it never loses messages silently.
//
// A topic exists only while it has subscribers.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_TOPICS_H
#define BRUSIO_FRONT_RESP_PUBSUB_TOPICS_H

#include "base/list.h"
#include "base/table.h"
#include "core/command/writer.h"
#include "front/resp/connection/client.h"

#include <stdint.h>

struct topic {
    struct table_node node;
    struct list subscriptions;
    enum topic_kind kind;
    uint32_t subscription_count;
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

// One client's subscriptions.
struct subscriber {
    struct topics *topics; // those of the client's port; borrowed
    struct list subscriptions;
    unsigned counts[TOPIC_KINDS];
    uint64_t since_us;        // since when the client has had subscriptions
    size_t bytes;             // memory used by the subscriptions
    struct list redirections; // each struct tracking whose receiver is this client
};

// Whether the client is in RESP2 subscriber mode. RESP2 cannot distinguish replies from push
// messages, so most commands are then forbidden.
static inline bool client_is_subscriber(const struct client *client)
{
    return client->out.version == RESP2 && !list_empty(&client->subscriber->subscriptions);
}

// Keyspace notifications use the same channels as in Redis:
//
//     __keyspace@<database>__:<key>     the message is the event (core/command/events.h)
//     __keyevent@<database>__:<event>   the message is the key
//
// A pattern that does not start with "__key" receives only the notifications that
// notify-keyspace-events enables.
#define NOTICES_BYTES_MAX 16

struct topics {
    bool is_for_sentinel_port;
    struct table tables[TOPIC_KINDS];
    // The number of subscribed channels and patterns whose names start with "__key".
    size_t notice_topic_count;
    char notices[NOTICES_BYTES_MAX + 1];
};

static inline const struct topic *topic_of_node(const struct table_node *node)
{
    return (const struct topic *)(const void *)((const char *)node - offsetof(struct topic, node));
}

// The event "keymiss" reports the reads of this node's clients, if the class 'm' is enabled.
bool topics_want_misses(const struct resp *resp);
void topics_deliver_miss(const struct client *reader, uint32_t keyspace, struct slice key);

void topics_init(struct topics *topics);
// Frees the subscription tables. All clients must already have disconnected.
void topics_release(struct topics *topics);

// Whether the client's token may use the channel or pattern. For a scoped token, every
// channel that the name can match must be within its scope (permit_has_channel).
bool topics_allow(const struct client *client, enum topic_kind kind, struct slice name);
// Returns how many of this node's topics of one kind pass topics_allow.
size_t topics_count_allowed(const struct client *client, enum topic_kind kind);

// Whether the client may publish on the channel.
bool topics_allow_publishing(const struct client *client, struct slice channel);
// Like topics_allow, but every token may subscribe to Sentinel's events, keyspace notifications and
// invalidations.
bool topics_allow_subscribing(const struct client *client, enum topic_kind kind, struct slice name);

// Add or remove a subscription, and return false if nothing changed.
bool topics_subscribe(struct client *client, enum topic_kind kind, struct slice name);
bool topics_unsubscribe(struct client *client, enum topic_kind kind, struct slice name);
// Removes all of the client's subscriptions.
void topics_forget(struct client *client);

// Returns the number of clients that have subscribed to the topic with exactly this name.
unsigned topics_count_subscribers(const struct topics *topics, enum topic_kind kind,
                                  struct slice channel);

// Delivers a message on a channel or shard channel. Returns the number of subscriptions that
// received it.
unsigned topics_publish(const struct topics *topics, enum topic_kind kind, struct slice channel,
                        struct slice text);
// Delivers an event of Sentinel (sentinel.h). Except on the Sentinel port, patterns that start with
// "*" do not receive it, because their subscribers expect only their application's messages.
void topics_publish_sentinel_event(const struct topics *topics, const char *channel,
                                   struct slice text);

// Disconnects the clients that may have missed a message that was published at `time_us`.
void topics_disconnect_subscribed_before(const struct topics *topics, uint64_t time_us);

// Disconnects the clients that would receive a message on the channel or shard channel.
void topics_disconnect_receivers(const struct topics *topics, enum topic_kind kind,
                                 struct slice channel);

// Returns whether `letters` is a valid value of notify-keyspace-events.
bool topics_are_notices(struct slice letters);
// Sets notify-keyspace-events to a valid value.
void topics_set_notices(struct resp *resp, struct slice letters);

// Returns whether a subscription to this channel or pattern can receive keyspace notifications.
bool topics_would_notify(const struct topics *topics, enum topic_kind kind, struct slice name);
// Returns whether any current subscription can.
bool topics_want_notices(const struct topics *topics);

// Redis Cluster clients subscribe on every primary, so a primary reports only its own slots to
// them. All other clients get the events of the whole keyspace.
enum notice_audience { AUDIENCE_ALL, AUDIENCE_OF_PRIMARY, AUDIENCE_OF_KEYSPACE };

struct notice_origin {
    uint32_t database;
    uint32_t keyspace;
    enum notice_audience audience;
};

// Delivers the notifications of one keyspace event (core/command/events.h).
void topics_notify(const struct topics *topics, const struct notice_origin *origin,
                   struct slice key, uint8_t code);

// Disconnects the clients that would receive notifications from `origin`.
void topics_disconnect_notified(const struct resp *resp, const struct notice_origin *origin);

#endif
