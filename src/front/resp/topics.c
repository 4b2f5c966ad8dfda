#include "front/resp/topics.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/text.h"
#include "core/command/glob.h"
#include "front/resp/client.h"
#include "front/resp/databases.h"

#include <inttypes.h>
#include <stdlib.h>

enum { HEADER_BYTES_MAX = 64 };

static const char NOTICE_START[] = "__key";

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

const struct topic *topics_find(const struct topics *topics, enum topic_kind kind,
                                struct slice name)
{
    const struct table_node *node =
        table_find(&topics->tables[kind], hash64(name, 0), is_named, &name);
    return node == NULL ? NULL : topic_of_node(node);
}

static struct subscription *find_of_client(const struct client *client, enum topic_kind kind,
                                           struct slice name)
{
    const struct list *all = &client->subscriptions;
    const struct topic *topic = topics_find(&client->resp->topics, kind, name);
    for (struct list *at = all->next; topic != NULL && at != all; at = at->next) {
        struct subscription *subscription = LIST_ITEM(at, struct subscription, of_client);
        if (subscription->topic == topic)
            return subscription;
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
    return topic;
}

static size_t bytes_of(const struct topic *topic)
{
    return sizeof *topic + topic->name_length + sizeof(struct subscription);
}

// Starts buffering published messages and key changes in the node's host (host.h). Skips the events
// that are already buffered, so that a new subscriber gets no old ones. If the node has not started
// yet, topics_run calls this function again later.
static void follow(struct resp *resp)
{
    struct topics *topics = &resp->topics;
    const struct recent *posts = host_posts(resp->host);
    const struct strong *strong = host_strong(resp->host);
    host_follow_posts(resp->host);
    host_follow_strong(resp->host);
    topics->delivered_posts = posts == NULL ? 0 : posts->last;
    topics->delivered_commits = strong == NULL ? 0 : strong->commits.last;
}

static bool has_subscribers(const struct topics *topics)
{
    return topics->tables[TOPIC_CHANNEL].count + topics->tables[TOPIC_PATTERN].count > 0;
}

bool topics_subscribe(struct client *client, enum topic_kind kind, struct slice name)
{
    struct topics *topics = &client->resp->topics;
    if (find_of_client(client, kind, name) != NULL)
        return false;
    if (!has_subscribers(topics))
        follow(client->resp);
    struct topic *topic = (struct topic *)(uintptr_t)topics_find(topics, kind, name);
    if (topic == NULL)
        topic = make_topic(topics, kind, name);
    struct subscription *subscription = memory_zeroed(1, sizeof *subscription);
    subscription->client = client;
    subscription->topic = topic;
    list_append(&client->subscriptions, &subscription->of_client);
    list_append(&topic->subscriptions, &subscription->of_topic);
    client->subscribed_bytes += bytes_of(topic);
    client->subscription_counts[kind]++;
    return true;
}

static void end_subscription(struct subscription *subscription)
{
    struct client *client = subscription->client;
    struct topic *topic = subscription->topic;
    client->subscribed_bytes -= bytes_of(topic);
    client->subscription_counts[topic->kind]--;
    list_remove(&subscription->of_client);
    list_remove(&subscription->of_topic);
    free(subscription);
    if (!list_empty(&topic->subscriptions))
        return;
    table_remove(&client->resp->topics.tables[topic->kind], &topic->node);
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
    while (!list_empty(&client->subscriptions))
        end_subscription(
            LIST_ITEM(list_take_first(&client->subscriptions), struct subscription, of_client));
}

unsigned topic_count(const struct topic *topic)
{
    unsigned count = 0;
    for (const struct list *at = topic->subscriptions.next; at != &topic->subscriptions;
         at = at->next)
        count++;
    return count;
}

unsigned topics_count_subscribers(const struct resp *resp, struct slice channel)
{
    const struct topic *topic = topics_find(&resp->topics, TOPIC_CHANNEL, channel);
    const struct table *patterns = &resp->topics.tables[TOPIC_PATTERN];
    unsigned count = topic == NULL ? 0 : topic_count(topic);
    for (const struct table_node *at = table_first(patterns); at != NULL;
         at = table_next(patterns, at))
        if (glob_matches(topic_name(topic_of_node(at)), channel))
            count += topic_count(topic_of_node(at));
    return count;
}

// --- delivery

// Delivers a message to a topic's subscribers. It is encoded once for RESP2 and once for RESP3.
static void deliver(const struct topic *topic, struct slice channel, struct slice text)
{
    struct writer words[2];
    for (int i = 0; i < 2; i++) {
        writer_init(&words[i]);
        words[i].version = i == 0 ? RESP2 : RESP3;
        writer_push(&words[i], topic->kind == TOPIC_PATTERN ? 4 : 3);
        writer_text(&words[i], topic->kind == TOPIC_PATTERN ? "pmessage" : "message");
        if (topic->kind == TOPIC_PATTERN)
            writer_bytes(&words[i], topic_name(topic));
        writer_bytes(&words[i], channel);
        writer_bytes(&words[i], text);
    }
    for (const struct list *at = topic->subscriptions.next; at != &topic->subscriptions;
         at = at->next) {
        struct client *client = LIST_ITEM(at, const struct subscription, of_topic)->client;
        client_push(client, buf_slice(&words[client->out.version == RESP3].bytes));
    }
    buf_release(&words[0].bytes);
    buf_release(&words[1].bytes);
}

// Delivers a message to the subscribers of the channel and of matching patterns. If `is_general` is
// false, only patterns that start with "__key" can match. That prefix explicitly requests keyspace
// notifications.
static void deliver_all(const struct topics *topics, struct slice channel, struct slice text,
                        bool is_general)
{
    const struct topic *topic = topics_find(topics, TOPIC_CHANNEL, channel);
    const struct table *patterns = &topics->tables[TOPIC_PATTERN];
    if (topic != NULL)
        deliver(topic, channel, text);
    for (const struct table_node *at = table_first(patterns); at != NULL;
         at = table_next(patterns, at)) {
        struct slice pattern = topic_name(topic_of_node(at));
        if ((is_general || text_begins(pattern, NOTICE_START)) && glob_matches(pattern, channel))
            deliver(topic_of_node(at), channel, text);
    }
}

// The valid letters of notify-keyspace-events, in the order in which CONFIG GET reports them.
static const char LETTERS[] = "Ag$lshzxetdKEmn";

bool topics_set_notices(struct topics *topics, struct slice letters)
{
    char chosen[NOTICES_BYTES_MAX + 1] = "";
    size_t count = 0;
    for (size_t i = 0; i < letters.length; i++)
        if (letters.bytes[i] == 0 || strchr(LETTERS, letters.bytes[i]) == NULL)
            return false;
    for (const char *at = LETTERS; letters.length > 0 && *at != 0; at++)
        if (memchr(letters.bytes, *at, letters.length) != NULL)
            chosen[count++] = *at;
    memcpy(topics->notices, chosen, sizeof chosen);
    return true;
}

static void deliver_event(const struct topics *topics, uint32_t database,
                          const struct commit *commit, uint8_t code)
{
    struct event_description description = event_describe(code);
    const char *notices = topics->notices;
    struct buf channel;
    if (description.name == NULL)
        return;
    bool is_asked = strchr(notices, 'A') != NULL || strchr(notices, description.class) != NULL;
    struct slice event = slice_of_text(description.name);
    buf_init(&channel, HEADER_BYTES_MAX + LONG_KEY_BYTES_MAX);
    buf_append_format(&channel, "__keyspace@%" PRIu32 "__:", database);
    buf_append_slice(&channel, commit->key);
    deliver_all(topics, buf_slice(&channel), event, is_asked && strchr(notices, 'K') != NULL);
    buf_clear(&channel);
    buf_append_format(&channel, "__keyevent@%" PRIu32 "__:", database);
    buf_append_slice(&channel, event);
    deliver_all(topics, buf_slice(&channel), commit->key, is_asked && strchr(notices, 'E') != NULL);
    buf_release(&channel);
}

static void deliver_commit(const struct topics *topics, uint32_t database,
                           const struct commit *commit)
{
    // The events of writes that did not come from a Redis command.
    static const uint8_t defaults[] = {[COMMIT_PUT] = EVENT_SET,
                                       [COMMIT_DELETE] = EVENT_DEL,
                                       [COMMIT_EXPIRED] = KEY_EVENT_EXPIRED,
                                       [COMMIT_MISSED] = KEY_EVENT_NONE};
    uint64_t events = commit->events != 0 ? commit->events : defaults[commit->kind];
    for (int shift = 56; shift >= 0; shift -= 8)
        deliver_event(topics, database, commit, (uint8_t)(events >> shift));
}

static void disconnect_all(const struct topics *topics)
{
    for (int kind = 0; kind < TOPIC_KINDS; kind++) {
        const struct table *table = &topics->tables[kind];
        for (const struct table_node *at = table_first(table); at != NULL;
             at = table_next(table, at)) {
            const struct list *all = &topic_of_node(at)->subscriptions;
            for (const struct list *link = all->next; link != all; link = link->next)
                client_disconnect(LIST_ITEM(link, const struct subscription, of_topic)->client);
        }
    }
}

void topics_run(struct resp *resp)
{
    struct topics *topics = &resp->topics;
    const struct recent *posts = host_posts(resp->host);
    const struct strong *strong = host_strong(resp->host);
    struct post post;
    struct commit commit;
    enum err error = ERR_OK;
    if (!has_subscribers(topics) || posts == NULL || strong == NULL)
        return;
    if (!recent_is_followed(posts))
        follow(resp);
    while ((error = posts_after(posts, topics->delivered_posts, &post)) == ERR_OK) {
        topics->delivered_posts++;
        deliver_all(topics, post.channel, post.text, true);
    }
    if (error != ERR_TOO_LARGE)
        while ((error = commits_after(&strong->commits, topics->delivered_commits, &commit)) ==
               ERR_OK) {
            topics->delivered_commits++;
            struct database database;
            // The registry is not a database, and its keys must not appear in notifications.
            if (database_of_keyspace(resp->host, commit.keyspace, &database))
                deliver_commit(topics, database.number, &commit);
        }
    if (error == ERR_TOO_LARGE) {
        disconnect_all(topics);
        topics->delivered_posts = posts->last;
        topics->delivered_commits = strong->commits.last;
    }
}

bool topics_have_news(const struct resp *resp)
{
    const struct topics *topics = &resp->topics;
    const struct recent *posts = host_posts(resp->host);
    const struct strong *strong = host_strong(resp->host);
    return has_subscribers(topics) && posts != NULL && strong != NULL &&
           (!recent_is_followed(posts) || topics->delivered_posts < posts->last ||
            topics->delivered_commits < strong->commits.last);
}
