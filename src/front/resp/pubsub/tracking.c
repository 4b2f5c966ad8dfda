#include "front/resp/pubsub/tracking.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/rule.h"
#include "core/strong/replication/commits.h"
#include "front/resp/pubsub/topics.h"

#include <stdlib.h>

enum {
    KEYS_MAX_DEFAULT = 1000000,
    KEY_BYTES_TOTAL_MAX = 64 << 20,
    // A client with more pending invalidations than this gets a flush message instead.
    INVALIDATED_BYTES_MAX = 1 << 20
};

struct tracked_key {
    struct table_node node; // must be the first member
    struct list of_client;
    struct list by_age;
    struct tracking *tracking;
    bool is_in_review; // it has changed, perhaps by its own client, which uses NOLOOP
    size_t length;
    uint8_t bytes[];
};

void tracker_init(struct tracker *tracker)
{
    list_init(&tracker->clients);
    list_init(&tracker->broadcast_clients);
    list_init(&tracker->keys_by_age);
    table_init(&tracker->keys);
    tracker->keys_max = KEYS_MAX_DEFAULT;
}

void tracker_release(struct tracker *tracker)
{
    CHECK(tracker->keys.count == 0);
    table_release(&tracker->keys);
}

// --- the tracked keys

struct wanted_key {
    struct slice key;
    const struct tracking *tracking; // NULL matches any client
};

static bool is_wanted(const struct table_node *node, const void *context)
{
    const struct tracked_key *entry = (const void *)node;
    const struct wanted_key *wanted = context;
    return (wanted->tracking == NULL || wanted->tracking == entry->tracking) &&
           slice_equal(slice_of(entry->bytes, entry->length), wanted->key);
}

static struct tracked_key *find_key(const struct tracker *tracker, struct slice key,
                                    const struct tracking *tracking)
{
    return (void *)table_find(&tracker->keys, hash64(key, 0), is_wanted,
                              &(struct wanted_key){key, tracking});
}

static void remove_key(struct tracker *tracker, struct tracked_key *entry)
{
    table_remove(&tracker->keys, &entry->node);
    list_remove(&entry->of_client);
    list_remove(&entry->by_age);
    tracker->key_bytes -= sizeof *entry + entry->length;
    tracker->key_count -= find_key(tracker, slice_of(entry->bytes, entry->length), NULL) == NULL;
    free(entry);
}

static void remove_keys_of(struct tracking *tracking)
{
    struct list *link;
    while ((link = list_take_first(&tracking->keys)) != NULL)
        remove_key(tracking->client->resp->tracker, LIST_ITEM(link, struct tracked_key, of_client));
}

static void invalidate(struct tracking *tracking, struct slice key)
{
    buf_append_counted(&tracking->invalidated, key);
    tracking->must_flush |= tracking->invalidated.overflown;
    client_schedule(tracking->client);
}

static void invalidate_entry(struct tracker *tracker, struct tracked_key *entry)
{
    invalidate(entry->tracking, slice_of(entry->bytes, entry->length));
    remove_key(tracker, entry);
}

static void enforce_limits(struct tracker *tracker)
{
    while (tracker->key_bytes > KEY_BYTES_TOTAL_MAX ||
           (tracker->keys_max > 0 && tracker->key_count > (uint64_t)tracker->keys_max))
        invalidate_entry(
            tracker, LIST_ITEM(list_take_first(&tracker->keys_by_age), struct tracked_key, by_age));
}

void tracker_set_keys_max(struct tracker *tracker, int64_t keys_max)
{
    tracker->keys_max = keys_max;
    enforce_limits(tracker);
}

static void add_key(struct tracker *tracker, struct tracking *tracking, struct slice key)
{
    if (find_key(tracker, key, tracking) != NULL)
        return;
    struct tracked_key *entry = memory_zeroed(1, sizeof *entry + key.length);
    entry->tracking = tracking;
    entry->length = key.length;
    if (key.length > 0)
        memcpy(entry->bytes, key.bytes, key.length);
    tracker->key_count += find_key(tracker, key, NULL) == NULL;
    table_add(&tracker->keys, &entry->node, hash64(key, 0));
    list_append(&tracking->keys, &entry->of_client);
    list_append(&tracker->keys_by_age, &entry->by_age);
    tracker->key_bytes += sizeof *entry + key.length;
    enforce_limits(tracker);
}

static void flush_clients(const struct list *clients)
{
    for (struct list *at = clients->next; at != clients; at = at->next) {
        struct tracking *tracking = LIST_ITEM(at, struct tracking, link);
        remove_keys_of(tracking);
        tracking->must_flush = true;
        client_schedule(tracking->client);
    }
}

static void flush_all(const struct tracker *tracker)
{
    if (!RULE(FLUSH_CACHES))
        return;
    flush_clients(&tracker->clients);
    flush_clients(&tracker->broadcast_clients);
}

