#include "front/resp/pubsub/topics.h"

#include "base/check.h"
#include "base/glob.h"
#include "base/hash.h"
#include "base/text.h"
#include "core/command/published.h"
#include "core/node/subscriber_sync.h"
#include "front/resp/connection/client_push.h"
#include "front/resp/connection/databases.h"
#include "front/resp/pubsub/tracking.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define KEYSPACE_PREFIX "__keyspace@%" PRIu32 "__:"
#define KEYEVENT_PREFIX "__keyevent@%" PRIu32 "__:"

enum { HEADER_BYTES_MAX = 64, SENTINEL_SUBSCRIBED_BYTES_MAX = 16 << 10 };

void topics_init(struct topics *topics)
{
    for (int kind = 0; kind < TOPIC_KINDS; kind++)
        table_init(&topics->tables[kind]);
}

void topics_release(struct topics *topics)
{
    for (int kind = 0; kind < TOPIC_KINDS; kind++) {
        CHECK(topics->tables[kind].count == 0);
        table_release(&topics->tables[kind]);
    }
}

// --- subscriptions

static bool is_named(const struct table_node *node, const void *name)
{
    return slice_equal(topic_name(topic_of_node(node)), *(const struct slice *)name);
}

static const struct topic *find_topic(const struct topics *topics, enum topic_kind kind,
                                      struct slice name)
{
    const struct table_node *node =
        table_find(&topics->tables[kind], hash64(name, 0), is_named, &name);
    return node == NULL ? NULL : topic_of_node(node);
}

static struct subscription *find_of_client(const struct client *client, enum topic_kind kind,
                                           struct slice name)
{
    const struct topic *topic = find_topic(client->subscriber->topics, kind, name);
    if (topic == NULL)
        return NULL;
    // The subscription is in both lists, so the search ends with the shorter one.
    struct list *of_client = client->subscriber->subscriptions.next;
    struct list *of_topic = topic->subscriptions.next;
    for (; of_client != &client->subscriber->subscriptions && of_topic != &topic->subscriptions;
         of_client = of_client->next, of_topic = of_topic->next) {
        if (LIST_ITEM(of_client, struct subscription, of_client)->topic == topic)
            return LIST_ITEM(of_client, struct subscription, of_client);
        if (LIST_ITEM(of_topic, struct subscription, of_topic)->client == client)
            return LIST_ITEM(of_topic, struct subscription, of_topic);
    }
    return NULL;
}

static struct topic *make_topic(struct topics *topics, enum topic_kind kind, struct slice name)
{
    struct topic *topic = memory_zeroed(1, sizeof *topic + name.length);
    topic->kind = kind;
    topic->name_length = name.length;
    if (name.length > 0)
        memcpy(topic->name, name.bytes, name.length);
    list_init(&topic->subscriptions);
    table_add(&topics->tables[kind], &topic->node, hash64(name, 0));
    topics->notice_topic_count += text_begins(name, NOTICE_START);
    return topic;
}

static size_t bytes_of(const struct topic *topic)
{
    return sizeof *topic + topic->name_length + sizeof(struct subscription);
}

bool topics_would_notify(const struct topics *topics, enum topic_kind kind, struct slice name)
{
    return text_begins(name, NOTICE_START) || (kind == TOPIC_PATTERN && topics->notices[0] != '\0');
}

bool topics_want_notices(const struct topics *topics)
{
    return topics->notice_topic_count > 0 ||
           (topics->tables[TOPIC_PATTERN].count > 0 && topics->notices[0] != '\0');
}

static bool allows_all_topics(const struct permit *permit)
{
    return !permit_is_limited(permit) && !permit->has_only_pubsub;
}

bool topics_allow(const struct client *client, enum topic_kind kind, struct slice name)
{
    const struct permit *permit = &client->access.permit;
    struct slice literal = kind == TOPIC_PATTERN ? glob_prefix(name) : name;
    struct slice key_prefix = permit->has_only_pubsub ? slice_of(NULL, 0) : permit_prefix(permit);
    return allows_all_topics(permit) ||
           permit_has_channel(key_prefix, slice_of_text(permit->pubsub), literal,
                              literal.length < name.length);
}

