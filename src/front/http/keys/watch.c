// Streams the changes of a strong keyspace as Server-Sent Events (WHATWG HTML, section 9.2):
//
//     event: put       data: {"key": "a", "version": "5-1", "replaced": "4-1"}
//     event: delete    data: the same fields
//     event: expired   data: the same fields
//     event: reset     data: {}; changes may have been missed, so all keys follow as puts
//     event: current   data: {}; the listing is complete
//
// The versions of each key arrive in order. event_id.h describes the event ids. Events between
// `reset` and `current` have no id, so a client that reconnects during a listing gets a new
// listing.
//
// The listing is sent in pages, ordered by slot and key, while writes continue. A change to a key
// that was already listed is sent as an event. A change to a key that has not been listed yet needs
// no event, because a later page includes it.
//
// With the strategy `full`, the changes come from this node's own change feed. Under consistent
// hashing, the watch polls the feeds of all primaries (watch_sources.h). In both cases, the watch
// reads to the end of the feeds after each page and drops the changes that the page already showed.
//
// A node that may miss a commit closes its watches and rejects new ones with 503, so that silence
// always means "no changes".
#include "base/check.h"
#include "core/strong/listing/feed_page.h"
#include "front/http/keys/watch_sources.h"
#include "front/http/server/event_id.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/stream.h"
#include "front/http/server/target.h"

#include <stdlib.h>

enum {
    PAGE_KEYS = 200,
    // After this many commits that do not concern the client, send it a new event ID anyway.
    // Otherwise its last ID would become too old for the change feed, and it could not resume after
    // reconnecting.
    SKIPPED_MAX = 1024
};

struct watch {
    uint32_t keyspace;
    size_t prefix_bytes;
    uint8_t prefix[KEY_BYTES_MAX];
    uint64_t skipped; // commits that were examined since the client was last sent an event ID

    struct event_run run;
    uint64_t position; // the number of the last local commit that was examined

    // Changes are polled from the primaries in `sources` instead of read from this node's change
    // feed.
    bool polls;
    struct watch_sources sources;
    unsigned next_source;
    // The primaries are being polled only for their current change feed positions, before the key
    // listing starts.
    bool is_starting;

    bool must_reset;         // a new listing of all watched keys must start
    bool is_listing;         // a listing of the watched keys is in progress
    struct store_key cursor; // the listing continues after this store key
    bool is_last_page;
    // `page` holds a page of the key listing; it is kept until the watch has caught up with the
    // changes.
    bool has_page;
    struct buf page;      // the encoded entries of the current page of the key listing
    struct cursor unsent; // the entries of `page` that have not been sent yet
};

static const struct recent *commits_of(const struct exchange *exchange)
{
    const struct strong *strong = host_strong(exchange->front->host);
    return strong != NULL ? strong_commits(strong) : NULL;
}

// --- events

static void append_version(struct buf *out, const char *name, struct stamp stamp)
{
    char text[STAMP_TEXT_BYTES];
    stamp_format(stamp, text);
    buf_append_format(out, ",\"%s\":\"%s\"", name, text);
}

static void append_change(struct buf *out, const struct commit *commit)
{
    static const char *const names[] = {
        [COMMIT_PUT] = "put", [COMMIT_DELETE] = "delete", [COMMIT_EXPIRED] = "expired"};
    buf_append_format(out, "event: %s\ndata: {", names[commit->kind]);
    json_append_bytes(out, "key", commit->key);
    append_version(out, "version", commit->stamp);
    if (!stamp_is_zero(commit->former))
        append_version(out, "replaced", commit->former);
    json_append_raw(out, "}\n\n");
}

static void append_id(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    watch->skipped = 0;
    if (watch->polls)
        watch_sources_append_id(stream_out(exchange), &watch->sources);
    else
        event_id_append(stream_out(exchange), &watch->run, watch->position);
}

// Sends an event with only an id. An SSE client does not dispatch it, but resumes from that id
// after reconnecting.
static void send_watch_id(struct exchange *exchange)
{
    append_id(exchange);
    buf_append_u8(stream_out(exchange), '\n');
}

