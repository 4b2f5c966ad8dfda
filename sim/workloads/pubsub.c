// Transactions and scripts append a number to a list and publish it. A subscriber receives only
// stored numbers, once and in the list's order. Unless it is disconnected, it receives all that
// were sent after it had subscribed (rule 86). No message interrupts a reply.
//
// The same holds for the subscribers of keyspace notifications (rule 96). Each transaction also
// writes a key that is named after its number, and they must receive exactly its events.
//
// On the healed cluster, PUBLISH returns the number of subscribers that receive its message.
#include "base/check.h"
#include "sim/cluster/environment.h"
#include "sim/workloads/workload.h"

#include <stdlib.h>

enum {
    CHANNELS = 3,
    FEED_SUBSCRIBERS = 5,
    SUBSCRIBERS = FEED_SUBSCRIBERS + 4,
    INCREMENTS = 10, // more events than the summary of a write holds
    BURST = 3,
    PING_BYTES = 2000, // more than a small socket buffer holds
    MESSAGES_MAX = BURST * WORKLOAD_ACTS_MAX,
    DELIVERY_US = 1000 * 1000,
    COUNTED_WAIT_US = 50 * 1000,
    PUBLISH_WAITS_MAX = 600
};

struct pubsub_subscriber {
    struct workload *workload;
    struct redis_client client;
    bool is_subscribed;
    unsigned first_due;
    unsigned last[CHANNELS];   // the last number on this connection, or 0
    unsigned events[CHANNELS]; // how many of the current transaction have arrived
    // Earlier transactions may have run before the cluster version that sends all events.
    bool has_new_transaction[CHANNELS];
    bool has_received[MESSAGES_MAX + 1];
};

// On one connection, `number` came directly after `previous`.
struct reception {
    uint16_t previous;
    uint16_t number;
};

// Subscriber `i` listens to the first `i + 1` channels, so that each channel has another count.
struct counted_subscriber {
    struct redis_client client;
    bool is_subscribed;
    unsigned received[CHANNELS];
};

struct pubsub {
    unsigned count; // the numbers start at 1
    uint8_t channels[MESSAGES_MAX + 1];
    struct pubsub_subscriber subscribers[SUBSCRIBERS];
    // A takeover can repeat a number for a new connection.
    struct reception receptions[4 * SUBSCRIBERS * MESSAGES_MAX];
    size_t reception_count;
    struct counted_subscriber counted[CHANNELS];
};

static void on_message(struct pubsub_subscriber *subscriber, uint64_t number)
{
    struct pubsub *pubsub = subscriber->workload->state;
    CHECK(number <= pubsub->count);
    CHECK(pubsub->reception_count < sizeof pubsub->receptions / sizeof *pubsub->receptions);
    unsigned *last = &subscriber->last[pubsub->channels[number]];
    cluster_sim_trace(subscriber->workload->cluster, "node %u delivers message %u",
                      subscriber->client.node->index + 1, (unsigned)number);
    pubsub->receptions[pubsub->reception_count++] =
        (struct reception){(uint16_t)*last, (uint16_t)number};
    subscriber->has_received[number] = true;
    *last = (unsigned)number;
}

// The other transactions have only events that a follower can derive from their writes.
static bool is_long(unsigned number)
{
    return number % 3 == 0;
}

// Returns the transaction's event at `position`, or NULL after the last one.
static const char *expected_event(unsigned number, unsigned position)
{
    if (position < 2)
        return position == 0 ? "rpush" : "set";
    if (!is_long(number))
        return position == 2 ? "expire" : NULL;
    return position < 2 + INCREMENTS ? "incrby" : position == 2 + INCREMENTS ? "del" : NULL;
}

static struct slice text_of(struct slice reply)
{
    const uint8_t *start = (const uint8_t *)memchr(reply.bytes, '\n', reply.length) + 1;
    return slice_of(start, reply.length - (size_t)(start - reply.bytes) - 2);
}

