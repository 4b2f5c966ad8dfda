#include "core/txn/message_record.h"
#include "front/resp/pubsub/broker.h"

#include "base/check.h"
#include "base/glob.h"
#include "front/resp/pubsub/announcements.h"
#include "front/resp/pubsub/committed.h"
#include "front/resp/pubsub/keyspace_events.h"
#include "front/resp/pubsub/topics.h"

#include <stdlib.h>

enum {
    TIMEOUT_US = 3 * 1000 * 1000,
    // A node without subscribers awaits a committed message too, because a client that subscribes
    // just before the delivery must be counted. That is not worth a long delay.
    UNSUBSCRIBED_TIMEOUT_US = 50 * 1000,
    // Limits on the pub/sub requests in flight to other nodes. They keep this node's send queues
    // and the other nodes' receive buffers (posts.h) from overflowing.
    IN_FLIGHT_MAX = 512,
    IN_FLIGHT_BYTES_MAX = 8 << 20,
    POSTPONED_BYTES_MAX = 1 << 20, // further queries are answered at once
    // A longer query gains little from sharing, and would have to be copied for it.
    SHARED_BYTES_MAX = 16 << 10,
    TEXT_BYTES_MAX = 256 << 20,
};

static const struct {
    enum topic_kind topics;
    bool answers_with_text;
} kinds[QUERY_KINDS] = {
    [QUERY_PUBLISH] = {TOPIC_CHANNEL, false},
    [QUERY_NUMSUB] = {TOPIC_CHANNEL, false},
    [QUERY_CHANNELS] = {TOPIC_CHANNEL, true},
    [QUERY_PATTERNS] = {TOPIC_PATTERN, true},
    [QUERY_SHARD_PUBLISH] = {TOPIC_SHARD_CHANNEL, false},
    [QUERY_SHARD_NUMSUB] = {TOPIC_SHARD_CHANNEL, false},
    [QUERY_SHARD_CHANNELS] = {TOPIC_SHARD_CHANNEL, true},
    [QUERY_CLIENT_LIST] = {.answers_with_text = true},
    [QUERY_SYNC] = {.answers_with_text = true},
    [QUERY_SURVEY] = {.answers_with_text = true},
};

static node_set other_members(const struct resp *resp)
{
    const struct map_node *self = resp_own_member(resp);
    return self == NULL ? 0 : cluster_map_members(host_map(resp->host)) & ~node_bit(self->id);
}