static struct slice prefix_of(const struct watch *watch)
{
    return slice_of(watch->prefix, watch->prefix_bytes);
}

// Returns whether the key listing has already passed `key`. It compares keys in their stored form,
// because a long key is stored, and therefore listed, under a shortened name.
static bool is_before_cursor(const struct watch *watch, struct slice key)
{
    struct store_key name;
    store_key_of_key(&name, watch->keyspace, key);
    return watch->is_last_page ||
           slice_compare(store_key_slice(&name), store_key_slice(&watch->cursor)) <= 0;
}

// Returns whether the commit needs no event, because this page of the key listing already has its
// key at the same or a newer version.
static bool is_listed(struct slice page, const struct commit *commit)
{
    struct cursor in = cursor_of(page);
    struct list_entry entry;
    while (list_entry_next(&in, &entry))
        if (slice_equal(entry.key, commit->key))
            return stamp_compare(entry.stamp, commit->stamp) >= 0;
    return false;
}

// Appends the event for a commit of the watched keyspace, unless the client does not need it.
static void send_commit(struct exchange *exchange, const struct commit *commit)
{
    const struct watch *watch = exchange->work;
    if (!slice_begins(commit->key, prefix_of(watch)))
        return;
    if (!watch->is_listing)
        append_id(exchange);
    else if (!is_before_cursor(watch, commit->key) || is_listed(buf_slice(&watch->page), commit))
        return;
    append_change(stream_out(exchange), commit);
}

// --- listing all watched keys after a `reset` event

static void drop_page(struct watch *watch)
{
    watch->has_page = false;
    watch->unsent = cursor_of(slice_of(NULL, 0));
    buf_release(&watch->page);
}

static void start_listing(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    watch->must_reset = false;
    watch->is_listing = true;
    watch->is_last_page = false;
    watch->position = commits_of(exchange)->last;
    store_key_make(&watch->cursor, watch->keyspace, 0, slice_of(NULL, 0));
    drop_page(watch);
    buf_append_slice(stream_out(exchange), slice_of_text("event: reset\ndata: {}\n\n"));
}

// Sends the current page of the key listing as events. It sends only part of the page per call,
// because the events for long keys can exceed the stream's buffer.
static void send_page(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    struct buf *out = stream_out(exchange);
    struct list_entry entry;
    while (out->length < STREAM_BYTES) {
        if (!list_entry_next(&watch->unsent, &entry)) {
            watch->unsent = cursor_of(slice_of(NULL, 0));
            return;
        }
        append_change(out, &(struct commit){.key = entry.key, .stamp = entry.stamp});
    }
}

static void respond_watch_page(struct exchange *exchange, const struct reply *reply)
{
    struct watch *watch = exchange->work;
    if (reply->error != ERR_OK || reply->cursor.key.length > LONG_NAME_BYTES) {
        stream_end(exchange); // the client gets a new key listing when it reconnects
        return;
    }
    buf_init(&watch->page, reply->entries.length + 1);
    buf_append_slice(&watch->page, reply->entries);
    watch->unsent = cursor_of(buf_slice(&watch->page));
    watch->has_page = true;
    watch->is_last_page = reply->cursor.slot >= SLOTS;
    if (!watch->is_last_page)
        store_key_make(&watch->cursor, watch->keyspace, reply->cursor.slot, reply->cursor.key);
}

static void ask_page(struct exchange *exchange)
{
    const struct watch *watch = exchange->work;
    struct slice cursor = store_key_slice(&watch->cursor);
    struct request request = {
        .kind = REQUEST_LIST,
        .keyspace = watch->keyspace,
        .list.prefix = prefix_of(watch),
        .list.cursor = {.slot = store_key_slot(cursor), .key = store_key_name(cursor)},
        .list.limit = PAGE_KEYS};
    exchange_ask(exchange, &request, respond_watch_page);
}

// Called when the watch has processed all changes committed so far. If the key listing is complete,
// sends the "current" event.
static void on_caught_up(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    drop_page(watch);
    if (watch->is_listing && watch->is_last_page) {
        watch->is_listing = false;
        append_id(exchange);
        buf_append_slice(stream_out(exchange), slice_of_text("event: current\ndata: {}\n\n"));
    } else if (!watch->is_listing && watch->skipped >= SKIPPED_MAX) {
        send_watch_id(exchange);
    }
}