size_t topics_count_allowed(const struct client *client, enum topic_kind kind)
{
    const struct table *table = &client->resp->topics->tables[kind];
    size_t count = 0;
    if (allows_all_topics(&client->access.permit))
        return table->count;
    for (const struct table_node *at = table_first(table); at != NULL; at = table_next(table, at))
        count += topics_allow(client, kind, topic_name(topic_of_node(at)));
    return count;
}

// Returns whether the name is one of those to which Sentinel clients subscribe, such as
// "+switch-master", "-sdown" and "[-+]sdown".
static bool is_for_sentinel(struct slice name)
{
    return text_begins(name, "+") || text_begins(name, "-") || text_begins(name, "[-+]") ||
           slice_equal(name, slice_of_text("switch-master"));
}

bool topics_allow_publishing(const struct client *client, struct slice channel)
{
    struct caller caller = client_caller(client);
    return published_is_allowed(&caller, channel);
}

bool topics_allow_subscribing(const struct client *client, enum topic_kind kind, struct slice name)
{
    if (client->port == PORT_SENTINEL)
        return client->subscriber->bytes + name.length < SENTINEL_SUBSCRIBED_BYTES_MAX;
    if (client->access.permit.has_only_pubsub)
        return topics_allow(client, kind, name) || is_for_sentinel(name);
    return topics_allow(client, kind, name) || is_for_sentinel(name) ||
           text_begins(name, NOTICE_START) || slice_equal(name, slice_of_text(TRACKING_CHANNEL));
}

static void set_count_in_step(void *topic, const struct node_parts *parts)
{
    subscriber_sync_set(parts->subscriber_sync, parts->effects, topic);
}

static void set_count(const struct client *client, struct topic *topic, uint32_t count)
{
    topic->subscription_count = count;
    if (client->port != PORT_SENTINEL)
        (void)host_call(client->resp->host, set_count_in_step,
                        &(struct topic_count){topic->kind, topic_name(topic), count});
}

bool topics_subscribe(struct client *client, enum topic_kind kind, struct slice name)
{
    struct topics *topics = client->subscriber->topics;
    if (find_of_client(client, kind, name) != NULL)
        return false;
    if (list_empty(&client->subscriber->subscriptions)) {
        // A subscriber may stop reading, because the limit on unread messages applies to it.
        client->stream.ops->tolerate_pauses(client->stream.socket);
        client->subscriber->since_us = resp_now_us(client->resp);
    }
    struct topic *topic = (struct topic *)(uintptr_t)find_topic(topics, kind, name);
    if (topic == NULL)
        topic = make_topic(topics, kind, name);
    struct subscription *subscription = memory_zeroed(1, sizeof *subscription);
    subscription->client = client;
    subscription->topic = topic;
    list_append(&client->subscriber->subscriptions, &subscription->of_client);
    list_append(&topic->subscriptions, &subscription->of_topic);
    client->subscriber->bytes += bytes_of(topic);
    client->subscriber->counts[kind]++;
    set_count(client, topic, topic->subscription_count + 1);
    return true;
}

static void end_subscription(struct subscription *subscription)
{
    struct client *client = subscription->client;
    struct topic *topic = subscription->topic;
    client->subscriber->bytes -= bytes_of(topic);
    client->subscriber->counts[topic->kind]--;
    list_remove(&subscription->of_client);
    list_remove(&subscription->of_topic);
    free(subscription);
    set_count(client, topic, topic->subscription_count - 1);
    if (!list_empty(&topic->subscriptions))
        return;
    table_remove(&client->subscriber->topics->tables[topic->kind], &topic->node);
    client->subscriber->topics->notice_topic_count -= text_begins(topic_name(topic), NOTICE_START);
    free(topic);
}

bool topics_unsubscribe(struct client *client, enum topic_kind kind, struct slice name)
{
    struct subscription *subscription = find_of_client(client, kind, name);
    if (subscription != NULL)
        end_subscription(subscription);
    return subscription != NULL;
}

void topics_forget(struct client *client)
{
    while (!list_empty(&client->subscriber->subscriptions))
        end_subscription(LIST_ITEM(list_take_first(&client->subscriber->subscriptions),
                                   struct subscription, of_client));
}