static void on_event(struct pubsub_subscriber *subscriber, struct slice name, struct slice event)
{
    const char *key = memmem(name.bytes, name.length, "feed", strlen("feed"));
    unsigned channel = (unsigned)(key[strlen("feed")] - '0');
    bool is_list = key[-1] != '{';
    uint64_t number = is_list ? 0 : strtoul(key + strlen("feed0}"), NULL, 10);
    CHECK(channel < CHANNELS);
    if (slice_equal(event, slice_of_text("expired")) ||
        slice_equal(event, slice_of_text("evicted")) ||
        (is_list && !slice_equal(event, slice_of_text("rpush"))))
        return;
    if (!subscriber->has_new_transaction[channel]) {
        if (!slice_equal(event, slice_of_text("set")) || number < subscriber->first_due)
            return;
        subscriber->has_new_transaction[channel] = true;
        subscriber->events[channel] = 1;
    }
    unsigned position = subscriber->events[channel]++;
    const char *expected = expected_event(subscriber->last[channel], position);
    if (!slice_equal(event, slice_of_text(expected))) {
        cluster_sim_violation(subscriber->workload->cluster,
                              "node %u delivers the event %.*s of %.*s, but %s is due after %u",
                              subscriber->client.node->index + 1, (int)event.length,
                              (const char *)event.bytes, (int)name.length, (const char *)name.bytes,
                              expected, subscriber->last[channel]);
        subscriber->events[channel] = 0;
        return;
    }
    if (position == 1)
        on_message(subscriber, number);
    if (expected_event(subscriber->last[channel], position + 1) == NULL)
        subscriber->events[channel] = 0;
}

static bool wants_events(const struct pubsub_subscriber *subscriber)
{
    const struct pubsub *pubsub = subscriber->workload->state;
    return subscriber >= pubsub->subscribers + FEED_SUBSCRIBERS;
}

static void on_push(void *context, struct slice push)
{
    struct pubsub_subscriber *subscriber = context;
    const struct pubsub *pubsub = subscriber->workload->state;
    struct cursor in = redis_reply_elements(push);
    if (push.length == 0) {
        subscriber->is_subscribed = false;
    } else if (!subscriber->is_subscribed) {
        subscriber->is_subscribed = true;
        subscriber->first_due = pubsub->count + 1;
        memset(subscriber->last, 0, sizeof subscriber->last);
        memset(subscriber->has_new_transaction, 0, sizeof subscriber->has_new_transaction);
    } else {
        for (int i = 0; i < 2; i++) // "pmessage" and the pattern
            (void)redis_reply_next(&in);
        struct slice channel = redis_reply_next(&in);
        struct slice text = redis_reply_next(&in);
        if (wants_events(subscriber))
            on_event(subscriber, text_of(channel), text_of(text));
        else
            on_message(subscriber, redis_reply_number(text));
    }
}

static void on_pong(void *context, struct cursor replies)
{
    const struct pubsub_subscriber *subscriber = context;
    struct slice reply = redis_reply_next(&replies);
    if (redis_reply_error(reply) == ERR_OK && memchr(reply.bytes, '>', reply.length) != NULL)
        cluster_sim_violation(subscriber->workload->cluster, "a message is inside a reply");
}

static void ping(struct pubsub_subscriber *subscriber)
{
    static const uint8_t zeros[PING_BYTES];
    const struct slice words[] = {slice_of_text("ping"), slice_of(zeros, sizeof zeros)};
    if (!subscriber->is_subscribed || subscriber->client.awaited > 0)
        return;
    redis_client_add_arguments(&subscriber->client, (struct arguments){words, 2});
    redis_client_send(&subscriber->client);
}

static void subscribe(struct workload *workload, struct pubsub_subscriber *subscriber)
{
    subscriber->workload = workload;
    subscriber->client = (struct redis_client){.node = workload_any_node(workload),
                                               .on_replies = on_pong,
                                               .on_push = on_push,
                                               .context = subscriber};
    const struct host *host = subscriber->client.node->host;
    if (wants_events(subscriber) && (host == NULL || host_map(host) == NULL))
        return;
    redis_client_add(&subscriber->client, "psubscribe %s",
                     wants_events(subscriber) ? "__keyspace@0__:*feed*" : "feed*");
    subscriber->client.awaited = 0; // the confirmation is a push message
    redis_client_send(&subscriber->client);
}

static void add_multi(struct redis_client *client, unsigned channel, unsigned number)
{
    redis_client_add(client, "multi;publish feed%u %u;rpush feed%u %u", channel, number, channel,
                     number);
    redis_client_add(client, "set {feed%u}%u 1%s", channel, number,
                     is_long(number) ? "" : " px 50");
    for (unsigned i = 0; is_long(number) && i < INCREMENTS; i++)
        redis_client_add(client, "incr {feed%u}count", channel);
    if (is_long(number))
        redis_client_add(client, "del {feed%u}%u", channel, number);
    redis_client_add(client, "exec");
}

