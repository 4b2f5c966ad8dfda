#include "cli/client/redis_scan.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/integer.h"
#include "base/list.h"
#include "base/table.h"
#include "cli/client/redis_info.h"
#include "redis_format/rdb.h"
#include "redis_format/resp.h"

#include <stdlib.h>

// The server holds the payloads of one page in memory until they have been read.
#define PAGE_KEYS "200"
// The only version that allows the encodings of both Redis and Valkey.
#define HEADER "VALKEY080"

struct scan {
    struct redis_link *link;
    FILE *file;
    struct progress *progress;
    uint64_t keys_left; // an estimate
    bool uses_ttls;     // the server lacks PEXPIRETIME
    struct table seen;  // SCAN may return a key more than once
    struct buf cursor;
    struct buf keys; // of the current page, each with a length prefix
    struct buf commands;
    struct buf record;
};

struct seen_key {
    struct table_node node; // has the other half of the hash
    uint64_t hash;
};

static bool has_hash(const struct table_node *node, const void *hash)
{
    return LIST_ITEM(node, const struct seen_key, node)->hash == *(const uint64_t *)hash;
}

// Returns false if the key has been seen before.
static bool remember(struct table *seen, struct slice key)
{
    struct hash128 hash = hash128(key, 0);
    if (table_find(seen, hash.low, has_hash, &hash.high) != NULL)
        return false;
    struct seen_key *added = memory_new(sizeof *added);
    added->hash = hash.high;
    table_add(seen, &added->node, hash.low);
    return true;
}

static void forget_all(struct table *seen)
{
    for (struct table_node *node = table_first(seen), *next; node != NULL; node = next) {
        next = table_next(seen, node);
        free(LIST_ITEM(node, struct seen_key, node));
    }
    table_release(seen);
}

// --- commands and replies

static void queue(struct scan *scan, const char *name, struct slice argument)
{
    resp_append_array(&scan->commands, 2);
    resp_append_string(&scan->commands, slice_of_text(name));
    resp_append_string(&scan->commands, argument);
}

static enum err send_queued(struct scan *scan)
{
    enum err error = redis_link_write(scan->link, buf_slice(&scan->commands));
    buf_clear(&scan->commands);
    return error;
}

static enum err ask_scanned_server(struct scan *scan, const char *name, struct slice argument,
                                   struct slice *reply)
{
    queue(scan, name, argument);
    enum err error = send_queued(scan);
    return error == ERR_OK ? redis_link_read_value(scan->link, reply) : error;
}

static enum err fail_malformed(const struct scan *scan)
{
    return redis_link_fail(scan->link, ERR_NETWORK, "a reply is malformed");
}

static enum err save_record(struct scan *scan)
{
    enum err error = redis_link_save(scan->link, scan->file, buf_slice(&scan->record));
    buf_clear(&scan->record);
    return error;
}

// Reads the reply to TIME.
static enum err read_time(struct scan *scan, uint64_t *out_ms)
{
    struct slice reply = {0};
    uint64_t seconds = 0;
    uint64_t microseconds = 0;
    enum err error = redis_link_read_value(scan->link, &reply);
    if (error == ERR_OK &&
        (resp_next(&reply).count != 2 || !integer_read_unsigned(resp_next(&reply).text, &seconds) ||
         !integer_read_unsigned(resp_next(&reply).text, &microseconds)))
        return fail_malformed(scan);
    *out_ms = seconds * 1000 + microseconds / 1000;
    return error;
}

// --- keys

static enum err copy_key(struct scan *scan, struct slice key)
{
    enum { NO_EXPIRY = -1 };
    struct slice reply = {0};
    struct rdb_reader payload;
    uint64_t base_ms = 0;
    int64_t expiry_ms = 0;
    enum err error = scan->uses_ttls ? read_time(scan, &base_ms) : ERR_OK;
    if (error == ERR_OK)
        error = redis_link_read_value(scan->link, &reply);
    if (error == ERR_OK && !integer_read(resp_next(&reply).text, &expiry_ms))
        error = fail_malformed(scan);
    if (error == ERR_OK)
        error = redis_link_read_value(scan->link, &reply);
    if (error != ERR_OK)
        return error;
    const struct resp_item dump = resp_next(&reply);
    if (expiry_ms < NO_EXPIRY || dump.type == RESP_NULL) // the key is gone
        return ERR_OK;
    if (!rdb_payload_open(&payload, dump.text, 0))
        return redis_link_fail(scan->link, ERR_INVALID,
                               "its DUMP payloads are not in the RDB format");
    if (expiry_ms != NO_EXPIRY) {
        buf_append_u8(&scan->record, RDB_OPCODE_EXPIRY_MS);
        rdb_append_little_endian(&scan->record, base_ms + (uint64_t)expiry_ms, 8);
    }
    buf_append_slice(&scan->record, rdb_read_bytes(&payload, 1));
    rdb_append_string(&scan->record, key);
    error = save_record(scan);
    return error == ERR_OK ? redis_link_save(scan->link, scan->file, payload.input.window) : error;
}