// --- prefixes

size_t tracking_count_prefixes(struct slice prefixes)
{
    size_t count = 0;
    for (struct cursor in = cursor_of(prefixes); cursor_left(&in) > 0; count++)
        (void)cursor_counted(&in);
    return count;
}

size_t tracker_prefix_count(const struct tracker *tracker)
{
    const struct list *clients = &tracker->broadcast_clients;
    size_t count = 0;
    for (struct list *at = clients->next; at != clients; at = at->next)
        count +=
            tracking_count_prefixes(buf_slice(&LIST_ITEM(at, struct tracking, link)->prefixes));
    return count;
}

// --- the change feed

static bool is_among(const uint32_t *keyspaces, unsigned count, uint32_t keyspace)
{
    for (unsigned i = 0; i < count; i++)
        if (keyspaces[i] == keyspace)
            return true;
    return false;
}

bool tracker_can_broadcast(const struct resp *resp, uint32_t database)
{
    uint32_t keyspace = 0;
    return !database_keyspace(host_map(resp->host), database, &keyspace) ||
           strong_has_all(host_strong(resp->host), keyspace);
}

// Without a lease, the node cannot know whether the cluster has excluded it from replication.
static unsigned find_covered(const struct host *host, uint32_t out[KEYSPACES_MAX])
{
    const struct cluster_map *map = host_map(host);
    unsigned count = 0;
    if (map == NULL || !lease_is_held(&host_agreement(host)->lease))
        return 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (strong_has_all(host_strong(host), map->keyspaces[i].keyspace.id))
            out[count++] = map->keyspaces[i].keyspace.id;
    return count;
}

void tracker_update(struct resp *resp)
{
    struct tracker *tracker = resp->tracker;
    uint32_t covered[KEYSPACES_MAX] = {0};
    unsigned count = find_covered(resp->host, covered);
    for (unsigned i = 0; i < tracker->covered_count; i++)
        if (!is_among(covered, count, tracker->covered[i]))
            flush_all(tracker);
    memcpy(tracker->covered, covered, sizeof covered);
    tracker->covered_count = count;
    const struct list *clients = &tracker->broadcast_clients;
    for (struct list *at = clients->next; at != clients; at = at->next) {
        struct tracking *tracking = LIST_ITEM(at, struct tracking, link);
        if (tracker_can_broadcast(resp, tracking->database))
            continue;
        client_evict(tracking->client, "this node can no longer track all keys for it");
        if (tracking->receiver != NULL)
            client_evict(tracking->receiver, "this node can no longer track all keys for it");
    }
}

static bool has_prefix(const struct tracking *tracking, struct slice key)
{
    for (struct cursor in = cursor_of(buf_slice(&tracking->prefixes)); cursor_left(&in) > 0;)
        if (slice_begins(key, cursor_counted(&in)))
            return true;
    return false;
}

static bool is_broadcast_to(const struct tracking *tracking, const struct commit *commit)
{
    return has_prefix(tracking, commit->key) &&
           access_has_key(&tracking->client->access, commit->keyspace, commit->key);
}

static void schedule_review(struct tracking *tracking, uint64_t after_commit)
{
    if (!tracking->must_review || after_commit < tracking->review_commit)
        tracking->review_commit = after_commit;
    tracking->must_review = true;
    client_schedule(tracking->client);
}

static bool is_unreviewed(const struct table_node *node, const void *wanted)
{
    const struct tracked_key *entry = (const void *)node;
    return !entry->is_in_review && is_wanted(node, wanted);
}

// A commit can arrive before the reply that shows who wrote it, so NOLOOP postpones the decision.
static void handle_commit(struct tracker *tracker, const struct commit *commit)
{
    const struct list *clients = &tracker->broadcast_clients;
    struct tracked_key *entry;
    if (commit->kind == COMMIT_MISSED) { // FLUSHDB is reported in this way too
        flush_all(tracker);
        return;
    }
    const struct wanted_key wanted = {.key = commit->key};
    while ((entry = (void *)table_find(&tracker->keys, hash64(commit->key, 0), is_unreviewed,
                                       &wanted)) != NULL) {
        entry->is_in_review = entry->tracking->options.has_no_loop;
        if (entry->is_in_review)
            schedule_review(entry->tracking, tracker->last_commit - 1);
        else
            invalidate_entry(tracker, entry);
    }
    for (struct list *at = clients->next; at != clients; at = at->next) {
        struct tracking *tracking = LIST_ITEM(at, struct tracking, link);
        if (!is_broadcast_to(tracking, commit))
            continue;
        if (tracking->options.has_no_loop)
            schedule_review(tracking, tracker->last_commit - 1);
        else
            invalidate(tracking, commit->key);
    }
}

