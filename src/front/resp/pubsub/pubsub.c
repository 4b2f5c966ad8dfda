#include "front/resp/pubsub/pubsub.h"

#include "base/check.h"
#include "core/command/help.h"
#include "core/command/published.h"
#include "core/command/scripts.h"
#include "front/resp/connection/client_push.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/pubsub/topics.h"
#include "front/resp/stats/slowlog.h"
#include "front/resp/stats/stats.h"

#include <stdlib.h>

typedef bool topic_check(const struct client *client, enum topic_kind kind, struct slice name);

// Replies with NOPERM and returns false unless `allows` accepts all names from argument `first` on.
static bool allow_names(struct client *client, topic_check *allows, enum topic_kind kind,
                        size_t first)
{
    for (size_t i = first; i < client_argument_count(client); i++) {
        if (!allows(client, kind, client_argument(client, i))) {
            client_refuse_scope(client);
            return false;
        }
    }
    return true;
}

// --- SUBSCRIBE, UNSUBSCRIBE and their variants

static void reply_with_change(struct client *client, enum topic_kind kind, const char *what,
                              const struct slice *name)
{
    const unsigned *counts = client->subscriber->counts;
    size_t mark = writer_mark(&client->out);
    writer_push(&client->out, 3);
    writer_text(&client->out, what);
    if (name != NULL)
        writer_bytes(&client->out, *name);
    else
        writer_null(&client->out);
    writer_integer(&client->out, kind == TOPIC_SHARD_CHANNEL
                                     ? counts[kind]
                                     : counts[TOPIC_CHANNEL] + counts[TOPIC_PATTERN]);
    if (client->reply_mode == REPLY_ON)
        return;
    // A confirmation is a push message, which CLIENT REPLY does not suppress.
    client_push(client, slice_of(client->out.bytes.bytes + mark, client->out.bytes.length - mark));
    writer_rewind(&client->out, mark);
}

static void subscribe(struct client *client, enum topic_kind kind, const char *what)
{
    if (!allow_names(client, topics_allow_subscribing, kind, 1))
        return;
    for (size_t i = 1; i < client_argument_count(client); i++) {
        struct slice name = client_argument(client, i);
        (void)topics_subscribe(client, kind, name);
        reply_with_change(client, kind, what, &name);
    }
}

// Copies the name of the client's first subscription of this kind. Returns false if there is none.
static bool first_of(const struct client *client, enum topic_kind kind, struct buf *name)
{
    const struct list *all = &client->subscriber->subscriptions;
    for (const struct list *at = all->next; at != all; at = at->next) {
        const struct topic *topic = LIST_ITEM(at, const struct subscription, of_client)->topic;
        if (topic->kind != kind)
            continue;
        buf_clear(name);
        buf_append_slice(name, topic_name(topic));
        return true;
    }
    return false;
}

static void unsubscribe(struct client *client, enum topic_kind kind, const char *what)
{
    struct buf name;
    if (client_argument_count(client) == 1 && client->subscriber->counts[kind] == 0)
        reply_with_change(client, kind, what, NULL);
    for (size_t i = 1; i < client_argument_count(client); i++) {
        struct slice named = client_argument(client, i);
        (void)topics_unsubscribe(client, kind, named);
        reply_with_change(client, kind, what, &named);
    }
    buf_init(&name, COMMAND_BYTES_MAX);
    while (client_argument_count(client) == 1 && first_of(client, kind, &name)) {
        struct slice named = buf_slice(&name);
        (void)topics_unsubscribe(client, kind, named);
        reply_with_change(client, kind, what, &named);
    }
    buf_release(&name);
}

static void handle_subscribe_to(struct client *client)
{
    subscribe(client, TOPIC_CHANNEL, "subscribe");
}

static void handle_psubscribe(struct client *client)
{
    subscribe(client, TOPIC_PATTERN, "psubscribe");
}