// Advances the cursor, and queues the commands that read the page's keys.
static enum err list_page(struct scan *scan)
{
    struct slice reply = {0};
    enum err error = redis_link_ask(
        scan->link,
        (const char *const[]){"SCAN", (const char *)scan->cursor.bytes, "COUNT", PAGE_KEYS}, 4,
        &reply);
    if (error != ERR_OK)
        return error;
    if (resp_next(&reply).count != 2)
        return fail_malformed(scan);
    buf_clear(&scan->keys);
    buf_clear(&scan->cursor);
    buf_append_slice(&scan->cursor, resp_next(&reply).text);
    buf_append_u8(&scan->cursor, 0);
    for (size_t left = resp_next(&reply).count; left > 0; left--) {
        struct slice key = resp_next(&reply).text;
        if (!remember(&scan->seen, key))
            continue;
        buf_append_counted(&scan->keys, key);
        if (scan->uses_ttls)
            resp_append_command(&scan->commands, (const char *const[]){"TIME"}, 1);
        queue(scan, scan->uses_ttls ? "PTTL" : "PEXPIRETIME", key);
        queue(scan, "DUMP", key);
        scan->keys_left -= scan->keys_left > 0;
    }
    return ERR_OK;
}

static enum err copy_database(struct scan *scan, uint64_t number)
{
    enum err error = redis_link_select(scan->link, number);
    buf_append_u8(&scan->record, RDB_OPCODE_DATABASE);
    rdb_append_length(&scan->record, number);
    buf_clear(&scan->cursor);
    buf_append(&scan->cursor, "0", sizeof "0");
    table_init(&scan->seen);
    for (bool is_over = false; error == ERR_OK && !is_over;) {
        progress_step(scan->progress, scan->keys_left);
        error = list_page(scan);
        if (error == ERR_OK)
            error = send_queued(scan);
        for (struct cursor in = cursor_of(buf_slice(&scan->keys));
             error == ERR_OK && cursor_left(&in) > 0;)
            error = copy_key(scan, cursor_counted(&in));
        is_over = strcmp((const char *)scan->cursor.bytes, "0") == 0;
    }
    forget_all(&scan->seen);
    return error;
}

static enum err copy_databases(struct scan *scan)
{
    int64_t only = scan->link->url->database;
    struct slice name;
    struct slice value;
    uint64_t number = 0;
    for (struct slice info = buf_slice(&scan->link->info);
         redis_info_next(&info, "db", &name, &value);)
        if (integer_read_unsigned(redis_info_part(value, "keys"), &number))
            scan->keys_left += number;
    if (only < 0 && scan->link->info.length == 0)
        return redis_link_fail(scan->link, ERR_FORBIDDEN,
                               "it refuses INFO, which lists the databases");
    enum err error = copy_database(scan, only > 0 ? (uint64_t)only : 0);
    for (struct slice info = buf_slice(&scan->link->info);
         only < 0 && error == ERR_OK && redis_info_next(&info, "db", &name, &value);)
        if (integer_read_unsigned(name, &number) && number > 0)
            error = copy_database(scan, number);
    return error;
}

// --- the server

// Redis 7 has added both PEXPIRETIME and functions.
static bool predates_redis_7(const struct redis_link *link)
{
    struct slice version = redis_info_value(buf_slice(&link->info), "redis_version");
    return version.length > 1 && version.bytes[0] < '7' && version.bytes[1] == '.';
}

static enum err copy_functions(struct scan *scan, bool *are_hidden)
{
    struct slice reply = {0};
    struct rdb_reader payload;
    enum err error = ask_scanned_server(scan, "FUNCTION", slice_of_text("DUMP"), &reply);
    *are_hidden = error == ERR_FORBIDDEN && !predates_redis_7(scan->link);
    if (error != ERR_OK)
        return error == ERR_FORBIDDEN ? ERR_OK : error;
    struct slice dump = resp_next(&reply).text;
    if (dump.length == RDB_PAYLOAD_TRAILER_BYTES)
        return ERR_OK;
    if (!rdb_payload_open(&payload, dump, 0))
        return fail_malformed(scan);
    buf_append_slice(&scan->record, payload.input.window);
    return ERR_OK;
}

static enum err copy_all(struct scan *scan, struct redis_snapshot *snapshot)
{
    struct slice reply = {0};
    bool hides_functions = false;
    buf_append_slice(&scan->record, slice_of_text(HEADER));
    enum err error = ask_scanned_server(scan, "PEXPIRETIME", slice_of_text(""), &reply);
    scan->uses_ttls = error == ERR_FORBIDDEN && !slice_begins(reply, slice_of_text("-MOVED"));
    if (error == ERR_OK || error == ERR_FORBIDDEN)
        error = copy_functions(scan, &hides_functions);
    if (error == ERR_OK)
        error = copy_databases(scan);
    if (error != ERR_OK)
        return error;
    snapshot->is_scanned = true;
    snapshot->has_inexact_times |= scan->uses_ttls;
    snapshot->hides_functions |= hides_functions;
    buf_append_u8(&scan->record, RDB_OPCODE_END);
    rdb_append_little_endian(&scan->record, 0, 8); // no checksum
    return save_record(scan);
}

enum err redis_scan(struct redis_link *link, FILE *file, struct progress *progress,
                    struct redis_snapshot *snapshot)
{
    struct progress of_keys;
    struct scan scan = {.link = link, .file = file, .progress = &of_keys};
    struct buf *const buffers[] = {&scan.cursor, &scan.keys, &scan.commands, &scan.record, NULL};
    progress_init(&of_keys, progress->output, "keys to read");
    for (size_t i = 0; buffers[i] != NULL; i++)
        buf_init(buffers[i], SIZE_MAX);
    enum err error = copy_all(&scan, snapshot);
    for (size_t i = 0; buffers[i] != NULL; i++)
        buf_release(buffers[i]);
    progress_end(&of_keys);
    return error;
}