static void review_commit(struct tracker *tracker, struct tracking *tracking,
                          const struct commit *commit)
{
    struct tracked_key *entry = find_key(tracker, commit->key, tracking);
    if (entry == NULL && !is_broadcast_to(tracking, commit))
        return;
    bool is_own =
        tracking->options.has_no_loop && own_writes_include(&tracking->own_writes, commit);
    if (!is_own)
        invalidate(tracking, commit->key);
    if (entry != NULL && is_own)
        entry->is_in_review = false;
    else if (entry != NULL)
        remove_key(tracker, entry);
}

static void review(struct resp *resp, struct tracking *tracking)
{
    const struct recent *commits = strong_commits(host_strong(resp->host));
    struct commit commit;
    uint32_t database = 0;
    tracking->must_review = false;
    for (uint64_t after = tracking->review_commit; after < resp->tracker->last_commit; after++) {
        if (commits_after(commits, after, &commit) != ERR_OK) {
            remove_keys_of(tracking);
            tracking->must_flush = true;
            return;
        }
        if (commit.kind != COMMIT_MISSED &&
            database_number(host_map(resp->host), commit.keyspace, &database))
            review_commit(resp->tracker, tracking, &commit);
    }
}

static bool has_clients(const struct tracker *tracker)
{
    return !list_empty(&tracker->clients) || !list_empty(&tracker->broadcast_clients);
}

bool tracker_has_work(const struct resp *resp)
{
    return has_clients(resp->tracker) &&
           resp->tracker->last_commit < strong_commits(host_strong(resp->host))->last;
}

void tracker_run(struct resp *resp)
{
    struct tracker *tracker = resp->tracker;
    struct commit commit;
    uint32_t database = 0;
    enum err error = ERR_OK;
    if (!tracker_has_work(resp))
        return;
    const struct recent *commits = strong_commits(host_strong(resp->host));
    while ((error = commits_after(commits, tracker->last_commit, &commit)) == ERR_OK) {
        tracker->last_commit++;
        if (database_number(host_map(resp->host), commit.keyspace, &database))
            handle_commit(tracker, &commit);
    }
    if (error == ERR_TOO_LARGE)
        flush_all(tracker);
    tracker->last_commit = commits->last;
}

// --- enabling and disabling

static struct tracking *tracking_new(struct client *client, bool is_broadcast)
{
    struct resp *resp = client->resp;
    struct tracker *tracker = resp->tracker;
    struct tracking *tracking = memory_zeroed(1, sizeof *tracking);
    host_follow_strong(resp->host);
    if (!has_clients(tracker))
        tracker->last_commit = strong_commits(host_strong(resp->host))->last;
    tracking->client = client;
    tracking->database = client->database;
    buf_init(&tracking->prefixes, TRACKING_PREFIXES_BYTES_MAX);
    buf_init(&tracking->invalidated, INVALIDATED_BYTES_MAX);
    list_init(&tracking->keys);
    list_append(is_broadcast ? &tracker->broadcast_clients : &tracker->clients, &tracking->link);
    return tracking;
}

void tracking_begin(struct client *client, struct tracking_options options, struct client *receiver)
{
    if (client->tracking == NULL)
        client->tracking = tracking_new(client, options.is_broadcast);
    client->tracking->options = options;
    client->tracking->receiver = receiver;
    receiver->subscriber->receives_redirects |= receiver != client;
}

void tracking_end(struct client *client)
{
    struct tracking *tracking = client->tracking;
    if (tracking == NULL)
        return;
    remove_keys_of(tracking);
    list_remove(&tracking->link);
    buf_release(&tracking->prefixes);
    buf_release(&tracking->invalidated);
    free(tracking->own_writes.ring);
    free(tracking);
    client->tracking = NULL;
}

void tracking_forget_receiver(struct client *client)
{
    const struct list *clients = &client->resp->clients;
    for (struct list *at = clients->next; client->subscriber->receives_redirects && at != clients;
         at = at->next) {
        struct tracking *tracking = LIST_ITEM(at, struct client, link)->tracking;
        if (tracking != NULL && tracking->receiver == client)
            tracking->receiver = NULL;
    }
}

// --- reads

void tracking_begin_command(struct client *client)
{
    struct tracking *tracking = client->tracking;
    if (tracking == NULL || client_queues(client))
        return;
    tracking->is_marked = tracking->marks_next;
    tracking->marks_next = false;
}

static bool tracks_reads(const struct tracking *tracking)
{
    return tracking != NULL &&
           (tracking->is_marked ? !tracking->options.is_opt_out : !tracking->options.is_opt_in);
}

static bool is_covered(const struct client *client)
{
    const struct tracker *tracker = client->resp->tracker;
    return is_among(tracker->covered, tracker->covered_count, client_keyspace_id(client));
}