static void handle_unsubscribe_from(struct client *client)
{
    unsubscribe(client, TOPIC_CHANNEL, "unsubscribe");
}

static void handle_punsubscribe(struct client *client)
{
    unsubscribe(client, TOPIC_PATTERN, "punsubscribe");
}

static void handle_ssubscribe(struct client *client)
{
    subscribe(client, TOPIC_SHARD_CHANNEL, "ssubscribe");
}

static void handle_sunsubscribe(struct client *client)
{
    unsubscribe(client, TOPIC_SHARD_CHANNEL, "sunsubscribe");
}

// --- PUBLISH and SPUBLISH

// Adds the duration of a group of pipelined PUBLISH commands to the statistics. If they were slow
// on average, the first of them is recorded in the slow log.
static void measure_publish(struct client *client, const struct query *query)
{
    const struct slowlog *slowlog = client->resp->slowlog;
    uint64_t duration_us = stats_lap(client);
    struct cursor in = cursor_of(buf_slice(&query->body));
    stats_of(client->resp->stats, client->profile.recent)->total_us += duration_us;
    for (size_t i = 0; i < query->item_count; i++)
        host_count_operation(client->resp->host, CLASS_WRITE, false, duration_us);
    CHECK(query->item_count > 0);
    if (!slowlog_is_slow(slowlog, duration_us / query->item_count))
        return;
    struct slice items[3] = {slice_of_text(query->kind == QUERY_PUBLISH ? "PUBLISH" : "SPUBLISH")};
    (void)cursor_u8(&in);
    items[1] = cursor_counted(&in);
    items[2] = cursor_counted(&in);
    slowlog_add(client, (struct arguments){.items = items, .count = 3},
                duration_us / query->item_count);
}

static void finish_publish(struct client *client, const struct query *query)
{
    for (size_t i = 0; i < query->item_count; i++)
        writer_integer(&client->out, (int64_t)query->counts[i]);
    if (!client->task.under_way)
        measure_publish(client, query);
}

static struct request post_of(struct slice channel, struct slice text)
{
    return (struct request){.kind = REQUEST_POST, .key = channel, .value = text};
}

static void publish(struct client *client, enum query_kind kind)
{
    struct request post = post_of(client_argument(client, 1), client_argument(client, 2));
    enum err error = request_check(&post);
    uint32_t keyspace = 0;
    if (!topics_allow_publishing(client, post.key)) {
        client_refuse_scope(client);
    } else if (error != ERR_OK) {
        client_fail(client, error);
    } else if (client_keyspace(client, &keyspace)) {
        query_begin(client, kind, finish_publish);
        query_add_message(client->query, post.key, post.value);
    }
}

static void handle_publish(struct client *client)
{
    publish(client, QUERY_PUBLISH);
}

static void handle_spublish(struct client *client)
{
    publish(client, QUERY_SHARD_PUBLISH);
}

bool pubsub_join(struct client *client, const struct command *command)
{
    bool is_spublish = client->query->kind == QUERY_SHARD_PUBLISH;
    if (command->serve != (is_spublish ? handle_spublish : handle_publish) ||
        !topics_allow_publishing(client, client_argument(client, 1)))
        return false;
    query_add_message(client->query, client_argument(client, 1), client_argument(client, 2));
    return true;
}

bool pubsub_is_valid_message(const struct client *client, struct arguments arguments)
{
    if (!argument_is(arguments.items[0], "publish") && !argument_is(arguments.items[0], "spublish"))
        return false;
    struct request post = post_of(arguments.items[1], arguments.items[2]);
    return request_check(&post) == ERR_OK && topics_allow_publishing(client, post.key) &&
           !slice_equal(post.key, slice_of_text(SCRIPTS_FLUSH_CHANNEL));
}

// Returns false if the client already has a query of another kind.
static bool ensure_query(struct client *client, enum query_kind kind)
{
    if (client->query == NULL)
        query_begin(client, kind, NULL);
    return client->query->kind == kind;
}