static void pubsub_act(struct workload *workload)
{
    struct pubsub *pubsub = workload->state;
    for (unsigned i = 0; i < SUBSCRIBERS; i++)
        if (pubsub->subscribers[i].client.connection == NULL)
            subscribe(workload, &pubsub->subscribers[i]);
    ping(&pubsub->subscribers[workload_draw(workload, SUBSCRIBERS)]);
    struct redis_client *client = workload_open_pipeline(workload, NULL)->client;
    for (unsigned left = 1 + workload_draw(workload, BURST); left > 0; left--) {
        unsigned number = ++pubsub->count;
        unsigned channel = workload_draw(workload, CHANNELS);
        pubsub->channels[number] = (uint8_t)channel;
        if (workload_draw(workload, 2) == 0 || is_long(number))
            add_multi(client, channel, number);
        else
            redis_client_add(client,
                             "eval redis.call('rpush',KEYS[1],ARGV[1])"
                             "redis.call('set',KEYS[2],1,'px',50)"
                             "redis.call('publish',KEYS[1],ARGV[1]) 2 feed%u {feed%u}%u %u",
                             channel, channel, number, number);
    }
    redis_client_send(client);
}

// Sets the position of each stored number in its list, starting at 1.
static void read_positions(struct workload *workload, unsigned *positions, bool *is_readable)
{
    for (unsigned channel = 0; channel < CHANNELS; channel++) {
        struct slice reply = workload_ask(workload, "lrange feed%u 0 -1", channel);
        unsigned position = 0;
        is_readable[channel] = reply.length > 0;
        for (struct cursor in = redis_reply_elements(reply); cursor_left(&in) > 0;) {
            uint64_t number = redis_reply_number(redis_reply_next(&in));
            CHECK(number <= MESSAGES_MAX);
            positions[number] = ++position;
        }
    }
}

static void check_subscriber(const struct pubsub_subscriber *subscriber, const unsigned *positions)
{
    for (unsigned i = subscriber->first_due; subscriber->is_subscribed && i <= MESSAGES_MAX; i++)
        if (positions[i] != 0 && !subscriber->has_received[i])
            cluster_sim_loss(subscriber->workload->cluster,
                             "a subscriber of node %u has silently missed %s %u",
                             subscriber->client.node->index + 1,
                             wants_events(subscriber) ? "the events of" : "message", i);
}

static void pubsub_review(struct workload *workload)
{
    struct pubsub *pubsub = workload->state;
    unsigned positions[MESSAGES_MAX + 1] = {0};
    // Only a packet reveals that the other machine has lost power.
    for (unsigned i = 0; i < SUBSCRIBERS; i++)
        ping(&pubsub->subscribers[i]);
    size_t reception_count = pubsub->reception_count;
    bool is_readable[CHANNELS];
    read_positions(workload, positions, is_readable);
    workload_wait(workload, DELIVERY_US);
    for (size_t i = 0; i < reception_count; i++) {
        struct reception reception = pubsub->receptions[i];
        unsigned channel = pubsub->channels[reception.number];
        if (is_readable[channel] && positions[reception.number] <= positions[reception.previous])
            cluster_sim_key_loss(workload->cluster, workload_key(workload, "feed%u", channel),
                                 "message %u was delivered after %u, but is not stored after it",
                                 reception.number, reception.previous);
    }
    for (unsigned i = 0; i < SUBSCRIBERS; i++)
        check_subscriber(&pubsub->subscribers[i], positions);
}

static void on_counted_push(void *context, struct slice push)
{
    struct counted_subscriber *subscriber = context;
    struct cursor in = redis_reply_elements(push);
    if (push.length == 0 || !subscriber->is_subscribed) {
        subscriber->is_subscribed = push.length > 0;
        return;
    }
    for (int i = 0; i < 3; i++) // "pmessage", the pattern and the channel
        (void)redis_reply_next(&in);
    uint64_t channel = redis_reply_number(redis_reply_next(&in));
    CHECK(channel < CHANNELS);
    subscriber->received[channel]++;
}

