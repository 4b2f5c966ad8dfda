// Commands that iterate over all keys: SCAN, KEYS and DBSIZE.
//
// The low bits of a SCAN cursor are a slot number, so the cursor is valid on every node and
// connection. A reply normally ends at the end of a slot, even if that exceeds COUNT. In a very
// large slot it ends earlier, and the cursor's high bits name a position (scan_positions.h). A node
// that does not know the position, for example after a restart, starts the slot again, which only
// repeats keys. A full scan therefore returns every key that existed throughout the scan.
#include "front/resp/keys/walk.h"

#include "base/check.h"
#include "base/glob.h"
#include "base/integer.h"
#include "core/command/scan_commands.h"
#include "front/resp/keys/assembly.h"
#include "front/resp/keys/key_count.h"
#include "front/resp/keys/scan_positions.h"
#include "front/resp/pubsub/broker.h"
#include "front/resp/topology/routes.h"
#include "model/value_type.h"

#include <stdlib.h>

enum { COUNT_STANDARD = 10 };

// A SCAN stops within its first slot after this many steps that have found too few keys.
enum { SHORT_PAGES_MAX = 4 };

struct walk {
    // The command is SCAN, which replies once it has listed at least the whole hash slot `from`.
    bool is_scan;
    bool counts; // DBSIZE: count the keys without returning them
    struct slice pattern;
    uint16_t from;    // the first slot to list
    bool is_one_slot; // the walk ends after the slot `from`, or after `count_max` keys
    uint64_t count_max;
    struct list_cursor cursor;
    uint8_t cursor_bytes[LONG_NAME_BYTES];
    uint32_t limit;
    // 1 + the type of the keys to list (the TYPE option), or 0 for all types.
    uint8_t only_type;
    size_t listed; // the number of keys in all pages so far
    unsigned short_pages;
    struct slot_set uncounted; // for DBSIZE: the hash slots whose key counts have not arrived yet
    uint64_t count;
    struct writer found;
    // The hash slot of the most recently listed key. `count_before` and `length_before` record the
    // size of the reply before that slot, so that an incomplete slot can be removed from the reply.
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

static bool ends_before(const struct walk *walk, unsigned slot)
{
    return walk->is_one_slot ? slot != walk->from || walk->count == walk->count_max : slot == SLOTS;
}

static void take_key(struct walk *walk, struct slice key)
{
    uint16_t slot = slot_of_key(key);
    if (ends_before(walk, slot))
        return;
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
    struct walk *walk = client->task.work;
    bool is_in_first = walk->cursor.slot == walk->from;
    bool is_within = walk->cursor.key.length > 0 && !is_in_first;
    // The page of listed keys ended inside a slot. Drop that slot's keys from the reply, because
    // the next SCAN call starts at the beginning of the slot.
    if (is_within && walk->last_slot == walk->cursor.slot && walk->count > 0) {
        walk->count = walk->count_before;
        walk->found.bytes.length = walk->length_before;
    }
    int64_t next = walk->cursor.slot < SLOTS ? walk->cursor.slot : 0;
    if (is_in_first)
        next += (int64_t)scan_position_id(walk->cursor.key) * SLOTS;
    writer_array(&client->out, 2);
    writer_integer_text(&client->out, next);
    writer_array(&client->out, walk->count);
    buf_append_slice(&client->out.bytes, buf_slice(&walk->found.bytes));
}

static void answer_after_query(struct client *client, const struct query *query)
{
    (void)query;
    answer_scan(client);
}

static void share_position(struct client *client)
{
    const struct walk *walk = client->task.work;
    query_begin(client, QUERY_SCAN_POSITION, answer_after_query);
    query_add_name(client->query, walk->cursor.key);
}

static void answer_all(struct client *client)
{
    struct walk *walk = client->task.work;
    if (walk->counts) {
        const struct cluster_map *map = host_map(client->resp->host);
        uint32_t keyspace = client_keyspace_id(client);
        if (!client_finds_nodes(client) && !walk->is_one_slot && map != NULL &&
            database_is_possible(map, keyspace) && access_has_all_of(&client->access, keyspace))
            database_sizes_get(&client->resp->database_sizes, map, keyspace)->keys = walk->count;
        writer_integer(&client->out, (int64_t)walk->count);
        return;
    }
    writer_array(&client->out, walk->count);
    buf_append_slice(&client->out.bytes, buf_slice(&walk->found.bytes));
}

static void ask_page(struct client *client);

static void start_over(struct client *client)
{
    struct walk *walk = client->task.work;
    buf_release(&walk->found.bytes);
    walk->cursor = (struct list_cursor){.slot = walk->from};
    walk->count = 0;
    if (assembly_await_priority(client, start_over))
        ask_page(client);
}

static void respond_walk_page(struct client *client, unsigned place, const struct reply *reply)
{
    struct walk *walk = client->task.work;
    struct cursor in = cursor_of(reply->entries);
    struct list_entry entry;
    (void)place;
    if (reply->error != ERR_OK) {
        client_fail(client, reply->error);
        return;
    }
    struct routes routes;
    bool is_part = client_finds_nodes(client) && routes_find(client, &routes);
    size_t listed_before = walk->listed;
    for (; list_entry_next(&in, &entry); walk->listed++)
        if (!is_part || routes_scan_includes(&routes, slot_of_key(entry.key)))
            take_key(walk, entry.key);
    walk->short_pages += walk->listed - listed_before < walk->limit;
    uint8_t *at = walk->cursor_bytes;
    walk->cursor.slot = reply->cursor.slot;
    walk->cursor.key = slice_copy_to(&at, reply->cursor.key);
    bool is_over = ends_before(walk, reply->cursor.slot);
    if (walk->found.bytes.length > assembly_bytes_max(client))
        writer_error(&client->out,
                     "ERR the matching keys exceed the reply limit of %zu MiB: use SCAN",
                     assembly_bytes_max(client) >> 20);
    else if (!walk->is_scan && !assembly_resize(client, walk->found.bytes.length))
        client_then(client, start_over);
    else if (walk->is_scan && reply->cursor.slot != walk->from)
        answer_scan(client);
    else if (walk->is_scan &&
             (walk->listed >= LIST_LIMIT_MAX || walk->short_pages >= SHORT_PAGES_MAX))
        client_then(client, share_position);
    else if (is_over)
        answer_all(client);
    else
        client_then(client, ask_page);
}

static void ask_page(struct client *client)
{
    struct walk *walk = client->task.work;
    struct request request = {.kind = REQUEST_LIST,
                              .list.prefix = glob_prefix(walk->pattern),
                              .list.cursor = walk->cursor,
                              .list.only_type = walk->only_type,
                              .list.is_one_step = walk->is_scan,
                              .list.limit = walk->limit};
    // A pattern outside the token's key prefix is no error in Redis, but matches none of its keys.
    if (!slice_begins(request.list.prefix, permit_prefix(&client->access.permit)))
        request.list.prefix = permit_prefix(&client->access.permit);
    if (request.list.prefix.length > KEY_BYTES_MAX)
        request.list.prefix.length = KEY_BYTES_MAX;
    if (client_keyspace(client, &request.keyspace))
        client_submit(client, 0, &request, respond_walk_page);
}

static struct walk *walk_begin(struct client *client, const struct walk *first)
{
    struct walk *walk = memory_zeroed(1, sizeof *walk);
    *walk = *first;
    walk->cursor.slot = walk->from;
    writer_init(&walk->found);
    client->task.work = walk;
    client->task.end_work = end_walk;
    return walk;
}

// A command's first step runs at once. Later steps share a bounded time with other clients' steps.
static void queue_first_page(struct client *client)
{
    client_then(client, ask_page);
}

static void handle_keys(struct client *client)
{
    (void)walk_begin(
        client, &(struct walk){.pattern = client_argument(client, 1), .limit = LIST_LIMIT_MAX});
    client_then(client, queue_first_page);
}

static void ask_counters(struct client *client);

static void respond_counters(struct client *client, unsigned place, const struct reply *reply)
{
    struct walk *walk = client->task.work;
    struct counted counted;
    (void)place;
    if (reply->error == ERR_NOT_YET) {
        walk->count = 0;
        client_then(client, ask_page);
    } else if (!key_count_decode(reply, &counted)) {
        client_fail(client, reply->error != ERR_OK ? reply->error : ERR_INVALID);
    } else {
        walk->count += counted.keys;
        walk->uncounted = counted.rest;
        if (slot_set_is_empty(&walk->uncounted))
            answer_all(client);
        else
            client_then(client, ask_counters);
    }
}

static void ask_counters(struct client *client)
{
    struct walk *walk = client->task.work;
    uint32_t keyspace;
    if (slot_set_is_empty(&walk->uncounted))
        answer_all(client);
    else if (client_keyspace(client, &keyspace) && key_count_is_possible(client, keyspace))
        key_count_ask(client, 0, keyspace, &walk->uncounted, respond_counters);
    else if (host_map(client->resp->host) != NULL)
        ask_page(client);
}

static void count_keys(struct client *client, const struct walk *first)
{
    struct walk *walk = walk_begin(client, first);
    struct routes routes;
    bool is_part = client_finds_nodes(client) && routes_find(client, &routes);
    slot_set_add_range(&walk->uncounted, walk->from, walk->is_one_slot ? walk->from + 1u : SLOTS);
    for (unsigned slot = 0; is_part && slot_set_find(&walk->uncounted, &slot); slot++)
        if (!routes_scan_includes(&routes, (uint16_t)slot))
            slot_set_remove(&walk->uncounted, slot);
    ask_counters(client);
}

static void handle_dbsize(struct client *client)
{
    count_keys(client, &(struct walk){.counts = true, .limit = LIST_LIMIT_MAX});
}

void walk_count_slot(struct client *client, uint16_t slot)
{
    count_keys(client, &(struct walk){.counts = true,
                                      .from = slot,
                                      .is_one_slot = true,
                                      .count_max = UINT64_MAX,
                                      .limit = LIST_LIMIT_MAX});
}

void walk_list_slot(struct client *client, uint16_t slot, uint64_t count_max)
{
    uint32_t limit = count_max < LIST_LIMIT_MAX ? (uint32_t)count_max + 1 : LIST_LIMIT_MAX;
    (void)walk_begin(client, &(struct walk){.pattern = slice_of_text("*"),
                                            .from = slot,
                                            .is_one_slot = true,
                                            .count_max = count_max,
                                            .limit = limit});
    ask_page(client);
}

// Applies the TYPE option in argument `i`. Returns false if no key can have that type. A keyspace
// that supports only strings needs no type filter.
static bool take_type(const struct client *client, size_t i, struct walk *walk)
{
    const struct cluster_map *map = host_map(client->resp->host);
    uint8_t type = 0;
    while (type < VALUE_TYPE_COUNT && !client_argument_is(client, i, value_type_name(type)))
        type++;
    bool has_types =
        map != NULL && keyspace_mode(map, client_keyspace_id(client)) != MODE_OPTIMISTIC;
    walk->only_type = has_types ? type + 1 : 0;
    return has_types || type == VALUE_STRING;
}

static void resume(const struct resp *resp, struct walk *walk, uint64_t id)
{
    uint8_t *at = walk->cursor_bytes;
    walk->cursor.key = slice_copy_to(&at, scan_positions_find(resp->scan_positions, id));
}

static void handle_scan(struct client *client)
{
    struct walk walk = {.is_scan = true, .pattern = slice_of_text("*"), .limit = COUNT_STANDARD};
    int64_t number = 0;
    size_t count = client_argument_count(client);
    bool may_match = true;
    if (!integer_read(client_argument(client, 1), &number) || number < 0) {
        writer_error(&client->out, "ERR invalid cursor");
        return;
    }
    walk.from = (uint16_t)(number % SLOTS);
    uint64_t position = (uint64_t)number / SLOTS;
    for (size_t i = 2; i < count; i += 2) {
        if (i + 1 < count && client_argument_is(client, i, "match")) {
            walk.pattern = client_argument(client, i + 1);
        } else if (i + 1 < count && client_argument_is(client, i, "type")) {
            may_match = take_type(client, i + 1, &walk);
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
    if (!may_match)
        walk.pattern = slice_of_text("");
    resume(client->resp, walk_begin(client, &walk), position);
    ask_page(client);
}

const struct command walk_commands[] = {
    {"dbsize", scan_commands_dbsize, 1, READS, .serve = handle_dbsize, .syntax = "",
     .summary = "Count the keys"},
    {"keys", scan_commands_keys, 2, READS, .serve = handle_keys, .syntax = "pattern",
     .summary = "List the keys that match a pattern"},
    {"scan", NULL, -2, READS, .serve = handle_scan,
     .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
     .summary = "Iterate over the keys"},
    {0},
};
