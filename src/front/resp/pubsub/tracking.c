#include "front/resp/pubsub/tracking.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/replication/commits.h"
#include "front/resp/connection/client_push.h"
#include "front/resp/pubsub/topics.h"

#include <stdlib.h>

enum {
    KEYS_MAX_DEFAULT = 1000000,
    REMOTE_IDLE_US = 10 * 1000 * 1000, // unneeded remote feeds are closed after this long
    // A client with more pending invalidations than this is disconnected.
    INVALIDATED_BYTES_MAX = 8 << 20
};

static void on_remote_page(struct resp *resp, uint32_t keyspace, struct feed_page *page,
                           bool is_first);
static void on_remote_gap(struct resp *resp, uint32_t keyspace);

void tracker_init(struct tracker *tracker, size_t bytes_max)
{
    tracker->remote_feeds =
        (struct remote_feeds){.on_page = on_remote_page, .on_gap = on_remote_gap};
    list_init(&tracker->remote_feeds.all);
    list_init(&tracker->clients);
    list_init(&tracker->broadcast_clients);
    tracked_keys_init(&tracker->index);
    tracker->keys_max = KEYS_MAX_DEFAULT;
    tracker->bytes_max = bytes_max;
}

void tracker_release(struct tracker *tracker)
{
    tracked_keys_release(&tracker->index);
    free(tracker->coverage.keyspaces);
    remote_feeds_close(&tracker->remote_feeds);
}

// --- the tracked keys

static void remove_key(struct tracker *tracker, struct tracked_read *entry)
{
    tracker->remote_count -= entry->is_remote;
    tracked_keys_remove(&tracker->index, entry);
}

static void remove_keys_of(struct tracking *tracking)
{
    struct list *link;
    while ((link = list_take_first(&tracking->keys)) != NULL)
        remove_key(tracking->client->resp->tracker,
                   LIST_ITEM(link, struct tracked_read, of_client));
}

static void invalidate(struct tracking *tracking, struct slice key)
{
    buf_append_counted(&tracking->invalidated, key);
    tracking->must_disconnect |= tracking->invalidated.overflown;
    client_schedule(tracking->client);
}

static void invalidate_entry(struct tracker *tracker, struct tracked_read *entry)
{
    invalidate(entry->tracking, tracked_read_key(entry));
    remove_key(tracker, entry);
}

static void enforce_limits(struct tracker *tracker)
{
    while (tracker->index.bytes > tracker->bytes_max ||
           (tracker->keys_max > 0 && tracker->index.keys.count > (uint64_t)tracker->keys_max))
        invalidate_entry(tracker, LIST_ITEM(list_take_first(&tracker->index.by_age),
                                            struct tracked_read, by_age));
}

void tracker_set_keys_max(struct tracker *tracker, int64_t keys_max)
{
    tracker->keys_max = keys_max;
    enforce_limits(tracker);
}