static bool are_all_counted_subscribed(const struct pubsub *pubsub)
{
    for (unsigned i = 0; i < CHANNELS; i++)
        if (!pubsub->counted[i].is_subscribed)
            return false;
    return true;
}

static void keep_publish_replies(void *context, struct cursor replies)
{
    struct workload *workload = context;
    buf_append_slice(&workload->reply, cursor_bytes(&replies, cursor_left(&replies)));
}

// Sends the publisher's pipeline, and waits for its replies and for the delivery of its messages.
static void publish_and_wait(struct workload *workload, struct redis_client *publisher)
{
    uint64_t wait_us = environment_scaled_us(workload->cluster, COUNTED_WAIT_US);
    buf_clear(&workload->reply);
    redis_client_send(publisher);
    for (unsigned waits = 0; publisher->awaited > 0 && waits < PUBLISH_WAITS_MAX; waits++)
        workload_wait(workload, wait_us);
    if (publisher->awaited > 0)
        cluster_sim_violation(workload->cluster, "PUBLISH gets no reply on the healed cluster");
    workload_wait(workload, wait_us);
}

// A PUBLISH behind a write joins that write's request, and any other goes directly to the nodes.
static void check_publish_replies(struct workload *workload, struct redis_client *publisher,
                                  const char *previous_command)
{
    struct pubsub *pubsub = workload->state;
    for (unsigned i = 0; i < CHANNELS; i++) {
        memset(pubsub->counted[i].received, 0, sizeof pubsub->counted[i].received);
        redis_client_add(publisher, "%s;publish count%u %u", previous_command, i, i);
    }
    publish_and_wait(workload, publisher);
    struct cursor replies = cursor_of(buf_slice(&workload->reply));
    for (unsigned channel = 0; channel < CHANNELS; channel++) {
        (void)redis_reply_next(&replies);
        struct slice reply = redis_reply_next(&replies);
        unsigned receivers = 0;
        for (unsigned i = 0; i < CHANNELS; i++)
            receivers += pubsub->counted[i].received[channel];
        if (are_all_counted_subscribed(pubsub) && redis_reply_error(reply) == ERR_OK &&
            redis_reply_number(reply) != receivers)
            cluster_sim_violation(workload->cluster,
                                  "PUBLISH returned %.*s, but %u subscribers got the message",
                                  REDIS_REPLY_TEXT(reply), receivers);
    }
}

static void check_receiver_counts(struct workload *workload)
{
    struct pubsub *pubsub = workload->state;
    for (unsigned i = 0; i < CHANNELS; i++) {
        struct redis_client *client = &pubsub->counted[i].client;
        *client = (struct redis_client){.node = workload_any_node(workload),
                                        .on_push = on_counted_push,
                                        .context = &pubsub->counted[i]};
        redis_client_add(client, "psubscribe count[0-%u]", i);
        client->awaited = 0; // the confirmation is a push message
        redis_client_send(client);
    }
    struct redis_client publisher = {.node = workload_any_node(workload),
                                     .on_replies = keep_publish_replies,
                                     .context = workload,
                                     .sends_one_segment = true};
    // A node does not wait for a member that has missed a query until that member answers again.
    redis_client_add(&publisher, "publish nobody 0");
    publish_and_wait(workload, &publisher);
    if (are_all_counted_subscribed(pubsub)) {
        check_publish_replies(workload, &publisher, "del count");
        check_publish_replies(workload, &publisher, "ping");
    }
    redis_client_disconnect(&publisher);
    for (unsigned i = 0; i < CHANNELS; i++)
        redis_client_disconnect(&pubsub->counted[i].client);
}

static void pubsub_check(struct workload *workload)
{
    struct pubsub *pubsub = workload->state;
    for (unsigned i = 0; i < SUBSCRIBERS; i++)
        redis_client_disconnect(&pubsub->subscribers[i].client);
    for (unsigned channel = 0; channel < CHANNELS; channel++)
        (void)workload_ask(workload, "del feed%u {feed%u}count", channel, channel);
    check_receiver_counts(workload);
}

const struct workload_kind pubsub_workload = {.choice = CHOICE_PUBSUB,
                                              .state_bytes = sizeof(struct pubsub),
                                              .act = pubsub_act,
                                              .check = pubsub_check,
                                              .review = pubsub_review};