unsigned topics_count_subscribers(const struct topics *topics, enum topic_kind kind,
                                  struct slice channel)
{
    const struct topic *topic = find_topic(topics, kind, channel);
    return topic == NULL ? 0 : topic->subscription_count;
}

// --- delivery

enum delivery_kind {
    DELIVER_MESSAGE,
    // A keyspace notification that the setting notify-keyspace-events enables.
    DELIVER_ENABLED_NOTICE,
    // Any other keyspace notification; only patterns that start with "__key" match it.
    DELIVER_NOTICE,
    DELIVER_SENTINEL_EVENT
};

struct delivery {
    enum delivery_kind kind;
    const struct notice_origin *origin; // of a keyspace notification, and otherwise NULL
    struct slice key;
};

// Returns whether the client gets only the events of this node's own slots (topology/routes.h).
static bool follows_primary(const struct client *client, uint32_t id)
{
    if (!client_finds_nodes(client))
        return false;
    const struct map_keyspace *keyspace = cluster_map_keyspace(host_map(client->resp->host), id);
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (keyspace->sets[i].primary == resp_live_id(client->resp))
            return true;
    return false;
}

static bool is_in_audience(const struct client *client, const struct notice_origin *origin)
{
    return origin->audience == AUDIENCE_ALL ||
           follows_primary(client, origin->keyspace) == (origin->audience == AUDIENCE_OF_PRIMARY);
}

static bool belongs_to_other_primary(const struct resp *resp, uint32_t id, struct slice key)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace(host_map(resp->host), id);
    node_id primary = map_keyspace_slot(keyspace, slot_of_key(key))->primary;
    return primary != resp_live_id(resp) && host_entrance(resp->host, primary) != NULL;
}

// A client can change its token after it has subscribed, so each delivery checks the scope.
static bool may_receive(const struct client *client, struct slice channel, struct delivery delivery)
{
    if (delivery.kind == DELIVER_MESSAGE)
        return topics_allow(client, TOPIC_CHANNEL, channel);
    const struct notice_origin *origin = delivery.origin;
    return origin == NULL ||
           (access_has_key(&client->access, origin->keyspace, delivery.key) &&
            is_in_audience(client, origin) &&
            !(follows_primary(client, origin->keyspace) &&
              belongs_to_other_primary(client->resp, origin->keyspace, delivery.key)));
}

static bool pattern_receives(struct slice pattern, struct delivery delivery)
{
    if (delivery.kind == DELIVER_SENTINEL_EVENT)
        return !text_begins(pattern, "*");
    return delivery.kind != DELIVER_NOTICE || text_begins(pattern, NOTICE_START);
}

static struct push *encode_message(const struct client *receiver, const struct topic *topic,
                                   struct slice channel, struct slice text)
{
    static const char *const types[TOPIC_KINDS] = {"message", "pmessage", "smessage"};
    struct writer out;
    writer_init(&out);
    out.version = receiver->out.version;
    writer_push(&out, topic->kind == TOPIC_PATTERN ? 4 : 3);
    writer_text(&out, types[topic->kind]);
    if (topic->kind == TOPIC_PATTERN)
        writer_bytes(&out, topic_name(topic));
    writer_bytes(&out, channel);
    writer_bytes(&out, text);
    struct push *push = clients_new_push(receiver->resp, buf_slice(&out.bytes));
    buf_release(&out.bytes);
    return push;
}

// Delivers a message to a topic's subscribers, and returns their number. The message is encoded
// once for RESP2 and once for RESP3.
static unsigned deliver(const struct topic *topic, struct slice channel, struct slice text,
                        struct delivery delivery)
{
    struct push *encoded[2] = {NULL, NULL};
    unsigned count = 0;
    for (const struct list *at = topic->subscriptions.next; at != &topic->subscriptions;
         at = at->next) {
        struct client *client = LIST_ITEM(at, const struct subscription, of_topic)->client;
        if (client->closing == CLOSE_NOW || !may_receive(client, channel, delivery))
            continue;
        struct push **push = &encoded[client->out.version == RESP3];
        if (*push == NULL)
            *push = encode_message(client, topic, channel, text);
        client_push_shared(client, *push);
        count++;
    }
    push_release(encoded[0]);
    push_release(encoded[1]);
    return count;
}

