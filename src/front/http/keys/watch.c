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
// Only an in-sync replica sees every commit. A node that is out of sync, or that cannot reach a
// quorum, closes its watches and rejects new ones with 503, so that silence always means "no
// changes".
#include "base/check.h"
#include "base/percent.h"
#include "front/http/server/event_id.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/stream.h"
#include "front/http/server/target.h"

#include <stdlib.h>

enum { PAGE_KEYS = 200, WINDOW_BYTES_MAX = 1 << 20 };

struct watch {
    struct event_run run;
    uint32_t keyspace;
    uint64_t position; // the number of the last commit that was examined
    bool must_reset;   // a new listing of all watched keys must start
    bool is_listing;   // a listing of the watched keys is in progress
    uint16_t slot;     // the listing continues in this slot, after `key`
    size_t key_bytes;
    uint8_t key[KEY_BYTES_MAX];
    size_t prefix_bytes;
    uint8_t prefix[KEY_BYTES_MAX];
};

static const struct recent *commits_of(const struct exchange *exchange)
{
    const struct strong *strong = host_strong(exchange->front->host);
    return strong != NULL ? &strong->commits : NULL;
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

static bool is_before_cursor(const struct watch *watch, struct slice key)
{
    uint16_t slot = slot_of_key(key);
    struct slice last = slice_of(watch->key, watch->key_bytes);
    return slot < watch->slot ||
           (slot == watch->slot && last.length > 0 && slice_compare(key, last) <= 0);
}

static bool is_wanted(const struct watch *watch, const struct commit *commit)
{
    return commit->keyspace == watch->keyspace &&
           slice_begins(commit->key, slice_of(watch->prefix, watch->prefix_bytes)) &&
           (!watch->is_listing || is_before_cursor(watch, commit->key));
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

// Appends events for new commits until `bytes` are buffered or no commit is left.
static void send_commits(struct exchange *exchange, struct slice page, size_t bytes)
{
    struct watch *watch = exchange->work;
    struct buf *out = stream_out(exchange);
    struct commit commit;
    enum err error = ERR_OK;
    while (out->length < bytes && !watch->must_reset) {
        error = commits_after(commits_of(exchange), watch->position, &commit);
        if (error == ERR_NOT_FOUND)
            return;
        watch->position++;
        watch->must_reset = error == ERR_TOO_LARGE ||
                            (commit.kind == COMMIT_MISSED && commit.keyspace == watch->keyspace);
        if (watch->must_reset || !is_wanted(watch, &commit) || is_listed(page, &commit))
            continue;
        if (!watch->is_listing)
            event_id_append(out, &watch->run, watch->position);
        append_change(out, &commit);
    }
}

// --- listing all watched keys after a `reset` event

static void take_cursor(struct watch *watch, const struct list_cursor *cursor)
{
    watch->slot = cursor->slot;
    watch->key_bytes = cursor->key.length;
    if (cursor->key.length > 0)
        memcpy(watch->key, cursor->key.bytes, cursor->key.length);
}

static void start_listing(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    watch->must_reset = false;
    watch->is_listing = true;
    watch->position = commits_of(exchange)->last;
    take_cursor(watch, &(struct list_cursor){0});
    buf_append_slice(stream_out(exchange), slice_of_text("event: reset\ndata: {}\n\n"));
}

static void respond_page(struct exchange *exchange, const struct reply *reply)
{
    struct watch *watch = exchange->work;
    struct buf *out = stream_out(exchange);
    struct cursor in = cursor_of(reply->entries);
    struct list_entry entry;
    if (reply->error != ERR_OK) {
        stream_end(exchange); // the client gets a new key listing when it reconnects
        return;
    }
    while (list_entry_next(&in, &entry))
        append_change(out, &(struct commit){.key = entry.key, .stamp = entry.stamp});
    take_cursor(watch, &reply->cursor);
    send_commits(exchange, reply->entries, out->length + WINDOW_BYTES_MAX);
    watch->must_reset |= watch->position < commits_of(exchange)->last;
    if (watch->must_reset || watch->slot < SLOTS)
        return;
    watch->is_listing = false;
    event_id_append(out, &watch->run, watch->position);
    buf_append_slice(out, slice_of_text("event: current\ndata: {}\n\n"));
}

static void ask_page(struct exchange *exchange)
{
    const struct watch *watch = exchange->work;
    struct request request = {
        .kind = REQUEST_LIST,
        .keyspace = watch->keyspace,
        .prefix = slice_of(watch->prefix, watch->prefix_bytes),
        .cursor = {.slot = watch->slot, .key = slice_of(watch->key, watch->key_bytes)},
        .limit = PAGE_KEYS};
    exchange_ask(exchange, &request, respond_page);
}

// --- the stream

// Returns whether commits to the keyspace can happen without this node seeing them.
static bool is_interrupted(const struct exchange *exchange, const struct watch *watch)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, watch->keyspace);
    struct node_status status = host_status(exchange->front->host);
    if (keyspace == NULL || keyspace->keyspace.strategy != STRATEGY_FULL || status.cut_off_us > 0)
        return true;
    node_set complete = cluster_map_live(map);
    for (unsigned i = 0; i < keyspace->set_count; i++)
        complete &= keyspace->sets[i].in_sync;
    return status.self == NODE_NONE || !node_set_has(complete, status.self);
}

