#include "front/resp/broker.h"

#include "base/check.h"
#include "core/command/glob.h"
#include "front/resp/client.h"

#include <stdlib.h>

enum {
    TIMEOUT_US = 3 * 1000 * 1000,
    // Limits on the pub/sub requests in flight to other nodes. They keep this node's send queues
    // and the other nodes' receive buffers (posts.h) from overflowing.
    IN_FLIGHT_MAX = 512,
    IN_FLIGHT_BYTES_MAX = 8 << 20,
    NAMES_BYTES_MAX = 256 << 20,
};

// --- messages to other members

struct mail {
    node_set to;
    struct message message;
};

static void send_in_step(void *context, const struct node_parts *parts)
{
    struct mail *mail = context;
    agreement_send_all(parts->agreement, parts->effects, mail->to, &mail->message);
}

static const struct map_node *own_member(const struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    return map == NULL ? NULL : cluster_map_node_of_store(map, host_store_id(resp->host));
}

bool broker_reaches_members(const struct resp *resp)
{
    return own_member(resp) != NULL;
}

static node_set other_live_members(const struct resp *resp)
{
    if (!broker_reaches_members(resp))
        return 0;
    return cluster_map_live(host_map(resp->host)) & ~node_bit(own_member(resp)->id);
}

// --- answering queries

static void append_names(const struct table *topics, struct slice pattern, struct buf *answer)
{
    for (const struct table_node *at = table_first(topics); at != NULL;
         at = table_next(topics, at)) {
        struct slice name = topic_name(topic_of_node(at));
        if (slice_equal(pattern, slice_of_text("*")) || glob_matches(pattern, name))
            buf_append_counted(answer, name);
    }
}

// Executes a PUBLISH or PUBSUB request against this node's own subscribers. The caller releases the
// returned buffer.
static struct buf execute(const struct topics *topics, struct slice body)
{
    struct cursor in = cursor_of(body);
    uint8_t kind = cursor_u8(&in);
    struct buf answer;
    buf_init(&answer, NAMES_BYTES_MAX);
    while (cursor_left(&in) > 0) {
        struct slice name = cursor_counted(&in);
        struct slice text = kind == QUERY_PUBLISH ? cursor_counted(&in) : slice_of(NULL, 0);
        if (in.failed)
            break;
        if (kind == QUERY_PUBLISH)
            buf_append_varint(&answer, topics_publish(topics, name, text));
        else if (kind == QUERY_NUMSUB)
            buf_append_varint(&answer, topics_count_subscribers(topics, name));
        else if (kind == QUERY_CHANNELS)
            append_names(&topics->tables[TOPIC_CHANNEL], name, &answer);
        else if (kind == QUERY_PATTERNS)
            append_names(&topics->tables[TOPIC_PATTERN], name, &answer);
    }
    return answer;
}

static void answer_member(struct resp *resp, const struct post *post)
{
    struct buf answer = execute(&resp->topics, post->text);
    struct mail mail = {.to = node_bit(post->from),
                        .message = {.kind = MESSAGE_PUBSUB_ANSWER,
                                    .pubsub_answer = {.id = post->id, .body = buf_slice(&answer)}}};
    (void)host_call(resp->host, send_in_step, &mail);
    buf_release(&answer);
}

// --- collecting answers

static void add_answer(struct query *query, struct slice answer)
{
    struct cursor in = cursor_of(answer);
    if (query->kind == QUERY_CHANNELS || query->kind == QUERY_PATTERNS)
        buf_append_slice(&query->names, answer);
    else
        for (size_t i = 0; i < query->item_count && cursor_left(&in) > 0; i++)
            query->counts[i] += cursor_varint(&in);
}

static void take_answer(struct broker *broker, const struct post *post)
{
    broker->unresponsive &= ~node_bit(post->from);
    for (struct list *at = broker->in_flight.next; at != &broker->in_flight; at = at->next) {
        struct query *query = LIST_ITEM(at, struct query, link);
        if (query->id != post->id || !node_set_has(query->awaited, post->from))
            continue;
        // Ignore the other nodes' answers for a Redis Cluster client. Such a client expects the
        // counts of one node only, and adds them up itself.
        if (!query->client->finds_nodes)
            add_answer(query, post->text);
        query->awaited &= ~node_bit(post->from);
        if (query->awaited == 0)
            client_resume(query->client);
        return;
    }
}