// Delivers a message to the subscribers of the channel and of matching patterns, and returns their
// number.
static unsigned deliver_all(const struct topics *topics, struct slice channel, struct slice text,
                            struct delivery delivery)
{
    const struct topic *topic = find_topic(topics, TOPIC_CHANNEL, channel);
    const struct table *patterns = &topics->tables[TOPIC_PATTERN];
    unsigned count = topic == NULL ? 0 : deliver(topic, channel, text, delivery);
    for (const struct table_node *at = table_first(patterns); at != NULL;
         at = table_next(patterns, at)) {
        struct slice pattern = topic_name(topic_of_node(at));
        if ((topics->is_for_sentinel_port || pattern_receives(pattern, delivery)) &&
            glob_matches(pattern, channel))
            count += deliver(topic_of_node(at), channel, text, delivery);
    }
    return count;
}

unsigned topics_publish(const struct topics *topics, enum topic_kind kind, struct slice channel,
                        struct slice text)
{
    if (kind == TOPIC_CHANNEL)
        return deliver_all(topics, channel, text, (struct delivery){.kind = DELIVER_MESSAGE});
    const struct topic *topic = find_topic(topics, kind, channel);
    return topic == NULL
               ? 0
               : deliver(topic, channel, text, (struct delivery){.kind = DELIVER_MESSAGE});
}

void topics_publish_sentinel_event(const struct topics *topics, const char *channel,
                                   struct slice text)
{
    CHECK(published_is_sentinel_channel(slice_of_text(channel)));
    (void)deliver_all(topics, slice_of_text(channel), text,
                      (struct delivery){.kind = DELIVER_SENTINEL_EVENT});
}

// The valid letters of notify-keyspace-events, in the order in which CONFIG GET reports them.
static const char LETTERS[] = "Ag$lshzxetdKEmn";

bool topics_are_notices(struct slice letters)
{
    for (size_t i = 0; i < letters.length; i++)
        if (letters.bytes[i] == 0 || strchr(LETTERS, letters.bytes[i]) == NULL)
            return false;
    return true;
}

void topics_set_notices(struct resp *resp, struct slice letters)
{
    char chosen[NOTICES_BYTES_MAX + 1] = "";
    size_t count = 0;
    for (const char *at = LETTERS; letters.length > 0 && *at != 0; at++)
        if (memchr(letters.bytes, *at, letters.length) != NULL)
            chosen[count++] = *at;
    memcpy(resp->topics->notices, chosen, sizeof chosen);
}

static void deliver_event(const struct topics *topics, const struct notice_origin *origin,
                          struct slice key, struct event_description description)
{
    const char *notices = topics->notices;
    struct buf channel;
    bool is_asked = strchr(notices, 'A') != NULL || strchr(notices, description.class) != NULL;
    struct slice event = slice_of_text(description.name);
    struct delivery delivery = {.origin = origin, .key = key};
    buf_init(&channel, HEADER_BYTES_MAX + LONG_KEY_BYTES_MAX);
    buf_append_format(&channel, KEYSPACE_PREFIX, origin->database);
    buf_append_slice(&channel, key);
    delivery.kind =
        is_asked && strchr(notices, 'K') != NULL ? DELIVER_ENABLED_NOTICE : DELIVER_NOTICE;
    deliver_all(topics, buf_slice(&channel), event, delivery);
    buf_clear(&channel);
    buf_append_format(&channel, KEYEVENT_PREFIX, origin->database);
    buf_append_slice(&channel, event);
    delivery.kind =
        is_asked && strchr(notices, 'E') != NULL ? DELIVER_ENABLED_NOTICE : DELIVER_NOTICE;
    deliver_all(topics, buf_slice(&channel), key, delivery);
    buf_release(&channel);
}

bool topics_want_misses(const struct resp *resp)
{
    return topics_want_notices(resp->topics) && strchr(resp->topics->notices, 'm') != NULL &&
           host_map(resp->host) != NULL;
}