// Returns whether the stream has events to send or must be closed. The server calls this for an
// idle stream on every change of the cluster's state (cluster_publisher.h), and after every
// heartbeat.
static bool is_ready(const struct exchange *exchange)
{
    const struct watch *watch = exchange->work;
    return watch->must_reset || watch->is_listing || watch->position < commits_of(exchange)->last ||
           is_interrupted(exchange, watch);
}

static void fill(struct exchange *exchange)
{
    const struct watch *watch = exchange->work;
    if (is_interrupted(exchange, watch)) {
        stream_end(exchange);
        return;
    }
    send_commits(exchange, slice_of(NULL, 0), STREAM_BYTES);
    if (watch->must_reset)
        start_listing(exchange);
    if (watch->is_listing && stream_out(exchange)->length < STREAM_BYTES)
        ask_page(exchange);
}

// Restricts the watched key prefix to the token's scope. Commits are read directly from the change
// feed, so the usual permission check on requests does not apply to them.
static bool narrow(struct exchange *exchange, struct watch *watch)
{
    struct request request = {.kind = REQUEST_LIST,
                              .keyspace = watch->keyspace,
                              .prefix = slice_of(watch->prefix, watch->prefix_bytes)};
    struct request room;
    const struct request *allowed = access_narrow(&exchange->access, &request, &room);
    if (allowed == NULL) {
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_FORBIDDEN});
        return false;
    }
    watch->prefix_bytes = allowed->prefix.length;
    memmove(watch->prefix, allowed->prefix.bytes, allowed->prefix.length);
    return true;
}

static bool take_arguments(struct exchange *exchange, struct watch *watch)
{
    struct slice prefix = exchange_argument(exchange, "prefix");
    struct slice from = exchange_header(exchange, "Last-Event-ID");
    if (prefix.length > 0 && percent_decode(prefix, watch->prefix, sizeof watch->prefix,
                                            &watch->prefix_bytes) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid",
                      "the prefix must be percent-encoded and at most %d bytes long",
                      KEY_BYTES_MAX);
        return false;
    }
    if (!narrow(exchange, watch))
        return false;
    if (from.length == 0)
        from = exchange_argument(exchange, "from");
    watch->must_reset =
        !event_id_read(from, &watch->run, commits_of(exchange)->last, &watch->position);
    return true;
}

static bool take_keyspace(struct exchange *exchange, struct watch *watch)
{
    struct named named;
    if (!target_named(exchange, exchange->rest, &named))
        return false;
    if (named.strong == NULL) {
        exchange_fail(
            exchange, 400, "invalid",
            "cannot watch the optimistic keyspace \"%s\": only strong keyspaces support watches",
            exchange->keyspace_path);
        return false;
    }
    watch->keyspace = named.strong->keyspace.id;
    struct node_status status = host_status(exchange->front->host);
    if (named.strong->keyspace.strategy != STRATEGY_FULL)
        exchange_fail(
            exchange, 409, "conflict",
            "cannot watch \"%s\": no node sees all its changes; set its strategy to full first",
            exchange->keyspace_path);
    else if (status.roams)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_ROAMING});
    else if (status.cut_off_us > 0)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_CUT_OFF});
    else if (is_interrupted(exchange, watch))
        exchange_fail(
            exchange, 503, "unavailable",
            "cannot watch \"%s\" here: this node is in a failure drill or is still catching up; "
            "use another node, or retry later",
            exchange->keyspace_path);
    return !exchange_is_answered(exchange);
}

void handle_watch(struct exchange *exchange)
{
    static const struct stream_source source = {
        .content_type = "text/event-stream", .beat = ":\n\n", .is_ready = is_ready, .fill = fill};
    struct host *host = exchange->front->host;
    struct watch *watch = memory_zeroed(1, sizeof *watch);
    exchange->work = watch;
    exchange->end_work = free;
    host_follow_strong(host);
    if (target_map(exchange) == NULL || !take_keyspace(exchange, watch))
        return;
    watch->run = event_run_of(host);
    if (!take_arguments(exchange, watch) || !stream_begin(exchange, &source))
        return;
    // Send an event with only an id. An SSE client does not dispatch it, but resumes from that id
    // after reconnecting.
    if (!watch->must_reset)
        event_id_append(stream_out(exchange), &watch->run, watch->position);
    buf_append_slice(stream_out(exchange), slice_of_text("\n"));
}
