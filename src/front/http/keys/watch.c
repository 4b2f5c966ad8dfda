// What changes in a strong keyspace, as Server-Sent Events (WHATWG HTML, section 9.2):
//
//     event: put       data: {"key": "a", "version": "5-1", "replaced": "4-1"}
//     event: delete    data: the same
//     event: expired   data: the same
//     event: reset     data: {}: something was missed. What follows is all that there is, as puts
//     event: current   data: {}: that was all; changes follow again
//
// Each key's versions come in order. Ids are as event_id.h says; nothing between `reset` and
// `current` has one, so that who is cut off there begins anew.
//
// All that there is comes in pages, by slot and key, while changes go on. A change of a key behind
// the page that was told last is told, one ahead of it is not: its page will show it.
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
    uint64_t told; // the last commit that was looked at
    bool resets;   // all is to be told,
    bool is_amid;  // and some of it was,
    uint16_t slot; // up to here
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

static bool is_behind(const struct watch *watch, struct slice key)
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
           (!watch->is_amid || is_behind(watch, commit->key));
}

// Whether a page that was asked for before the commit shows it already.
static bool is_listed(struct slice page, const struct commit *commit)
{
    struct cursor in = cursor_of(page);
    struct list_entry entry;
    while (list_entry_next(&in, &entry))
        if (slice_equal(entry.key, commit->key))
            return stamp_compare(entry.stamp, commit->stamp) >= 0;
    return false;
}

// Tells commits until there are `bytes` to send, or none is left.
static void tell_commits(struct exchange *exchange, struct slice page, size_t bytes)
{
    struct watch *watch = exchange->work;
    struct buf *out = stream_out(exchange);
    struct commit commit;
    enum err error = ERR_OK;
    while (out->length < bytes && !watch->resets) {
        error = commits_after(commits_of(exchange), watch->told, &commit);
        if (error == ERR_NOT_FOUND)
            return;
        watch->told++;
        watch->resets = error == ERR_TOO_LARGE ||
                        (commit.kind == COMMIT_MISSED && commit.keyspace == watch->keyspace);
        if (watch->resets || !is_wanted(watch, &commit) || is_listed(page, &commit))
            continue;
        if (!watch->is_amid)
            event_id_append(out, &watch->run, watch->told);
        append_change(out, &commit);
    }
}

// --- all that there is

static void take_cursor(struct watch *watch, const struct list_cursor *cursor)
{
    watch->slot = cursor->slot;
    watch->key_bytes = cursor->key.length;
    if (cursor->key.length > 0)
        memcpy(watch->key, cursor->key.bytes, cursor->key.length);
}

static void begin_anew(struct exchange *exchange)
{
    struct watch *watch = exchange->work;
    watch->resets = false;
    watch->is_amid = true;
    watch->told = commits_of(exchange)->last;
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
        stream_end(exchange); // whoever comes back begins anew
        return;
    }
    while (list_entry_next(&in, &entry))
        append_change(out, &(struct commit){.key = entry.key, .stamp = entry.stamp});
    take_cursor(watch, &reply->cursor);
    tell_commits(exchange, reply->entries, out->length + WINDOW_BYTES_MAX);
    watch->resets |= watch->told < commits_of(exchange)->last;
    if (watch->resets || watch->slot < SLOTS)
        return;
    watch->is_amid = false;
    event_id_append(out, &watch->run, watch->told);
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

static bool is_ready(const struct exchange *exchange)
{
    const struct watch *watch = exchange->work;
    return watch->resets || watch->is_amid || watch->told < commits_of(exchange)->last;
}

// Whether every member has all of it; otherwise none hears of all commits.
static bool is_everywhere(const struct exchange *exchange, uint32_t id)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace(host_map(exchange->front->host), id);
    return keyspace != NULL && keyspace->keyspace.strategy == STRATEGY_FULL;
}

static void fill(struct exchange *exchange)
{
    const struct watch *watch = exchange->work;
    if (!is_everywhere(exchange, watch->keyspace)) {
        stream_end(exchange);
        return;
    }
    tell_commits(exchange, slice_of(NULL, 0), STREAM_BYTES);
    if (watch->resets)
        begin_anew(exchange);
    if (watch->is_amid && stream_out(exchange)->length < STREAM_BYTES)
        ask_page(exchange);
}

// Commits are not asked of the host: what the token does not count for is left out here.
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
                      "the prefix must be percent-encoded, at most %d bytes", KEY_BYTES_MAX);
        return false;
    }
    if (!narrow(exchange, watch))
        return false;
    if (from.length == 0)
        from = exchange_argument(exchange, "from");
    watch->resets = !event_id_read(from, &watch->run, commits_of(exchange)->last, &watch->told);
    return true;
}

static bool take_keyspace(struct exchange *exchange, struct watch *watch)
{
    struct named named;
    if (!target_named(exchange, exchange->rest, &named))
        return false;
    if (named.strong == NULL) {
        exchange_fail(exchange, 400, "invalid",
                      "\"%s\" is optimistic, and only strong keyspaces are watched: list it again",
                      exchange->keyspace_path);
        return false;
    }
    watch->keyspace = named.strong->keyspace.id;
    if (!is_everywhere(exchange, watch->keyspace))
        exchange_fail(exchange, 409, "conflict",
                      "no node has all of \"%s\", so none hears of all changes: give it the "
                      "strategy full first",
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
    // Without data an event is none, but its id counts.
    if (!watch->resets)
        event_id_append(stream_out(exchange), &watch->run, watch->told);
    buf_append_slice(stream_out(exchange), slice_of_text("\n"));
}
