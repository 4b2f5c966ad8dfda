// Commands that iterate over all keys: SCAN, KEYS and DBSIZE.
//
// A SCAN cursor is a slot number, so it is valid on every node and connection. A full scan returns
// every key that existed throughout the scan. One reply contains all matching keys of a slot,
// even if that exceeds COUNT.
#include "base/check.h"
#include "base/integer.h"
#include "core/command/glob.h"
#include "front/resp/routes.h"

#include <stdlib.h>

enum { COUNT_STANDARD = 10, FOUND_BYTES_MAX = 64 << 20 };

struct walk {
    bool is_scan; // SCAN: reply as soon as a page of keys ends beyond slot `from`
    bool counts;  // DBSIZE: count the keys without returning them
    struct slice pattern;
    uint16_t from; // the first slot to list
    struct list_cursor cursor;
    uint8_t cursor_bytes[LONG_NAME_BYTES];
    uint32_t limit;
    uint64_t count;
    struct writer found;
    // The slot of the most recently listed key. `count_before` and `length_before` save `count` and
    // the length of `found` as they were when that slot began.
    uint16_t last_slot;
    uint64_t count_before;
    size_t length_before;
};

static void end_walk(void *work)
{
    struct walk *walk = work;
    buf_release(&walk->found.bytes);
    free(walk);
}

static void take_key(struct walk *walk, struct slice key)
{
    uint16_t slot = slot_of_key(key);
    if (slot != walk->last_slot || walk->count == 0) {
        walk->last_slot = slot;
        walk->count_before = walk->count;
        walk->length_before = walk->found.bytes.length;
    }
    if (!walk->counts && !glob_matches(walk->pattern, key))
        return;
    walk->count++;
    if (!walk->counts)
        writer_bytes(&walk->found, key);
}

static void answer_scan(struct client *client)
{
    struct walk *walk = client->work;
    char cursor[INTEGER_TEXT_BYTES_MAX];
    bool is_within = walk->cursor.key.length > 0;
    // The page of listed keys ended inside a slot. Drop that slot's keys from the reply, because
    // the next SCAN call starts at the beginning of the slot.
    if (is_within && walk->last_slot == walk->cursor.slot && walk->count > 0) {
        walk->count = walk->count_before;
        walk->found.bytes.length = walk->length_before;
    }
    int64_t next = walk->cursor.slot < SLOTS ? walk->cursor.slot : 0;
    writer_array(&client->out, 2);
    writer_bytes(&client->out, slice_of(cursor, integer_write(next, cursor)));
    writer_array(&client->out, walk->count);
    buf_append_slice(&client->out.bytes, buf_slice(&walk->found.bytes));
}

static void answer_all(struct client *client)
{
    struct walk *walk = client->work;
    if (walk->counts) {
        if (!client->finds_nodes && access_has_all_of(&client->access, client->database))
            resp_count_keys(client->resp, client->database, walk->count);
        writer_integer(&client->out, (int64_t)walk->count);
        return;
    }
    writer_array(&client->out, walk->count);
    buf_append_slice(&client->out.bytes, buf_slice(&walk->found.bytes));
}

static void ask_page(struct client *client);

static void respond_page(struct client *client, unsigned place, const struct reply *reply)
{
    struct walk *walk = client->work;
    struct cursor in = cursor_of(reply->entries);
    struct list_entry entry;
    (void)place;
    if (reply->error != ERR_OK) {
        client_fail(client, reply->error);
        return;
    }
    struct routes routes;
    bool is_part = client->finds_nodes && routes_find(client, &routes);
    while (list_entry_next(&in, &entry))
        if (!is_part || routes_scan_includes(&routes, slot_of_key(entry.key)))
            take_key(walk, entry.key);
    uint8_t *at = walk->cursor_bytes;
    walk->cursor.slot = reply->cursor.slot;
    walk->cursor.key = slice_copy_to(&at, reply->cursor.key);
    bool is_over = reply->cursor.slot == SLOTS;
    if (walk->found.bytes.length > FOUND_BYTES_MAX)
        writer_error(&client->out,
                     "ERR the matching keys exceed the reply limit of 64 MiB: use SCAN");
    else if (walk->is_scan && (is_over || reply->cursor.slot != walk->from))
        answer_scan(client);
    else if (is_over)
        answer_all(client);
    else
        client_then(client, ask_page);
}

static void ask_page(struct client *client)
{
    struct walk *walk = client->work;
    struct request request = {.kind = REQUEST_LIST,
                              .prefix = glob_prefix(walk->pattern),
                              .cursor = walk->cursor,
                              .limit = walk->limit};
    if (request.prefix.length > KEY_BYTES_MAX)
        request.prefix.length = KEY_BYTES_MAX;
    if (client_keyspace(client, &request.keyspace))
        client_ask(client, 0, &request, respond_page);
}

static void begin(struct client *client, const struct walk *first)
{
    struct walk *walk = memory_zeroed(1, sizeof *walk);
    *walk = *first;
    walk->cursor.slot = walk->from;
    writer_init(&walk->found);
    client->work = walk;
    client->end_work = end_walk;
    ask_page(client);
}

static void handle_keys(struct client *client)
{
    begin(client, &(struct walk){.pattern = client_argument(client, 1), .limit = LIST_LIMIT_MAX});
}

static void handle_dbsize(struct client *client)
{
    begin(client, &(struct walk){.counts = true, .limit = LIST_LIMIT_MAX});
}

static void handle_scan(struct client *client)
{
    struct walk walk = {.is_scan = true, .pattern = slice_of_text("*"), .limit = COUNT_STANDARD};
    int64_t number = 0;
    size_t count = client_argument_count(client);
    bool is_string = true;
    if (!integer_read(client_argument(client, 1), &number) || number < 0 || number >= SLOTS) {
        writer_error(&client->out, "ERR invalid cursor");
        return;
    }
    walk.from = (uint16_t)number;
    for (size_t i = 2; i < count; i += 2) {
        if (i + 1 < count && client_argument_is(client, i, "match")) {
            walk.pattern = client_argument(client, i + 1);
        } else if (i + 1 < count && client_argument_is(client, i, "type")) {
            is_string = client_argument_is(client, i + 1, "string");
        } else if (i + 1 < count && client_argument_is(client, i, "count") &&
                   !integer_read(client_argument(client, i + 1), &number)) {
            client_fail(client, ERR_NOT_INTEGER);
            return;
        } else if (i + 1 < count && client_argument_is(client, i, "count") && number > 0) {
            walk.limit = number < LIST_LIMIT_MAX ? (uint32_t)number : LIST_LIMIT_MAX;
        } else {
            writer_error(&client->out, "ERR syntax error");
            return;
        }
    }
    if (!is_string)
        walk.pattern = slice_of_text("");
    begin(client, &walk);
}

const struct command walk_commands[] = {
    {"dbsize", NULL, 1, READS | NO_MULTI, .serve = handle_dbsize, .syntax = "",
     .summary = "Count the keys"},
    {"keys", NULL, 2, READS | NO_MULTI, .serve = handle_keys, .syntax = "pattern",
     .summary = "List the keys that match a pattern"},
    {"scan", NULL, -2, READS | NO_MULTI, .serve = handle_scan,
     .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
     .summary = "Iterate over the keys"},
    {NULL},
};
