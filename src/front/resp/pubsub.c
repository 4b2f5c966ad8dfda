// The pub/sub commands. topics.c delivers the messages and keyspace notifications.
#include "core/command/glob.h"
#include "core/command/help.h"
#include "front/resp/client.h"

// --- (UN)SUBSCRIBE and P(UN)SUBSCRIBE

static void reply_with_change(struct client *client, const char *what, const struct slice *name)
{
    const unsigned *counts = client->subscription_counts;
    writer_push(&client->out, 3);
    writer_text(&client->out, what);
    if (name != NULL)
        writer_bytes(&client->out, *name);
    else
        writer_null(&client->out);
    writer_integer(&client->out, counts[TOPIC_CHANNEL] + counts[TOPIC_PATTERN]);
}

static void subscribe(struct client *client, enum topic_kind kind, const char *what)
{
    for (size_t i = 1; i < client_argument_count(client); i++) {
        struct slice name = client_argument(client, i);
        (void)topics_subscribe(client, kind, name);
        reply_with_change(client, what, &name);
    }
}

// Copies the name of the client's first subscription of this kind. Returns false if there is none.
static bool first_of(const struct client *client, enum topic_kind kind, struct buf *name)
{
    const struct list *all = &client->subscriptions;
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
    if (client_argument_count(client) == 1 && client->subscription_counts[kind] == 0)
        reply_with_change(client, what, NULL);
    for (size_t i = 1; i < client_argument_count(client); i++) {
        struct slice named = client_argument(client, i);
        (void)topics_unsubscribe(client, kind, named);
        reply_with_change(client, what, &named);
    }
    buf_init(&name, COMMAND_BYTES_MAX);
    while (client_argument_count(client) == 1 && first_of(client, kind, &name)) {
        struct slice named = buf_slice(&name);
        (void)topics_unsubscribe(client, kind, named);
        reply_with_change(client, what, &named);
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

// --- PUBLISH

static void respond_publish(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK)
        writer_integer(&client->out,
                       topics_count_subscribers(client->resp, client_argument(client, 1)));
    else
        client_fail(client, reply->error);
}

static void handle_publish(struct client *client)
{
    struct request request = {.kind = REQUEST_POST,
                              .key = client_argument(client, 1),
                              .value = client_argument(client, 2)};
    client_ask(client, 0, &request, respond_publish);
}

// --- PUBSUB

static void pubsub_channels(struct client *client)
{
    const struct table *channels = &client->resp->topics.tables[TOPIC_CHANNEL];
    bool is_any = client_argument_count(client) == 2;
    struct writer names;
    size_t count = 0;
    writer_init(&names);
    for (const struct table_node *at = table_first(channels); at != NULL;
         at = table_next(channels, at)) {
        struct slice name = topic_name(topic_of_node(at));
        if (!is_any && !glob_matches(client_argument(client, 2), name))
            continue;
        writer_bytes(&names, name);
        count++;
    }
    writer_array(&client->out, count);
    buf_append_slice(&client->out.bytes, buf_slice(&names.bytes));
    buf_release(&names.bytes);
}

static void pubsub_numsub(struct client *client)
{
    size_t count = client_argument_count(client);
    writer_array(&client->out, 2 * (count - 2));
    for (size_t i = 2; i < count; i++) {
        const struct topic *topic =
            topics_find(&client->resp->topics, TOPIC_CHANNEL, client_argument(client, i));
        writer_bytes(&client->out, client_argument(client, i));
        writer_integer(&client->out, topic == NULL ? 0 : topic_count(topic));
    }
}

static void pubsub_numpat(struct client *client)
{
    writer_integer(&client->out, (int64_t)client->resp->topics.tables[TOPIC_PATTERN].count);
}

static const struct command pubsub_subcommands[] = {
    {"pubsub|channels", NULL, -2, UNSCOPED, .serve = pubsub_channels, .syntax = "[pattern]",
     .summary = "List the channels that have subscribers"},
    HELP_SUBCOMMAND("pubsub"),
    {"pubsub|numpat", NULL, 2, UNSCOPED, .serve = pubsub_numpat, .syntax = "",
     .summary = "Count the patterns that have subscribers"},
    {"pubsub|numsub", NULL, -2, UNSCOPED, .serve = pubsub_numsub, .syntax = "[channel ...]",
     .summary = "Count the subscribers of channels"},
    {0},
};

const struct command pubsub_commands[] = {
    {"psubscribe", NULL, -2, SUBSCRIBER | NO_MULTI | UNSCOPED, .serve = handle_psubscribe,
     .syntax = "pattern [pattern ...]", .summary = "Subscribe to channels that match patterns"},
    {"publish", NULL, 3, PUBLISHES | UNSCOPED, .serve = handle_publish, .syntax = "channel text",
     .summary = "Send a message to a channel's subscribers on all nodes"},
    {"pubsub", NULL, -2, UNSCOPED, .syntax = "CHANNELS [pattern]|NUMSUB [channel ...]|NUMPAT",
     .summary = "Inspect the subscriptions on this node", .subcommands = pubsub_subcommands},
    {"punsubscribe", NULL, -1, SUBSCRIBER | NO_MULTI, .serve = handle_punsubscribe,
     .syntax = "[pattern ...]", .summary = "Unsubscribe from patterns"},
    {"subscribe", NULL, -2, SUBSCRIBER | NO_MULTI | UNSCOPED, .serve = handle_subscribe_to,
     .syntax = "channel [channel ...]", .summary = "Subscribe to channels"},
    {"unsubscribe", NULL, -1, SUBSCRIBER | NO_MULTI, .serve = handle_unsubscribe_from,
     .syntax = "[channel ...]", .summary = "Unsubscribe from channels"},
    {0},
};