void broker_run(struct resp *resp)
{
    struct broker *broker = &resp->broker;
    const struct recent *posts = host_posts(resp->host);
    struct post post;
    if (posts == NULL)
        return;
    topics_run(resp);
    if (broker->last_post < posts->forgotten) {
        topics_disconnect_all(&resp->topics);
        broker->last_post = posts->forgotten;
    }
    while (posts_after(posts, broker->last_post, &post) == ERR_OK) {
        broker->last_post++;
        if (post.kind == POST_QUERY)
            answer_member(resp, &post);
        else if (post.kind == POST_ANSWER)
            take_answer(broker, &post);
        else
            (void)topics_publish(&resp->topics, post.channel, post.text);
    }
}

bool broker_has_work(const struct resp *resp)
{
    const struct recent *posts = host_posts(resp->host);
    return posts != NULL && (resp->broker.last_post < posts->last || topics_have_news(resp));
}

// --- a client's query

void query_begin(struct client *client, enum query_kind kind, query_finish *finish)
{
    CHECK(client->query == NULL);
    struct query *query = memory_new(sizeof *query);
    *query = (struct query){.client = client, .kind = kind, .finish = finish};
    list_init(&query->link);
    // Large enough for all messages that one script can publish.
    buf_init(&query->body, RUN_REPLY_BYTES_MAX + 1);
    buf_init(&query->names, NAMES_BYTES_MAX);
    buf_append_u8(&query->body, (uint8_t)kind);
    client->query = query;
}

void query_add_name(struct query *query, struct slice name)
{
    buf_append_counted(&query->body, name);
    query->item_count++;
}

void query_add_message(struct query *query, struct slice channel, struct slice text)
{
    query_add_name(query, channel);
    buf_append_counted(&query->body, text);
}

bool query_has_room(const struct query *query)
{
    return query->item_count < BATCH_COMMANDS_MAX && query->body.length < BATCH_BYTES_MAX;
}

void query_end(struct client *client)
{
    struct query *query = client->query;
    if (query == NULL)
        return;
    if (query->id != 0) {
        client->resp->broker.in_flight_count--;
        client->resp->broker.in_flight_bytes -= query->body.length;
    }
    list_remove(&query->link);
    buf_release(&query->body);
    buf_release(&query->names);
    free(query->counts);
    free(query);
    client->query = NULL;
}

// Executes a PUBLISH or PUBSUB request on this node, and sends it to the other cluster members.
static void send_query(struct resp *resp, struct query *query)
{
    struct broker *broker = &resp->broker;
    broker_run(resp); // subscribers must first get the messages that arrived earlier
    struct buf answer = execute(&resp->topics, buf_slice(&query->body));
    query->counts = memory_zeroed(query->item_count + 1, sizeof *query->counts);
    add_answer(query, buf_slice(&answer));
    buf_release(&answer);

    query->id = ++broker->last_id;
    query->deadline_us = resp_now_us(resp) + TIMEOUT_US;
    list_append(&broker->in_flight, &query->link);
    broker->in_flight_count++;
    broker->in_flight_bytes += query->body.length;

    struct mail mail = {
        .to = other_live_members(resp),
        .message = {.kind = MESSAGE_PUBSUB_QUERY,
                    .pubsub_query = {.id = query->id, .body = buf_slice(&query->body)}}};
    if (mail.to == 0 || (query->client->finds_nodes && query->kind != QUERY_PUBLISH))
        return;
    if (broker->epoch != host_map(resp->host)->epoch)
        broker->unresponsive = 0;
    broker->epoch = host_map(resp->host)->epoch;
    host_follow_posts(resp->host);
    if (host_call(resp->host, send_in_step, &mail))
        query->awaited = mail.to & ~broker->unresponsive;
}

// The client is not woken by a timeout of its own. While it waits for the other nodes' answers, the
// retry timer resumes it periodically, and this function checks the deadline.
void query_continue(struct client *client)
{
    struct resp *resp = client->resp;
    struct broker *broker = &resp->broker;
    struct query *query = client->query;
    if (query->id == 0 && (broker->in_flight_count >= IN_FLIGHT_MAX ||
                           broker->in_flight_bytes >= IN_FLIGHT_BYTES_MAX)) {
        client_delay(client);
        return;
    }
    if (query->id == 0)
        send_query(resp, query);
    query->awaited &= other_live_members(resp);
    if (query->awaited != 0 && resp->run_us < query->deadline_us) {
        client_delay(client);
        return;
    }
    broker->unresponsive |= query->awaited;
    if (query->finish != NULL)
        query->finish(client, query);
    query_end(client);
}