void topics_deliver_miss(const struct client *reader, uint32_t keyspace, struct slice key)
{
    if (cluster_map_keyspace(host_map(reader->resp->host), keyspace) != NULL)
        deliver_event(reader->resp->topics,
                      &(struct notice_origin){reader->database, keyspace, AUDIENCE_ALL}, key,
                      (struct event_description){"keymiss", 'm'});
}

// Unlike the other events, "new" must always be enabled, and the class 'A' does not include it.
void topics_notify(const struct topics *topics, const struct notice_origin *origin,
                   struct slice key, uint8_t code)
{
    struct event_description description = event_describe(code);
    if (description.name != NULL &&
        (code != KEY_EVENT_CREATED || strchr(topics->notices, 'n') != NULL))
        deliver_event(topics, origin, key, description);
}

static void evict_subscriber(struct client *client)
{
    client_evict(client, "its subscription may have missed a message");
}

static void disconnect_subscribers(const struct topic *topic, uint64_t before_us)
{
    const struct list *all = &topic->subscriptions;
    for (const struct list *at = all->next; at != all; at = at->next) {
        struct client *client = LIST_ITEM(at, const struct subscription, of_topic)->client;
        if (client->subscriber->since_us <= before_us)
            evict_subscriber(client);
    }
}

// Sentinel's events originate on this node, so their subscribers have missed nothing.
void topics_disconnect_subscribed_before(const struct topics *topics, uint64_t time_us)
{
    for (int kind = 0; kind < TOPIC_KINDS; kind++) {
        const struct table *table = &topics->tables[kind];
        for (const struct table_node *at = table_first(table); at != NULL;
             at = table_next(table, at))
            if (!published_is_sentinel_channel(topic_name(topic_of_node(at))))
                disconnect_subscribers(topic_of_node(at), time_us);
    }
}

void topics_disconnect_receivers(const struct topics *topics, enum topic_kind kind,
                                 struct slice channel)
{
    const struct topic *topic = find_topic(topics, kind, channel);
    const struct table *patterns = &topics->tables[TOPIC_PATTERN];
    if (topic != NULL)
        disconnect_subscribers(topic, UINT64_MAX);
    for (const struct table_node *at = table_first(patterns); kind == TOPIC_CHANNEL && at != NULL;
         at = table_next(patterns, at))
        if (glob_matches(topic_name(topic_of_node(at)), channel))
            disconnect_subscribers(topic_of_node(at), UINT64_MAX);
}

// Returns whether the topic can match a channel that starts with `prefix`.
static bool can_match(const struct topic *topic, const char *prefix)
{
    struct slice name = topic_name(topic);
    struct slice literal = topic->kind == TOPIC_PATTERN ? glob_prefix(name) : name;
    return text_begins(literal, prefix) ||
           (literal.length < name.length && slice_begins(slice_of_text(prefix), literal));
}

static bool is_notified_of(const struct topics *topics, const struct topic *topic,
                           uint32_t database)
{
    char keyspace_prefix[HEADER_BYTES_MAX];
    char keyevent_prefix[HEADER_BYTES_MAX];
    if (!topics_would_notify(topics, topic->kind, topic_name(topic)))
        return false;
    snprintf(keyspace_prefix, sizeof keyspace_prefix, KEYSPACE_PREFIX, database);
    snprintf(keyevent_prefix, sizeof keyevent_prefix, KEYEVENT_PREFIX, database);
    return can_match(topic, keyspace_prefix) || can_match(topic, keyevent_prefix);
}

static void disconnect_audience(const struct topic *topic, const struct notice_origin *origin)
{
    const struct list *all = &topic->subscriptions;
    for (const struct list *at = all->next; at != all; at = at->next) {
        struct client *client = LIST_ITEM(at, const struct subscription, of_topic)->client;
        if (is_in_audience(client, origin))
            evict_subscriber(client);
    }
}

void topics_disconnect_notified(const struct resp *resp, const struct notice_origin *origin)
{
    for (int kind = TOPIC_CHANNEL; kind <= TOPIC_PATTERN; kind++) {
        const struct table *table = &resp->topics->tables[kind];
        for (const struct table_node *at = table_first(table); at != NULL;
             at = table_next(table, at))
            if (is_notified_of(resp->topics, topic_of_node(at), origin->database))
                disconnect_audience(topic_of_node(at), origin);
    }
}