static void track(struct client *client, struct slice key)
{
    if (!is_covered(client))
        invalidate(client->tracking, key);
    else if (!client->tracking->options.is_broadcast)
        add_key(client->resp->tracker, client->tracking, key);
}

static void add_keys(struct client *client, const struct command *command,
                     struct arguments arguments)
{
    struct key_iterator keys = command_keys(command, arguments);
    struct slice key;
    if ((command->flags & (READS | WRITES)) != READS && (command->flags & SCRIPTED) == 0)
        return;
    while (key_iterator_next(&keys, &key))
        track(client, key);
}

void tracking_add_command(struct client *client, const struct command *command)
{
    if (tracks_reads(client->tracking))
        add_keys(client, command, client->arguments);
}

void tracking_add_transactions(struct client *client, struct cursor in)
{
    struct resp *resp = client->resp;
    struct arguments arguments;
    if (!tracks_reads(client->tracking))
        return;
    client->tracking->requested_commit = resp->tracker->last_commit;
    client->tracking->was_covered = is_covered(client);
    while (program_next_command(&in, &resp->arguments, &arguments))
        add_keys(client, command_resolve(&resp->commands.table, arguments, &resp->discarded),
                 arguments);
}

void tracking_request_reports(const struct client *client, struct program_header *header)
{
    if (client->tracking == NULL)
        return;
    header->reports_reads = tracks_reads(client->tracking);
    header->reports_writes = client->tracking->options.has_no_loop;
}

void tracking_add_result(struct client *client, const struct result *result)
{
    struct tracking *tracking = client->tracking;
    own_writes_add(&tracking->own_writes, result->writes);
    for (struct cursor in = cursor_of(result->read_keys); cursor_left(&in) > 0;)
        track(client, cursor_counted(&in));
    if (result->read_keys.length == 0 || tracking->options.is_broadcast)
        return;
    // The feed has a gap if it did not cover the keyspace when the script was submitted.
    tracking->must_flush |= !tracking->was_covered && is_covered(client);
    schedule_review(tracking, tracking->requested_commit);
}

// --- invalidation messages

static void begin_message(struct writer *out)
{
    writer_push(out, out->version == RESP3 ? 2 : 3);
    if (out->version == RESP2)
        writer_text(out, "message");
    writer_text(out, out->version == RESP3 ? "invalidate" : TRACKING_CHANNEL);
}

// Writes one message with those of the keys that begin with the prefix, if there are any.
static void write_broadcast(struct writer *out, struct cursor keys, struct slice prefix)
{
    size_t mark = 0;
    size_t count = 0;
    while (cursor_left(&keys) > 0) {
        struct slice key = cursor_counted(&keys);
        if (!slice_begins(key, prefix))
            continue;
        if (count++ == 0) {
            begin_message(out);
            mark = writer_mark(out);
        }
        writer_bytes(out, key);
    }
    if (count > 0)
        writer_array_at(out, mark, count);
}

// Like Redis, this sends one message for each key, but one for each prefix in broadcast mode.
static void write_messages(struct writer *out, const struct tracking *tracking)
{
    struct cursor keys = cursor_of(buf_slice(&tracking->invalidated));
    if (tracking->must_flush) {
        begin_message(out);
        writer_null(out);
    } else if (tracking->options.is_broadcast) {
        for (struct cursor in = cursor_of(buf_slice(&tracking->prefixes)); cursor_left(&in) > 0;)
            write_broadcast(out, keys, cursor_counted(&in));
    } else {
        while (cursor_left(&keys) > 0) {
            begin_message(out);
            writer_array(out, 1);
            writer_bytes(out, cursor_counted(&keys));
        }
    }
}

// A RESP2 connection can receive messages only if it is another client's, and has subscribed.
static void send_messages(const struct tracking *tracking)
{
    struct client *to = tracking->receiver != NULL ? tracking->receiver : tracking->client;
    struct writer out;
    if (to->out.version == RESP2 && (to == tracking->client || !client_is_subscriber(to)))
        return;
    writer_init(&out);
    out.version = to->out.version;
    if (tracking->receiver != NULL) {
        write_messages(&out, tracking);
    } else {
        writer_push(&out, 2);
        writer_text(&out, "tracking-redir-broken");
        writer_integer(&out, (int64_t)tracking->options.redirect_id);
    }
    client_push(to, buf_slice(&out.bytes));
    buf_release(&out.bytes);
}

void tracking_send(struct client *client)
{
    struct tracking *tracking = client->tracking;
    if (tracking != NULL && tracking->must_review)
        review(client->resp, tracking);
    if (tracking == NULL || (tracking->invalidated.length == 0 && !tracking->must_flush))
        return;
    send_messages(tracking);
    buf_release(&tracking->invalidated);
    buf_clear(&tracking->invalidated);
    tracking->must_flush = false;
}