static node_set live_among(const struct resp *resp, node_set nodes)
{
    return nodes == 0 ? 0 : nodes & cluster_map_live(host_map(resp->host));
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

static uint64_t take_receivers(struct broker *broker, struct slice encoded_id)
{
    struct cursor in = cursor_of(encoded_id);
    struct message_id id = message_id_decode(&in);
    return in.failed ? 0 : deliveries_take(&broker->deliveries, id.stamp);
}

static void execute_item(struct resp *resp, enum query_kind kind, struct cursor *in,
                         struct buf *answer)
{
    const struct topics *topics = resp->topics;
    enum topic_kind topic_kind = kinds[kind].topics;
    struct slice name = cursor_counted(in);
    struct slice text = query_kind_publishes(kind) ? cursor_counted(in) : slice_of(NULL, 0);
    if (in->failed)
        return;
    if (kind == QUERY_DELIVERED)
        buf_append_varint(answer, take_receivers(resp->broker, name));
    else if (query_kind_publishes(kind))
        buf_append_varint(answer, topics_publish(topics, topic_kind, name, text));
    else if (resp->broker->handlers[kind] != NULL)
        resp->broker->handlers[kind](resp, name, answer);
    else if (kinds[kind].answers_with_text)
        append_names(&topics->tables[topic_kind], name, answer);
    else
        buf_append_varint(answer, topics_count_subscribers(topics, topic_kind, name));
}

// Executes a query against this node's own connections. The caller releases the returned buffer.
static struct buf execute(struct resp *resp, struct slice body)
{
    struct cursor in = cursor_of(body);
    uint8_t kind = cursor_u8(&in);
    struct buf answer;
    buf_init(&answer, TEXT_BYTES_MAX);
    while (kind < QUERY_KINDS && cursor_left(&in) > 0)
        execute_item(resp, kind, &in, &answer);
    return answer;
}

static bool has_subscribers(const struct resp *resp)
{
    for (int kind = 0; kind < TOPIC_KINDS; kind++)
        if (resp->topics->tables[kind].count > 0)
            return true;
    return false;
}

static bool awaits_delivery(const struct resp *resp, struct slice body, uint64_t deadline_us)
{
    struct cursor in = cursor_of(body);
    bool is_recent = resp->run_us < deadline_us - TIMEOUT_US + UNSUBSCRIBED_TIMEOUT_US;
    return cursor_u8(&in) == QUERY_DELIVERED && (is_recent || has_subscribers(resp)) &&
           !committed_are_delivered(resp, in);
}

static bool postpone(struct buf *postponed, const struct post *post, uint64_t deadline_us)
{
    if (postponed->length + post->text.length > POSTPONED_BYTES_MAX)
        return false;
    if (postponed->length == 0)
        buf_init(postponed, 2 * (size_t)POSTPONED_BYTES_MAX);
    buf_append_u8(postponed, post->from);
    buf_append_varint(postponed, post->id);
    buf_append_counted(postponed, post->text);
    buf_append_varint(postponed, deadline_us);
    return true;
}

static void answer_member(struct resp *resp, const struct post *post, uint64_t deadline_us)
{
    struct cursor in = cursor_of(post->text);
    if (cursor_u8(&in) == QUERY_ANNOUNCEMENT) {
        announcements_receive(resp, post->from, &in);
        return;
    }
    if (resp->run_us < deadline_us && awaits_delivery(resp, post->text, deadline_us) &&
        postpone(&resp->broker->postponed, post, deadline_us))
        return;
    struct buf answer = execute(resp, post->text);
    (void)resp_send_to_members(
        resp, node_bit(post->from),
        &(struct message){.kind = MESSAGE_PUBSUB_ANSWER,
                          .pubsub_answer = {.id = post->id, .body = buf_slice(&answer)}});
    buf_release(&answer);
}

static void answer_postponed(struct resp *resp)
{
    struct buf all = resp->broker->postponed;
    resp->broker->postponed = (struct buf){0};
    for (struct cursor in = cursor_of(buf_slice(&all)); cursor_left(&in) > 0;) {
        struct post post = {.kind = POST_QUERY, .from = cursor_u8(&in)};
        post.id = cursor_varint(&in);
        post.text = cursor_counted(&in);
        answer_member(resp, &post, cursor_varint(&in));
    }
    buf_release(&all);
}

// --- collecting answers

static void add_answer(struct query *query, struct slice answer)
{
    struct cursor in = cursor_of(answer);
    if (kinds[query->kind].answers_with_text)
        buf_append_slice(&query->text, answer);
    else
        for (size_t i = 0; i < query->item_count && cursor_left(&in) > 0; i++)
            query->counts[i] += cursor_varint(&in);
}

// Returns the part of an answer that begins with the count of a later item.
static struct slice skip_counts(struct slice answer, size_t count)
{
    struct cursor in = cursor_of(answer);
    for (size_t i = 0; i < count; i++)
        (void)cursor_varint(&in);
    return in.failed ? slice_of(NULL, 0) : cursor_bytes(&in, cursor_left(&in));
}

static void confirm_query(struct query *query, node_id from, struct slice answer)
{
    query->unconfirmed &= ~node_bit(from);
    query->awaited &= ~node_bit(from);
    if (query->client == NULL)
        return;
    // Ignore the other nodes' answers for a Redis Cluster client. Such a client expects the
    // counts of one node only, and adds them up itself.
    if (!client_finds_nodes(query->client) || query->kind == QUERY_SYNC)
        add_answer(query, answer);
    if (query->awaited == 0)
        client_resume(query->client);
}

// The queries in flight are in the order of their IDs, and of their items within one ID.
static void take_answer(struct broker *broker, const struct post *post)
{
    struct slice answer = post->text;
    size_t skipped = 0;
    broker->unresponsive &= ~node_bit(post->from);
    for (struct list *at = broker->in_flight.next; at != &broker->in_flight; at = at->next) {
        struct query *query = LIST_ITEM(at, struct query, link);
        if (query->id > post->id)
            return;
        query->responsive |= node_bit(post->from);
        if (query->id != post->id || !node_set_has(query->unconfirmed, post->from))
            continue;
        answer = skip_counts(answer, query->first_item - skipped);
        skipped = query->first_item;
        confirm_query(query, post->from, answer);
    }
}

static void deliver_committed(struct resp *resp)
{
    const struct list *queries = &resp->broker->in_flight;
    committed_deliver(resp, &resp->broker->deliveries);
    answer_postponed(resp);
    for (struct list *at = queries->next; at != queries; at = at->next) {
        const struct query *query = LIST_ITEM(at, struct query, link);
        if (query->kind == QUERY_DELIVERED && query->awaited == 0)
            client_resume(query->client);
    }
}

void broker_run(struct resp *resp)
{
    struct broker *broker = resp->broker;
    const struct recent *posts = host_posts(resp->host);
    struct post post;
    if (posts == NULL)
        return;
    if (!recent_is_followed(posts))
        host_follow_posts(resp->host);
    keyspace_events_run(resp);
    if (committed_has_work(resp))
        deliver_committed(resp);
    if (broker->last_post < posts->forgotten) {
        topics_disconnect_subscribed_before(resp->topics, UINT64_MAX);
        broker->last_post = posts->forgotten;
    }
    while (posts_after(posts, broker->last_post, &post) == ERR_OK) {
        broker->last_post++;
        if (post.kind == POST_QUERY)
            answer_member(resp, &post, resp->run_us + TIMEOUT_US);
        else if (post.kind == POST_ANSWER)
            take_answer(broker, &post);
        else
            (void)topics_publish(resp->topics, TOPIC_CHANNEL, post.channel, post.text);
    }
    host_forget_posts(resp->host);
}

bool broker_has_work(const struct resp *resp)
{
    const struct recent *posts = host_posts(resp->host);
    return posts != NULL && (!recent_is_followed(posts) || resp->broker->last_post < posts->last ||
                             keyspace_events_have_work(resp) || committed_has_work(resp));
}

// --- a client's query

void query_begin(struct client *client, enum query_kind kind, query_finish *finish)
{
    CHECK(client->query == NULL);
    struct query *query = memory_new(sizeof *query);
    *query = (struct query){.client = client, .kind = kind, .finish = finish};
    // A Redis Cluster client asks each node itself.
    query->is_local =
        client_finds_nodes(client) && !query_kind_publishes(kind) && kind != QUERY_DELIVERED;
    list_init(&query->link);
    // Large enough for all messages that one script can publish.
    buf_init(&query->body, RUN_REPLY_BYTES_MAX + 1);
    buf_init(&query->text, TEXT_BYTES_MAX);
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

static void free_query(struct broker *broker, struct query *query)
{
    if (query->id != 0) {
        broker->in_flight_count--;
        broker->in_flight_bytes -= query->body.length;
    }
    list_remove(&query->link);
    buf_release(&query->body);
    buf_release(&query->text);
    free(query->counts);
    free(query);
}

// If a publisher disconnects, its query stays in flight, to find out who has missed the messages.
void query_end(struct client *client)
{
    struct query *query = client->query;
    client->query = NULL;
    if (query != NULL && query_kind_publishes(query->kind) && query->unconfirmed != 0)
        query->client = NULL;
    else if (query != NULL)
        free_query(client->resp->broker, query);
}

// A member that has restarted never answers the queries that were sent to its previous process.
static void follow_map(struct broker *broker, const struct cluster_map *map)
{
    if (broker->epoch == map->epoch)
        return;
    broker->epoch = map->epoch;
    broker->unresponsive = 0;
    node_set restarted = 0;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *member = &map->nodes[i];
        if (broker->incarnations[member->id] != member->incarnation)
            restarted |= node_bit(member->id);
        broker->incarnations[member->id] = member->incarnation;
    }
    for (struct list *at = broker->in_flight.next; at != &broker->in_flight; at = at->next)
        LIST_ITEM(at, struct query, link)->awaited &= ~restarted;
}

static void add_own_answer(struct resp *resp, struct query *query)
{
    struct buf answer = execute(resp, buf_slice(&query->body));
    add_answer(query, buf_slice(&answer));
    buf_release(&answer);
}

// If the node has failed, no member will answer.
static void send_body(struct resp *resp, node_set to, uint64_t id, struct slice body)
{
    const struct list *queries = &resp->broker->in_flight;
    struct message message = {.kind = MESSAGE_PUBSUB_QUERY,
                              .pubsub_query = {.id = id, .body = body}};
    if (resp_send_to_members(resp, to, &message))
        return;
    for (struct list *at = queries->next; at != queries; at = at->next)
        if (LIST_ITEM(at, struct query, link)->id == id)
            LIST_ITEM(at, struct query, link)->awaited = 0;
}

void broker_flush(struct resp *resp)
{
    struct shared_query *shared = &resp->broker->shared;
    if (shared->body.length == 0)
        return;
    send_body(resp, shared->to, shared->id, buf_slice(&shared->body));
    buf_clear(&shared->body);
    shared->item_count = 0;
}

static bool may_share(const struct query *query)
{
    return query_kind_publishes(query->kind) && query->body.length <= SHARED_BYTES_MAX;
}

static bool can_join(const struct shared_query *shared, const struct query *query, node_set to)
{
    return may_share(query) && shared->body.length > 0 && shared->body.bytes[0] == query->kind &&
           shared->to == to && shared->body.length + query->body.length <= SHARED_BYTES_MAX;
}

static void share_query(struct shared_query *shared, struct query *query, node_set to)
{
    if (shared->body.max == 0)
        buf_init(&shared->body, SHARED_BYTES_MAX);
    size_t kind_bytes = shared->body.length > 0 ? 1 : 0; // only the first query needs its kind
    buf_append(&shared->body, query->body.bytes + kind_bytes, query->body.length - kind_bytes);
    query->first_item = shared->item_count;
    shared->item_count += query->item_count;
    shared->id = query->id;
    shared->to = to;
}

// Executes a query on this node, and sends it to the other cluster members.
static void send_query(struct resp *resp, struct query *query)
{
    struct broker *broker = resp->broker;
    broker_run(resp); // subscribers must first get the messages that arrived earlier
    query->counts = memory_zeroed(query->item_count + 1, sizeof *query->counts);
    // This node may not have delivered the messages yet, and it counts its patterns in place.
    if (query->kind != QUERY_DELIVERED && query->kind != QUERY_PATTERNS)
        add_own_answer(resp, query);

    query->unconfirmed = query->is_local ? 0 : other_members(resp);
    node_set to = live_among(resp, query->unconfirmed);
    bool joins = can_join(&broker->shared, query, to);
    if (!joins)
        broker_flush(resp);
    query->id = joins ? broker->shared.id : ++broker->last_id;
    query->deadline_us = resp_now_us(resp) + TIMEOUT_US;
    list_append(&broker->in_flight, &query->link);
    broker->in_flight_count++;
    broker->in_flight_bytes += query->body.length;
    if (to == 0)
        return;
    follow_map(broker, host_map(resp->host));
    query->awaited = to & ~broker->unresponsive;
    if (may_share(query))
        share_query(&broker->shared, query, to);
    else
        send_body(resp, to, query->id, buf_slice(&query->body));
}

// Returns whether the query needs no more answers. If so, records who has not answered.
static bool settle(struct resp *resp, struct query *query)
{
    query->awaited = live_among(resp, query->awaited);
    uint64_t deadline_us = query->deadline_us;
    // A busy member answers when its turn has ended, and so does this node read an answer.
    if (query->awaited != 0 && resp->run_us >= deadline_us)
        deadline_us =
            busy_excuse_us(deadline_us - TIMEOUT_US, host_agreement(resp->host)->busy.any_turn_us,
                           busy_turn_max_us(host_map(resp->host))) +
            TIMEOUT_US;
    if ((query->awaited != 0 ||
         awaits_delivery(resp, buf_slice(&query->body), query->deadline_us)) &&
        resp->run_us < deadline_us && !resp_is_cut_off(resp))
        return false;
    resp->broker->unresponsive |= query->awaited & ~query->responsive;
    if (query_kind_publishes(query->kind))
        announcements_note_missed(resp, query->unconfirmed);
    query->unconfirmed = 0;
    return true;
}

// Fails the client's messages if the node is cut off. A script's messages have no reply that could
// report the failure.
static bool refuse_publishing(struct client *client)
{
    struct query *query = client->query;
    if (!query_kind_publishes(query->kind) || query->finish == NULL ||
        (query->id != 0 && query->awaited == 0) || !resp_is_cut_off(client->resp))
        return false;
    for (size_t i = 0; i < query->item_count; i++)
        client_fail(client, query->id == 0 ? ERR_CUT_OFF : ERR_UNKNOWN);
    query->unconfirmed = 0;
    query_end(client);
    return true;
}

// The other members drop the messages of a restarted process until the cluster map names it.
static bool awaits_admission(const struct resp *resp)
{
    return other_members(resp) != 0 && !agreement_is_named(host_agreement(resp->host)) &&
           !resp_is_cut_off(resp) && host_status(resp->host).witness == NODE_NONE;
}

// The client is not woken by a timeout of its own. While it waits for the other nodes' answers, the
// retry timer resumes it periodically, and this function checks the deadline.
void query_continue(struct client *client)
{
    struct resp *resp = client->resp;
    struct broker *broker = resp->broker;
    struct query *query = client->query;
    if (refuse_publishing(client))
        return;
    if (query->id == 0 && broker->in_flight_count < IN_FLIGHT_MAX &&
        broker->in_flight_bytes < IN_FLIGHT_BYTES_MAX && !awaits_admission(resp))
        send_query(resp, query);
    if (query->id == 0 || !settle(resp, query)) {
        client_delay(client);
        return;
    }
    if (query->kind == QUERY_DELIVERED)
        add_own_answer(resp, query);
    if (query->finish != NULL)
        query->finish(client, query);
    query_end(client);
}

void broker_update(struct resp *resp)
{
    struct broker *broker = resp->broker;
    struct list *next;
    answer_postponed(resp);
    deliveries_expire(&broker->deliveries, resp->run_us);
    if (host_map(resp->host) != NULL)
        follow_map(broker, host_map(resp->host));
    for (struct list *at = broker->in_flight.next; at != &broker->in_flight; at = next) {
        struct query *query = LIST_ITEM(at, struct query, link);
        next = at->next;
        if (query->client == NULL && settle(resp, query))
            free_query(broker, query);
    }
}

void broker_release(struct broker *broker)
{
    struct list *link;
    buf_release(&broker->postponed);
    buf_release(&broker->shared.body);
    deliveries_release(&broker->deliveries);
    while ((link = list_take_first(&broker->in_flight)) != NULL)
        free_query(broker, LIST_ITEM(link, struct query, link));
}