// --- reading the change feeds

static void read_local_feed(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    struct commit commit;
    while (stream_out(exchange)->length < STREAM_BYTES) {
        enum err error = commits_after(commits_of(exchange), watch->position, &commit);
        if (error == ERR_NOT_FOUND) {
            on_caught_up(exchange);
            return;
        }
        if (error != ERR_OK ||
            (commit.keyspace == watch->keyspace && commit.kind == COMMIT_MISSED)) {
            watch->must_reset = true;
            return;
        }
        watch->position++;
        watch->skipped++;
        if (commit.keyspace == watch->keyspace)
            send_commit(exchange, &commit);
    }
}

static void poll_source(struct exchange *exchange, exchange_respond *respond)
{
    const struct watch *watch = exchange->work;
    const struct watch_source *source = &watch->sources.all[watch->next_source];
    struct buf query;
    buf_init(&query, sizeof source->position + sizeof watch->prefix);
    feed_query_encode(&query, source->position, prefix_of(watch));
    struct request request = {.kind = REQUEST_FEED,
                              .keyspace = watch->keyspace,
                              .slot = source->slot,
                              .value = buf_slice(&query)};
    exchange_ask(exchange, &request, respond);
    buf_release(&query);
}

static void end_round(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    watch->next_source = 0;
    if (watch->is_starting) {
        watch->is_starting = false;
        start_listing(exchange);
        return;
    }
    on_caught_up(exchange);
    if (!watch->is_listing)
        stream_pause(exchange);
}

static void respond_poll(struct exchange *exchange, const struct reply *reply)
{
    struct watch *watch = exchange->work;
    struct watch_source *source = &watch->sources.all[watch->next_source];
    struct feed_page page;
    struct commit commit;
    if (reply->error != ERR_OK || !feed_page_decode(reply->value, &page)) {
        stream_end(exchange);
        return;
    }
    if (page.layout != watch->sources.layout || page.state == FEED_HAS_GAP) {
        watch->must_reset = true;
        // Wait, so that a new cluster map can reach all nodes before the watch restarts.
        stream_pause(exchange);
        return;
    }
    for (uint64_t position; feed_page_next(&page, &commit, &position);) {
        source->position = position;
        send_commit(exchange, &commit);
    }
    watch->skipped += watch->is_starting ? 0 : page.position - source->position;
    source->position = page.position;
    if (page.state == FEED_CURRENT && ++watch->next_source == watch->sources.count)
        end_round(exchange);
}

static void find_sources(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    const struct cluster_map *map = host_map(exchange->front->host);
    watch_sources_find(&watch->sources, map, cluster_map_keyspace(map, watch->keyspace));
    watch->next_source = 0;
}

// --- the stream

// Returns whether commits to the keyspace can happen without this watch seeing them.
static bool is_interrupted(const struct exchange *exchange, const struct watch *watch)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, watch->keyspace);
    struct node_status status = host_status(exchange->front->host);
    if (keyspace == NULL || watch->polls == (keyspace->keyspace.strategy == STRATEGY_FULL) ||
        status.cut_off_us > 0)
        return true;
    node_set complete = cluster_map_live(map);
    for (unsigned i = 0; !watch->polls && i < keyspace->set_count; i++)
        complete &= keyspace->sets[i].in_sync;
    return status.self == NODE_NONE || !node_set_has(complete, status.self);
}

// Returns whether the stream has events to send or must be closed. The server calls this for an
// idle stream on every change of the cluster's state (cluster_publisher.h), and after every
// heartbeat.
static bool is_ready(const struct exchange *exchange)
{
    const struct watch *watch = exchange->work;
    return watch->polls || watch->must_reset || watch->is_listing ||
           watch->position < commits_of(exchange)->last || is_interrupted(exchange, watch);
}