static bool take_message(struct client *client, enum query_kind kind, const struct request *post)
{
    if (post->value.length > 0 && slice_equal(post->key, slice_of_text(PUBLISHED_ID_CHANNEL))) {
        if (!ensure_query(client, QUERY_DELIVERED))
            return false;
        query_add_name(client->query, post->value);
    } else if (!topics_allow_publishing(client, post->key)) {
        client_log_refusal(client, REFUSAL_OUT_OF_SCOPE);
    } else if (slice_equal(post->key, slice_of_text(SCRIPTS_FLUSH_CHANNEL))) {
        resp_send(client->resp, post);
    } else {
        if (!ensure_query(client, kind))
            return false;
        query_add_message(client->query, post->key, post->value);
    }
    return true;
}

void pubsub_publish_for_script(struct client *client, enum query_kind kind, struct buf *messages)
{
    for (struct cursor in = cursor_of(buf_slice(messages)); cursor_left(&in) > 0;) {
        size_t taken = messages->length - cursor_left(&in);
        struct slice channel = cursor_counted(&in);
        struct request post = post_of(channel, cursor_counted(&in));
        if (!take_message(client, kind, &post)) {
            buf_consume(messages, taken);
            return;
        }
    }
    buf_release(messages);
}

// --- PUBSUB

