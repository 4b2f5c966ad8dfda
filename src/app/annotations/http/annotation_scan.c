#include "app/annotations/http/annotation_scan.h"

#include "app/annotations/http/moderation.h"
#include "base/check.h"

#include <stdio.h>
#include <stdlib.h>

// Some milliseconds, for which leases and other requests wait.
enum { KEYS_PER_TURN = 64 };

static void step(struct exchange *exchange);

static struct slice channel_of(const struct annotation_scan *scan)
{
    return slice_of_text(scan->channels.items[scan->at].name);
}

static void go_on_at(struct annotation_scan *scan, const struct list_cursor *cursor)
{
    scan->cursor.slot = cursor->slot;
    scan->cursor.key = slice_of(scan->cursor_key, cursor->key.length);
    CHECK(cursor->key.length <= sizeof scan->cursor_key);
    if (cursor->key.length > 0)
        memcpy(scan->cursor_key, cursor->key.bytes, cursor->key.length);
}

static void schedule_step(struct exchange *exchange)
{
    const struct annotation_scan *scan = exchange->work;
    if (scan->runs_in_background && scan->label == 0)
        exchange_in_background(exchange, step);
    else
        exchange_later(exchange, step);
}

static void next_channel(struct annotation_scan *scan)
{
    scan->at++;
    scan->cursor = (struct list_cursor){0};
}

static bool is_visible(const struct exchange *exchange, const struct scan_entry *scanned)
{
    const struct annotation_scan *scan = exchange->work;
    struct cursor versions = cursor_of(scanned->versions);
    struct version_entry winner;
    return scan->with_hidden || !version_entry_next(&versions, &winner) ||
           !moderation_hides(exchange->front->host, channel_of(scan), scanned->key, &winner);
}

static void respond(struct exchange *exchange, const struct reply *reply)
{
    struct annotation_scan *scan = exchange->work;
    struct cursor in = cursor_of(reply->entries);
    struct scan_entry scanned;
    if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    while (reply->error == ERR_OK && !scan->over && scan_entry_next(&in, &scanned))
        scan->over =
            is_visible(exchange, &scanned) && !scan->visit(exchange, channel_of(scan), &scanned);
    if (reply->error == ERR_NOT_FOUND || reply->cursor.slot >= SLOTS)
        next_channel(scan);
    else
        go_on_at(scan, &reply->cursor);
    schedule_step(exchange);
}

static void step(struct exchange *exchange)
{
    struct annotation_scan *scan = exchange->work;
    if (scan->over || scan->at >= scan->channels.count) {
        scan->end(exchange);
        return;
    }
    struct request request = {.kind = REQUEST_SCAN,
                              .keyspace = scan->family,
                              .channel = channel_of(scan),
                              .list.label = scan->label,
                              .list.with_operations = scan->with_operations,
                              .list.prefix = slice_of(scan->prefix, scan->prefix_length),
                              .list.cursor = scan->cursor,
                              .list.limit = KEYS_PER_TURN};
    exchange_ask(exchange, &request, respond);
}

static int compare_channels(const void *a, const void *b)
{
    return strcmp(((const struct annotation_channel *)a)->name,
                  ((const struct annotation_channel *)b)->name);
}

void annotation_scan_prepare(struct exchange *exchange, uint32_t family, struct slice channel)
{
    struct annotation_scan *scan = exchange->work;
    scan->family = family;
    if (channel.length == 0) {
        annotation_channels_gather(exchange, family, &scan->channels);
        if (scan->channels.count > 0)
            qsort(scan->channels.items, scan->channels.count, sizeof *scan->channels.items,
                  compare_channels);
    } else {
        scan->channels.items = memory_zeroed(1, sizeof *scan->channels.items);
        scan->channels.count = 1;
        snprintf(scan->channels.items[0].name, sizeof scan->channels.items[0].name, "%.*s",
                 (int)channel.length, (const char *)channel.bytes);
    }
}

void annotation_scan_begin(struct exchange *exchange, uint32_t family, struct slice channel)
{
    annotation_scan_prepare(exchange, family, channel);
    schedule_step(exchange);
}

void annotation_scan_seek(struct annotation_scan *scan, struct slice channel, struct slice key)
{
    while (scan->at < scan->channels.count && slice_compare(channel_of(scan), channel) < 0)
        scan->at++;
    if (scan->at < scan->channels.count && slice_equal(channel_of(scan), channel))
        go_on_at(scan, &(struct list_cursor){.slot = slot_of_key(key), .key = key});
}

void annotation_scan_again(struct exchange *exchange, uint64_t label)
{
    struct annotation_scan *scan = exchange->work;
    scan->label = label;
    scan->at = 0;
    scan->cursor = (struct list_cursor){0};
    schedule_step(exchange);
}

void annotation_scan_release(struct annotation_scan *scan)
{
    annotation_channels_release(&scan->channels);
}
