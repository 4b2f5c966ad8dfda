// GET /v1/usage/<keyspace> measures the next part of a keyspace, and sums it by prefix and type.
//
// A request runs one SCAN, and then asks for each key's type, size and TTL. These are ordinary
// commands of a Redis client, so they respect the token's scope and take turns with other clients.
// The node keeps no results between requests: the caller adds up the pages, and pauses after each.
#include "base/check.h"
#include "base/integer.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/redis_exchange.h"
#include "front/http/server/target.h"
#include "model/value_type.h"
#include "redis_format/resp.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { USAGE_LARGEST_MAX = 20, USAGE_NUMBER_BYTES = 24, PTTL_WITHOUT_EXPIRY = -1 };

// The pause leaves three quarters of the node's time to other clients. The limit is for a page that
// a stall of the node has prolonged.
enum { USAGE_PAUSE_FACTOR = 3, USAGE_PAUSE_MS_MAX = 1000 };

struct measured_key {
    struct slice key;    // in usage_work.scan_reply
    struct slice prefix; // of the key's group
    uint8_t type;
    uint64_t bytes;
    bool has_ttl;
};

struct usage_work {
    struct redis_call call;
    struct buf scan_reply;
    int64_t cursor;            // that SCAN has returned
    struct measured_key *keys; // owned
    size_t key_count;
};

// --- the response

static int compare_groups(const void *left, const void *right)
{
    const struct measured_key *a = left;
    const struct measured_key *b = right;
    int order = slice_compare(a->prefix, b->prefix);
    return order != 0 ? order : a->type - b->type;
}

static int compare_largest_first(const void *left, const void *right)
{
    const struct measured_key *a = left;
    const struct measured_key *b = right;
    return (a->bytes < b->bytes) - (a->bytes > b->bytes);
}

// Appends the sums of the group that starts at `first`, and returns the next group's first key.
static const struct measured_key *append_group(struct buf *out, const struct measured_key *first,
                                               const struct measured_key *end)
{
    const struct measured_key *key = first;
    uint64_t bytes = 0;
    uint64_t keys_without_ttl = 0;
    uint64_t bytes_without_ttl = 0;
    for (; key < end && compare_groups(first, key) == 0; key++) {
        bytes += key->bytes;
        keys_without_ttl += key->has_ttl ? 0 : 1;
        bytes_without_ttl += key->has_ttl ? 0 : key->bytes;
    }
    json_append_raw(out, "{");
    json_append_bytes(out, "prefix", first->prefix);
    buf_append_format(out,
                      ",\"type\":\"%s\",\"keys\":%td,\"bytes\":%" PRIu64
                      ",\"keys_without_ttl\":%" PRIu64 ",\"bytes_without_ttl\":%" PRIu64 "}",
                      value_type_name(first->type), key - first, bytes, keys_without_ttl,
                      bytes_without_ttl);
    return key;
}

static void append_largest(struct buf *out, const struct measured_key *key)
{
    json_append_raw(out, "{");
    json_append_bytes(out, "key", key->key);
    buf_append_format(out, ",\"type\":\"%s\",\"bytes\":%" PRIu64 ",\"has_ttl\":%s}",
                      value_type_name(key->type), key->bytes, key->has_ttl ? "true" : "false");
}

// The statistics omit the commands of this file.
static uint64_t count_client_operations(const struct host *host)
{
    const struct operation_stats *operations = host_request_stats(host)->operations;
    return operations[CLASS_READ].succeeded + operations[CLASS_READ].failed +
           operations[CLASS_WRITE].succeeded + operations[CLASS_WRITE].failed;
}

// There is no pause if no client has read or written since the previous page.
static uint64_t usage_pause_ms(struct front *front, uint64_t work_us)
{
    uint64_t operations = count_client_operations(front->host);
    if (operations == front->operations_at_usage_page)
        return 0;
    front->operations_at_usage_page = operations;
    uint64_t pause_ms = USAGE_PAUSE_FACTOR * work_us / 1000 + 1;
    return pause_ms < USAGE_PAUSE_MS_MAX ? pause_ms : USAGE_PAUSE_MS_MAX;
}