static void add_key(struct tracker *tracker, struct tracking *tracking, struct slice key,
                    bool is_remote)
{
    struct tracked_read *entry = tracked_keys_add(&tracker->index, key, tracking, &tracking->keys);
    tracker->remote_count += is_remote && !entry->is_remote;
    entry->is_remote |= is_remote;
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

// Handles changes that the feed may lack. `slots` is NULL if they can be in any slot.
static void report_gap(struct tracking *tracking, const struct slot_set *slots)
{
    if (!RULE(FLUSH_CACHES))
        return;
    tracking->must_disconnect |= tracking->options.is_broadcast;
    client_schedule(tracking->client);
    for (struct list *at = tracking->keys.next, *next; at != &tracking->keys; at = next) {
        struct tracked_read *entry = LIST_ITEM(at, struct tracked_read, of_client);
        next = at->next;
        if (slots == NULL || slot_set_has(slots, slot_of_key(tracked_read_key(entry))))
            invalidate_entry(tracking->client->resp->tracker, entry);
    }
}

static void report_gap_to_all(const struct tracker *tracker, const struct slot_set *slots)
{
    const struct list *lists[] = {&tracker->clients, &tracker->broadcast_clients};
    for (size_t i = 0; i < 2; i++)
        for (struct list *at = lists[i]->next; at != lists[i]; at = at->next)
            report_gap(LIST_ITEM(at, struct tracking, link), slots);
}

// --- prefixes

size_t tracking_count_prefixes(struct slice prefixes)
{
    size_t count = 0;
    for (struct cursor in = cursor_of(prefixes); cursor_left(&in) > 0; count++)
        (void)cursor_counted(&in);
    return count;
}

void tracking_add_prefixes(struct client *client, struct slice prefixes)
{
    buf_append_slice(&client->tracking->prefixes, prefixes);
    client->resp->tracker->prefix_count += tracking_count_prefixes(prefixes);
}

// --- the feeds of other primaries

// The primary sends a write's reply before a page with its commit, so NOLOOP needs no review.
static bool is_outdated_by(const struct tracked_read *entry, const struct commit *commit)
{
    return entry->is_remote && !(entry->tracking->options.has_no_loop &&
                                 own_writes_include(&entry->tracking->own_writes, commit));
}

static void on_remote_commit(struct resp *resp, const struct commit *commit)
{
    struct tracked_read *next = tracked_keys_first(&resp->tracker->index, commit->key);
    for (struct tracked_read *entry; (entry = next) != NULL;) {
        next = tracked_read_next(entry);
        if (is_outdated_by(entry, commit))
            invalidate_entry(resp->tracker, entry);
    }
}

static void on_remote_page(struct resp *resp, uint32_t keyspace, struct feed_page *page,
                           bool is_first)
{
    struct commit commit;
    uint64_t position;
    (void)is_first;
    while (feed_page_next(page, &commit, &position)) {
        commit.keyspace = keyspace;
        on_remote_commit(resp, &commit);
    }
}

static void on_remote_gap(struct resp *resp, uint32_t keyspace)
{
    struct tracker *tracker = resp->tracker;
    (void)keyspace;
    for (struct list *at = tracker->index.by_age.next, *next; tracker->remote_count > 0;
         at = next) {
        struct tracked_read *entry = LIST_ITEM(at, struct tracked_read, by_age);
        next = at->next;
        if (entry->is_remote)
            invalidate_entry(tracker, entry);
    }
}

static void update_remote_feeds(struct tracker *tracker, uint64_t now_us)
{
    if (tracker->remote_count > 0)
        tracker->remote_us = now_us;
    else if (now_us > tracker->remote_us + REMOTE_IDLE_US)
        remote_feeds_close(&tracker->remote_feeds);
    remote_feeds_poll(&tracker->remote_feeds);
}

// --- the change feed

static bool has_clients(const struct tracker *tracker)
{
    return tracker->client_count > 0;
}

bool tracker_can_broadcast(const struct resp *resp, uint32_t database)
{
    uint32_t keyspace = 0;
    return !database_keyspace(host_map(resp->host), database, &keyspace) ||
           strong_has_all(host_strong(resp->host), keyspace);
}

static void update_coverage(struct resp *resp)
{
    struct slot_set lost;
    if (feed_coverage_update(&resp->tracker->coverage, resp, &lost))
        report_gap_to_all(resp->tracker, &lost);
}

void tracker_update(struct resp *resp)
{
    const struct list *clients = &resp->tracker->broadcast_clients;
    update_remote_feeds(resp->tracker, resp->run_us);
    if (has_clients(resp->tracker))
        update_coverage(resp);
    for (struct list *at = clients->next; at != clients; at = at->next) {
        struct tracking *tracking = LIST_ITEM(at, struct tracking, link);
        if (!tracker_can_broadcast(resp, tracking->database))
            report_gap(tracking, NULL);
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

// A commit can arrive before the reply that shows who wrote it, so NOLOOP postpones the decision.
static void handle_commit(struct tracker *tracker, const struct commit *commit)
{
    const struct list *clients = &tracker->broadcast_clients;
    if (commit_is_flush(commit)) {
        flush_clients(&tracker->clients);
        flush_clients(clients);
    }
    if (commit->kind == COMMIT_MISSED) // the slots that the node catches up on are not covered
        return;
    struct tracked_read *next = tracked_keys_first(&tracker->index, commit->key);
    for (struct tracked_read *entry; (entry = next) != NULL;) {
        next = tracked_read_next(entry);
        if (entry->is_in_review)
            continue;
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
    struct tracked_read *entry = tracked_keys_find(&tracker->index, commit->key, tracking);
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
            report_gap(tracking, NULL);
            return;
        }
        if (commit.kind != COMMIT_MISSED &&
            database_number(host_map(resp->host), commit.keyspace, &database))
            review_commit(resp->tracker, tracking, &commit);
    }
}

bool tracker_has_work(const struct resp *resp)
{
    return has_clients(resp->tracker) &&
           (resp->tracker->remote_feeds.is_due ||
            resp->tracker->last_commit < strong_commits(host_strong(resp->host))->last);
}

void tracker_run(struct resp *resp)
{
    struct tracker *tracker = resp->tracker;
    struct commit commit;
    uint32_t database = 0;
    enum err error = ERR_OK;
    if (!tracker_has_work(resp))
        return;
    if (tracker->remote_feeds.is_due)
        remote_feeds_poll(&tracker->remote_feeds);
    const struct recent *commits = strong_commits(host_strong(resp->host));
    while ((error = commits_after(commits, tracker->last_commit, &commit)) == ERR_OK) {
        tracker->last_commit++;
        if (database_number(host_map(resp->host), commit.keyspace, &database))
            handle_commit(tracker, &commit);
    }
    if (error == ERR_TOO_LARGE)
        report_gap_to_all(tracker, NULL);
    tracker->last_commit = commits->last;
}

// --- enabling and disabling

static struct tracking *tracking_new(struct client *client, bool is_broadcast)
{
    struct resp *resp = client->resp;
    struct tracker *tracker = resp->tracker;
    struct tracking *tracking = memory_zeroed(1, sizeof *tracking);
    host_follow_strong(resp->host);
    update_coverage(resp);
    if (!has_clients(tracker))
        tracker->last_commit = strong_commits(host_strong(resp->host))->last;
    tracking->client = client;
    tracking->database = client->database;
    buf_init(&tracking->prefixes, TRACKING_PREFIXES_BYTES_MAX);
    buf_init(&tracking->invalidated, INVALIDATED_BYTES_MAX);
    list_init(&tracking->keys);
    list_init(&tracking->of_receiver);
    tracker->client_count++;
    list_append(is_broadcast ? &tracker->broadcast_clients : &tracker->clients, &tracking->link);
    return tracking;
}

void tracking_begin(struct client *client, struct tracking_options options, struct client *receiver)
{
    if (client->tracking == NULL)
        client->tracking = tracking_new(client, options.is_broadcast);
    client->tracking->options = options;
    client->tracking->receiver = receiver;
    list_remove(&client->tracking->of_receiver);
    list_append(&receiver->subscriber->redirections, &client->tracking->of_receiver);
}

void tracking_end(struct client *client)
{
    struct tracking *tracking = client->tracking;
    if (tracking == NULL)
        return;
    remove_keys_of(tracking);
    list_remove(&tracking->link);
    list_remove(&tracking->of_receiver);
    client->resp->tracker->client_count--;
    client->resp->tracker->prefix_count -= tracking_count_prefixes(buf_slice(&tracking->prefixes));
    buf_release(&tracking->prefixes);
    buf_release(&tracking->invalidated);
    free(tracking->own_writes.ring);
    free(tracking);
    client->tracking = NULL;
}

void tracking_forget_receiver(struct client *client)
{
    for (struct list *link; (link = list_take_first(&client->subscriber->redirections)) != NULL;)
        LIST_ITEM(link, struct tracking, of_receiver)->receiver = NULL;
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

static bool is_covered(const struct client *client, struct slice key)
{
    return feed_coverage_includes(&client->resp->tracker->coverage, client_keyspace_id(client),
                                  slot_of_key(key));
}

static bool follow_remotely(const struct client *client, struct slice key)
{
    struct tracker *tracker = client->resp->tracker;
    tracker->remote_us = client->resp->run_us;
    return !client->tracking->options.is_broadcast && tracker->coverage.epoch != 0 &&
           remote_feeds_cover(&tracker->remote_feeds, client->resp, client_keyspace_id(client),
                              slot_of_key(key));
}

static void track(struct client *client, struct slice key)
{
    bool is_remote = !is_covered(client, key);
    if (is_remote && !follow_remotely(client, key))
        invalidate(client->tracking, key);
    else if (!client->tracking->options.is_broadcast)
        add_key(client->resp->tracker, client->tracking, key, is_remote);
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
    client->tracking->requested_coverage = resp->tracker->coverage.updates;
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
    // The feed may have a gap if its coverage has changed since the script was submitted.
    bool may_have_gap = tracking->requested_coverage != client->resp->tracker->coverage.updates;
    for (struct cursor in = cursor_of(result->read_keys); cursor_left(&in) > 0;) {
        struct slice key = cursor_counted(&in);
        if (may_have_gap || !is_covered(client, key))
            invalidate(tracking, key);
        else
            track(client, key);
    }
    if (result->read_keys.length > 0 && !tracking->options.is_broadcast)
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

static void tracking_disconnect(struct client *client)
{
    if (client == NULL || client_is_dismissed(client))
        return;
    incidents_note_disconnection(client, "this node can no longer track all keys for it");
    client_dismiss(client);
}

void tracking_send(struct client *client)
{
    struct tracking *tracking = client->tracking;
    if (tracking != NULL && tracking->must_review)
        review(client->resp, tracking);
    if (tracking != NULL && tracking->must_disconnect) {
        tracking_disconnect(client);
        tracking_disconnect(tracking->receiver);
        return;
    }
    if (tracking == NULL || (tracking->invalidated.length == 0 && !tracking->must_flush))
        return;
    send_messages(tracking);
    buf_release(&tracking->invalidated);
    buf_clear(&tracking->invalidated);
    tracking->must_flush = false;
}