static int compare_names(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

// Returns the channel or pattern names that the nodes reported, in order, without duplicates and
// names that the client's token may not use. The caller frees the array.
static struct slice *reported_names(const struct client *client, const struct query *query,
                                    enum topic_kind kind, size_t *count)
{
    size_t total = 0;
    for (struct cursor in = cursor_of(buf_slice(&query->text)); cursor_left(&in) > 0 && !in.failed;
         total++)
        (void)cursor_counted(&in);
    struct slice *names = memory_zeroed(total + 1, sizeof *names);
    struct cursor in = cursor_of(buf_slice(&query->text));
    for (size_t i = 0; i < total; i++)
        names[i] = cursor_counted(&in);
    qsort(names, total, sizeof *names, compare_names);
    *count = 0;
    for (size_t i = 0; i < total; i++) {
        bool is_repeated = *count > 0 && slice_equal(names[i], names[*count - 1]);
        if (!is_repeated && topics_allow(client, kind, names[i]))
            names[(*count)++] = names[i];
    }
    return names;
}

static void finish_channels(struct client *client, const struct query *query)
{
    size_t count = 0;
    struct slice *names = reported_names(client, query, TOPIC_CHANNEL, &count);
    writer_array(&client->out, count);
    for (size_t i = 0; i < count; i++)
        writer_bytes(&client->out, names[i]);
    free(names);
}

static void list_channels(struct client *client, enum query_kind kind)
{
    bool has_pattern = client_argument_count(client) > 2;
    query_begin(client, kind, finish_channels);
    query_add_name(client->query, has_pattern ? client_argument(client, 2) : slice_of_text("*"));
}

static void pubsub_channels(struct client *client)
{
    list_channels(client, QUERY_CHANNELS);
}

static void pubsub_shardchannels(struct client *client)
{
    list_channels(client, QUERY_SHARD_CHANNELS);
}

static void finish_numsub(struct client *client, const struct query *query)
{
    writer_array(&client->out, 2 * query->item_count);
    for (size_t i = 0; i < query->item_count; i++) {
        writer_bytes(&client->out, client_argument(client, 2 + i));
        writer_integer(&client->out, (int64_t)query->counts[i]);
    }
}

static void count_subscribers(struct client *client, enum query_kind kind)
{
    if (!allow_names(client, topics_allow, TOPIC_CHANNEL, 2))
        return;
    query_begin(client, kind, finish_numsub);
    for (size_t i = 2; i < client_argument_count(client); i++)
        query_add_name(client->query, client_argument(client, i));
}

static void pubsub_numsub(struct client *client)
{
    count_subscribers(client, QUERY_NUMSUB);
}

static void pubsub_shardnumsub(struct client *client)
{
    count_subscribers(client, QUERY_SHARD_NUMSUB);
}

// The query has only the patterns of the other nodes, some of which this node has too.
static void finish_numpat(struct client *client, const struct query *query)
{
    size_t reported = 0;
    struct slice *names = reported_names(client, query, TOPIC_PATTERN, &reported);
    size_t count = topics_count_allowed(client, TOPIC_PATTERN);
    for (size_t i = 0; i < reported; i++)
        count += topics_count_subscribers(client->resp->topics, TOPIC_PATTERN, names[i]) == 0;
    free(names);
    writer_integer(&client->out, (int64_t)count);
}

static void pubsub_numpat(struct client *client)
{
    query_begin(client, QUERY_PATTERNS, finish_numpat);
    query_add_name(client->query, slice_of_text("*"));
}

static const struct command pubsub_subcommands[] = {
    {"pubsub|channels", NULL, -2, 0, .serve = pubsub_channels, .syntax = "[pattern]",
     .summary = "List the channels that have subscribers"},
    HELP_SUBCOMMAND("pubsub"),
    {"pubsub|numpat", NULL, 2, 0, .serve = pubsub_numpat, .syntax = "",
     .summary = "Count the patterns that have subscribers"},
    {"pubsub|numsub", NULL, -2, 0, .serve = pubsub_numsub, .syntax = "[channel ...]",
     .summary = "Count the subscribers of channels"},
    {"pubsub|shardchannels", NULL, -2, 0, .serve = pubsub_shardchannels, .syntax = "[pattern]",
     .summary = "List the shard channels that have subscribers"},
    {"pubsub|shardnumsub", NULL, -2, 0, .serve = pubsub_shardnumsub, .syntax = "[channel ...]",
     .summary = "Count the subscribers of shard channels"},
    {0},
};

const struct command pubsub_commands[] = {
    {"psubscribe", NULL, -2, DISCOVERY | SUBSCRIBER, .serve = handle_psubscribe,
     .syntax = "pattern [pattern ...]", .summary = "Subscribe to channels that match patterns"},
    {"publish", NULL, 3, PUBLISHES, .serve = handle_publish, .syntax = "channel text",
     .summary = "Send a message to a channel's subscribers on all nodes"},
    {"pubsub", NULL, -2, 0, .syntax = "CHANNELS [pattern]|NUMSUB [channel ...]|NUMPAT",
     .summary = "Inspect the subscriptions on all nodes", .subcommands = pubsub_subcommands},
    {"punsubscribe", NULL, -1, DISCOVERY | SUBSCRIBER, .serve = handle_punsubscribe,
     .syntax = "[pattern ...]", .summary = "Unsubscribe from patterns"},
    {"spublish", NULL, 3, PUBLISHES, .serve = handle_spublish, .syntax = "channel text",
     .summary = "Send a message to a shard channel's subscribers on all nodes"},
    {"ssubscribe", NULL, -2, SUBSCRIBER, .serve = handle_ssubscribe,
     .syntax = "channel [channel ...]", .summary = "Subscribe to shard channels"},
    {"subscribe", NULL, -2, DISCOVERY | SUBSCRIBER, .serve = handle_subscribe_to,
     .syntax = "channel [channel ...]", .summary = "Subscribe to channels"},
    {"sunsubscribe", NULL, -1, SUBSCRIBER, .serve = handle_sunsubscribe, .syntax = "[channel ...]",
     .summary = "Unsubscribe from shard channels"},
    {"unsubscribe", NULL, -1, DISCOVERY | SUBSCRIBER, .serve = handle_unsubscribe_from,
     .syntax = "[channel ...]", .summary = "Unsubscribe from channels"},
    {0},
};