static void send_usage(struct exchange *exchange, struct usage_work *work)
{
    const struct measured_key *end = work->keys + work->key_count;
    struct buf *out = exchange_json(exchange, 200, FRONT_SMALL_BYTES / 4);
    json_append_raw(out, "{\"status\":\"success\",\"groups\":[");
    qsort(work->keys, work->key_count, sizeof *work->keys, compare_groups);
    for (const struct measured_key *key = work->keys; key < end;) {
        if (key > work->keys)
            json_append_raw(out, ",");
        key = append_group(out, key, end);
    }
    json_append_raw(out, "],\"largest\":[");
    qsort(work->keys, work->key_count, sizeof *work->keys, compare_largest_first);
    for (size_t i = 0; i < work->key_count && i < USAGE_LARGEST_MAX; i++) {
        if (i > 0)
            json_append_raw(out, ",");
        append_largest(out, &work->keys[i]);
    }
    buf_append_format(out, "],\"pause_ms\":%" PRIu64,
                      usage_pause_ms(exchange->front, work->call.work_us));
    // The low bits of a SCAN cursor are the next slot.
    buf_append_format(out, ",\"slots\":%d,\"slots_done\":%" PRId64 ",\"cursor\":", SLOTS,
                      work->cursor == 0 ? SLOTS : work->cursor % SLOTS);
    if (work->cursor == 0)
        json_append_raw(out, "null}");
    else
        buf_append_format(out, "\"%" PRId64 "\"}", work->cursor);
}

// --- the replies

// Returns whether all commands have succeeded. If not, fails the exchange.
static bool check_usage_replies(struct exchange *exchange, const struct redis_call *call)
{
    struct slice in = buf_slice(&call->replies);
    if (!redis_exchange_check_replies(call))
        return false;
    for (struct resp_item item; resp_read_item(&in, &item) == RESP_COMPLETE;) {
        if (item.type != RESP_ERROR)
            continue;
        bool is_forbidden = slice_begins(item.text, slice_of_text("NOPERM"));
        exchange_fail(exchange, is_forbidden ? 403 : 503,
                      err_name(is_forbidden ? ERR_FORBIDDEN : ERR_UNAVAILABLE),
                      "cannot measure the keys: %.*s", (int)item.text.length,
                      (const char *)item.text.bytes);
        return false;
    }
    return true;
}

// Returns false if the key has disappeared since the scan.
static bool read_measures(struct slice *in, struct measured_key *key)
{
    struct slice type = resp_next(in).text;
    int64_t bytes = 0;
    int64_t ttl_ms = 0;
    bool has_size = integer_read(resp_next(in).text, &bytes);
    bool has_lifetime = integer_read(resp_next(in).text, &ttl_ms) && ttl_ms >= PTTL_WITHOUT_EXPIRY;
    while (key->type < VALUE_TYPE_COUNT &&
           !slice_equal(type, slice_of_text(value_type_name(key->type))))
        key->type++;
    key->bytes = (uint64_t)bytes;
    key->has_ttl = ttl_ms != PTTL_WITHOUT_EXPIRY;
    return has_size && has_lifetime && key->type < VALUE_TYPE_COUNT;
}

static void take_measures(struct exchange *exchange, void *context)
{
    struct usage_work *work = context;
    struct slice in = buf_slice(&work->call.replies);
    size_t kept = 0;
    if (!check_usage_replies(exchange, &work->call))
        return;
    for (size_t i = 0; i < work->key_count; i++)
        if (read_measures(&in, &work->keys[i]))
            work->keys[kept++] = work->keys[i];
    work->key_count = kept;
    send_usage(exchange, work);
}

static void finish_measures(struct redis_call *call)
{
    struct exchange *exchange = call->context;
    exchange_go_on(exchange, take_measures, exchange->work);
}

static void ask_measures(struct exchange *exchange)
{
    struct usage_work *work = exchange->work;
    struct buf *commands = &work->call.commands;
    buf_clear(commands);
    for (size_t i = 0; i < work->key_count; i++) {
        struct slice key = work->keys[i].key;
        resp_append_words(commands, (struct slice[]){slice_of_text("TYPE"), key}, 2);
        resp_append_words(
            commands, (struct slice[]){slice_of_text("MEMORY"), slice_of_text("USAGE"), key}, 3);
        resp_append_words(commands, (struct slice[]){slice_of_text("PTTL"), key}, 2);
    }
    work->call.finish = finish_measures;
    redis_exchange_start(&work->call);
}