static void reset(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    if (!watch->polls) {
        start_listing(exchange);
        return;
    }
    // First collect each primary's current position in its change feed, and only then list the
    // keys. Every write is then either in the listing or in a feed after that position.
    watch->must_reset = false;
    watch->is_starting = true;
    find_sources(exchange);
}

static void fill(struct exchange *exchange)
{
    const struct watch *watch = exchange->work;
    if (is_interrupted(exchange, watch))
        stream_end(exchange);
    else if (watch->must_reset)
        reset(exchange);
    else if (!watch->is_starting && cursor_left(&watch->unsent) > 0)
        send_page(exchange);
    else if (!watch->is_starting && watch->is_listing && !watch->has_page)
        ask_page(exchange);
    else if (watch->polls)
        poll_source(exchange, respond_poll);
    else
        read_local_feed(exchange);
}

static void begin_stream(struct exchange *exchange)
{
    static const struct stream_source source = {
        .content_type = "text/event-stream", .beat = ":\n\n", .is_ready = is_ready, .fill = fill};
    struct watch *watch = exchange->work;
    watch->next_source = 0;
    if (!stream_begin(exchange, &source))
        return;
    if (watch->must_reset)
        buf_append_u8(stream_out(exchange), '\n');
    else
        send_watch_id(exchange);
}

// Receives one primary's current position in its change feed. The HTTP response starts only when
// all positions are known, so a client that has received the status line sees every later write.
static void respond_position(struct exchange *exchange, const struct reply *reply)
{
    struct watch *watch = exchange->work;
    struct feed_page page;
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    if (feed_page_decode(reply->value, &page) && page.layout == watch->sources.layout)
        watch->sources.all[watch->next_source].position = page.position;
    else
        watch->must_reset = true;
    if (++watch->next_source < watch->sources.count)
        poll_source(exchange, respond_position);
    else
        begin_stream(exchange);
}

// --- the request

// Commits are read directly from the change feed, so the usual permission check on requests does
// not apply to them.
static bool take_watch_prefix(struct exchange *exchange, struct watch *watch)
{
    if (!target_prefix(exchange, watch->keyspace))
        return false;
    watch->prefix_bytes = exchange->key.length;
    memcpy(watch->prefix, exchange->key.bytes, exchange->key.length);
    return true;
}

static bool take_keyspace(struct exchange *exchange, const struct keyspace *keyspace,
                          struct watch *watch)
{
    watch->keyspace = keyspace->id;
    struct node_status status = host_status(exchange->front->host);
    watch->polls = keyspace->strategy != STRATEGY_FULL;
    if (status.roams)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_ROAMING});
    else if (status.cut_off_us > 0)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_CUT_OFF});
    else if (is_interrupted(exchange, watch))
        exchange_fail(
            exchange, 503, "unavailable",
            "cannot watch \"%s\" here: this node is excluded, in a failure drill or still "
            "catching up; use another node, or retry later",
            exchange->keyspace_path);
    return !exchange_is_answered(exchange);
}

static void free_watch(void *work)
{
    drop_page(work);
    free(work);
}

void handle_watch(struct exchange *exchange)
{
    struct host *host = exchange->front->host;
    struct slice from = exchange_header(exchange, "Last-Event-ID");
    struct named named;
    if (from.length == 0)
        from = exchange_argument(exchange, "from");
    if (!target_named(exchange, exchange->rest, &named))
        return;
    if (named.strong == NULL) {
        begin_optimistic_watch(exchange, from);
        return;
    }
    struct watch *watch = memory_zeroed(1, sizeof *watch);
    exchange->work = watch;
    exchange->end_work = free_watch;
    host_follow_strong(host);
    if (!take_keyspace(exchange, &named.strong->keyspace, watch) ||
        !take_watch_prefix(exchange, watch))
        return;
    if (!watch->polls) {
        watch->run = event_run_of(host);
        watch->must_reset =
            !event_id_read(from, &watch->run, commits_of(exchange)->last, &watch->position);
        begin_stream(exchange);
        return;
    }
    find_sources(exchange);
    if (watch_sources_resume(&watch->sources, from)) {
        begin_stream(exchange);
        return;
    }
    watch->must_reset = from.length > 0;
    poll_source(exchange, respond_position);
}