// Returns the key up to its first separator after the `start` bytes of the request's prefix. The
// group of a key without one is that prefix itself.
static struct slice group_prefix(struct slice key, size_t start)
{
    CHECK(start <= key.length);
    for (size_t i = start; i < key.length; i++)
        if (key.bytes[i] == ':' || key.bytes[i] == '/')
            return slice_of(key.bytes, i + 1);
    return slice_of(key.bytes, start);
}

static void take_scan(struct exchange *exchange, void *context)
{
    struct usage_work *work = context;
    if (!check_usage_replies(exchange, &work->call))
        return;
    buf_append_slice(&work->scan_reply, buf_slice(&work->call.replies));
    struct slice in = buf_slice(&work->scan_reply);
    (void)resp_next(&in);
    bool has_cursor = integer_read(resp_next(&in).text, &work->cursor);
    CHECK(has_cursor);
    work->key_count = resp_next(&in).count;
    work->keys = memory_zeroed(work->key_count + 1, sizeof *work->keys);
    for (size_t i = 0; i < work->key_count; i++) {
        work->keys[i].key = resp_next(&in).text;
        work->keys[i].prefix = group_prefix(work->keys[i].key, exchange->key.length);
    }
    if (work->key_count == 0)
        send_usage(exchange, work);
    else
        exchange_later(exchange, ask_measures);
}

static void finish_scan(struct redis_call *call)
{
    struct exchange *exchange = call->context;
    exchange_go_on(exchange, take_scan, exchange->work);
}

// --- the request

static void append_scan(struct buf *commands, struct slice cursor, struct slice prefix,
                        uint32_t limit)
{
    char count[USAGE_NUMBER_BYTES];
    struct buf pattern;
    buf_init(&pattern, 2 * prefix.length + 1);
    for (size_t i = 0; i < prefix.length; i++) {
        uint8_t byte = prefix.bytes[i];
        if (byte == '*' || byte == '?' || byte == '[' || byte == '\\')
            buf_append_u8(&pattern, '\\');
        buf_append_u8(&pattern, byte);
    }
    buf_append_u8(&pattern, '*');
    snprintf(count, sizeof count, "%" PRIu32, limit);
    const struct slice words[] = {slice_of_text("SCAN"),  cursor,
                                  slice_of_text("MATCH"), buf_slice(&pattern),
                                  slice_of_text("COUNT"), slice_of_text(count)};
    resp_append_words(commands, words, sizeof words / sizeof *words);
    buf_release(&pattern);
}

static bool take_scan_cursor(struct exchange *exchange, struct slice *out)
{
    struct slice text = exchange_argument(exchange, "cursor");
    int64_t number = 0;
    *out = text.bytes == NULL ? slice_of_text("0") : text;
    if (integer_read(*out, &number) && number >= 0)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "invalid cursor; pass the cursor that the previous page returned");
    return false;
}

static void end_usage_work(void *context)
{
    struct usage_work *work = context;
    redis_exchange_release(&work->call);
    buf_release(&work->scan_reply);
    free(work->keys);
    free(work);
}

void handle_usage(struct exchange *exchange)
{
    uint32_t keyspace = 0;
    uint32_t database = 0;
    uint32_t limit = 0;
    struct slice cursor;
    if (!redis_exchange_find_database(exchange, &keyspace, &database) ||
        !target_prefix(exchange, keyspace) || !target_limit(exchange, &limit) ||
        !take_scan_cursor(exchange, &cursor))
        return;
    struct usage_work *work = memory_zeroed(1, sizeof *work);
    redis_exchange_init(&work->call, exchange, finish_scan);
    work->call.database = database;
    work->call.is_unrecorded = true;
    buf_init(&work->scan_reply, work->call.replies.max);
    exchange->work = work;
    exchange->end_work = end_usage_work;
    append_scan(&work->call.commands, cursor, exchange->key, limit);
    redis_exchange_start(&work->call);
}
