// FLUSHDB and FLUSHALL. A keyspace with a single primary is emptied atomically, by the FLUSHDB in
// core/command. In other keyspaces, and for a token that is limited to a key prefix, the keys are
// listed page by page and deleted one by one. Keys that are written meanwhile may survive such a
// flush.
#include "base/check.h"
#include "core/executor/pop_search.h"
#include "core/executor/pop_settlement.h"
#include "front/resp/connection/client.h"
#include "model/slot_list.h"
#include "wire/slot_set.h"

#include <stdlib.h>

struct flush {
    uint32_t keyspace;
    uint32_t end;     // one past the id of the last keyspace that is emptied
    struct buf page;  // the current page of the database's key listing
    struct cursor in; // the entries of `page` that remain to be deleted
    struct list_cursor next;
    uint8_t next_key[LONG_NAME_BYTES];
    struct slot_set unsearched_slots;
    struct slot_set pop_slots; // these may still have pending pops from before the flush
    uint64_t deletions;        // successful requests that deleted a key or emptied a database
    enum err error;
};

static void end_flush(void *work)
{
    struct flush *flush = work;
    buf_release(&flush->page);
    free(flush);
}

static void go_on(struct client *client);

static void respond_delete(struct client *client, unsigned place, const struct reply *reply)
{
    struct flush *flush = client->task.work;
    (void)place;
    flush->deletions += reply->error == ERR_OK;
    if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND && flush->error != ERR_UNKNOWN)
        flush->error = reply->error;
}

static void respond_flush_page(struct client *client, unsigned place, const struct reply *reply)
{
    struct flush *flush = client->task.work;
    uint8_t *at = flush->next_key;
    (void)place;
    flush->error = reply->error;
    flush->next.slot = reply->cursor.slot;
    flush->next.key = slice_copy_to(&at, reply->cursor.key);
    buf_clear(&flush->page);
    buf_append_slice(&flush->page, reply->entries);
    flush->in = cursor_of(buf_slice(&flush->page));
}

static void respond_flushed(struct client *client, unsigned place, const struct reply *reply)
{
    struct flush *flush = client->task.work;
    struct cursor in = cursor_of(reply->value);
    struct result result;
    (void)place;
    flush->error = reply->error;
    if (result_next(&in, &result) && result.kind == RESULT_FAILED)
        flush->error = result.body.bytes[0];
    flush->deletions += flush->error == ERR_OK;
    flush->next.slot = SLOTS;
}

static void flush_at_once(struct client *client, uint32_t keyspace)
{
    struct slice name = slice_of_text("flushdb");
    struct buf program;
    buf_init(&program, RUN_BYTES_MAX);
    program_append_header(
        &program, &(struct program_header){.version = RESP2, .caller = client_caller(client)});
    program_append_command(&program, (struct arguments){&name, 1});
    struct request request = {.kind = REQUEST_RUN,
                              .keyspace = keyspace,
                              .run.for_primary = true,
                              .value = buf_slice(&program)};
    client_submit(client, 0, &request, respond_flushed);
    buf_release(&program);
}

static void delete_some(struct client *client)
{
    struct flush *flush = client->task.work;
    struct request request = {.kind = REQUEST_DELETE, .keyspace = flush->keyspace};
    struct list_entry entry;
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && list_entry_next(&flush->in, &entry); i++) {
        request.key = entry.key;
        client_submit(client, i, &request, respond_delete);
    }
}

static void respond_discarded(struct client *client, unsigned place, const struct reply *reply)
{
    struct flush *flush = client->task.work;
    (void)place;
    if (flush->error == ERR_OK)
        flush->error = reply->error;
}

// A search is refused if its shard has been split. Each of its slots then gets a settlement.
static void respond_searched(struct client *client, unsigned place, const struct reply *reply)
{
    struct flush *flush = client->task.work;
    (void)place;
    if (reply->error == ERR_OK)
        for (size_t i = 0; i < slot_list_count(reply->value); i++)
            slot_set_remove(&flush->pop_slots, slot_list_get(reply->value, i) % SLOTS);
    else if (reply->error != ERR_BUSY && flush->error == ERR_OK)
        flush->error = reply->error;
}

// Moves the lowest slot of `slots` and further ones of its shard to `list`. Returns their number.
static size_t take_slots_of_shard(struct slot_set *slots, const struct map_keyspace *keyspace,
                                  uint8_t *list)
{
    unsigned slot = slot_set_next(slots, 0);
    const struct replica_set *shard = map_keyspace_slot(keyspace, (uint16_t)slot);
    size_t count = 0;
    for (; count < SLOT_LIST_COUNT_MAX && slot_set_find(slots, &slot); slot++) {
        if (map_keyspace_slot(keyspace, (uint16_t)slot) != shard)
            continue;
        slot_list_put(list, count++, (uint16_t)slot);
        slot_set_remove(slots, slot);
    }
    return count;
}

static void search_some_slots(struct client *client, const struct map_keyspace *keyspace)
{
    struct flush *flush = client->task.work;
    uint8_t list[SLOT_LIST_COUNT_MAX * SLOT_LIST_ENTRY_BYTES];
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && !slot_set_is_empty(&flush->unsearched_slots);
         i++) {
        size_t count = take_slots_of_shard(&flush->unsearched_slots, keyspace, list);
        const struct request request =
            pop_search_request(flush->keyspace, slot_list_of(list, 0, count));
        client_submit(client, i, &request, respond_searched);
    }
}

static void discard_some_pops(struct client *client)
{
    struct flush *flush = client->task.work;
    unsigned slot = 0;
    struct buf value;
    buf_init(&value, RUN_BYTES_MAX);
    pop_settlement_add_discard(&value, permit_prefix(&client->access.permit));
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && slot_set_find(&flush->pop_slots, &slot); i++) {
        const struct request request =
            pop_settlement_request(flush->keyspace, (uint16_t)slot, buf_slice(&value));
        slot_set_remove(&flush->pop_slots, slot);
        client_submit(client, i, &request, respond_discarded);
    }
    buf_release(&value);
}

// The pending pops go before the keys, so that none puts its elements back after the flush. Returns
// false when none can be left.
static bool work_on_pops(struct client *client)
{
    const struct flush *flush = client->task.work;
    const struct map_keyspace *found =
        cluster_map_keyspace(host_map(client->resp->host), flush->keyspace);
    if (found == NULL || found->keyspace.options.pops != POPS_REDELIVER ||
        slot_set_is_empty(&flush->pop_slots))
        return false;
    if (slot_set_is_empty(&flush->unsearched_slots))
        discard_some_pops(client);
    else
        search_some_slots(client, found);
    return true;
}

static void begin_database(struct flush *flush)
{
    flush->next = (struct list_cursor){0};
    slot_set_fill(&flush->unsearched_slots);
    slot_set_fill(&flush->pop_slots);
}

// Advances to the next database that this node can serve, or to `end` if there is none.
static void move_on(struct client *client)
{
    struct flush *flush = client->task.work;
    struct database database = {0};
    begin_database(flush);
    do
        flush->keyspace++;
    while (flush->keyspace < flush->end &&
           (!database_of_keyspace(client->resp->host, flush->keyspace, &database) ||
            !database.is_here));
}

static void go_on(struct client *client)
{
    struct flush *flush = client->task.work;
    if (flush->error != ERR_OK) {
        client_fail_deleting(client, flush->error, flush->deletions);
        return;
    }
    if (cursor_left(&flush->in) == 0 && flush->next.slot == SLOTS)
        move_on(client);
    if (flush->keyspace >= flush->end) {
        writer_status(&client->out, "OK");
        return;
    }
    client_then(client, go_on);
    if (cursor_left(&flush->in) > 0) {
        delete_some(client);
        return;
    }
    if (keyspace_mode(host_map(client->resp->host), flush->keyspace) == MODE_ONE_PRIMARY &&
        client->access.permit.prefix_bytes == 0) {
        flush_at_once(client, flush->keyspace);
        return;
    }
    if (work_on_pops(client))
        return;
    struct request request = {.kind = REQUEST_LIST,
                              .keyspace = flush->keyspace,
                              .list.cursor = flush->next,
                              .list.limit = LIST_LIMIT_MAX};
    client_submit(client, 0, &request, respond_flush_page);
}

static void flush_begin(struct client *client, uint32_t first, uint32_t end)
{
    uint32_t keyspace = 0;
    bool is_good = client_argument_count(client) == 1 || client_argument_is(client, 1, "sync") ||
                   client_argument_is(client, 1, "async");
    if (!is_good || client_argument_count(client) > 2) {
        writer_error(&client->out, "ERR syntax error");
        return;
    }
    if (!client_keyspace(client, &keyspace))
        return;
    struct flush *flush = memory_zeroed(1, sizeof *flush);
    flush->keyspace = first;
    flush->end = end;
    flush->in = cursor_of(slice_of(NULL, 0));
    begin_database(flush);
    buf_init(&flush->page, SIZE_MAX / 2);
    client->task.work = flush;
    client->task.end_work = end_flush;
    go_on(client);
}

static void handle_flushdb(struct client *client)
{
    uint32_t keyspace = client_keyspace_id(client);
    flush_begin(client, keyspace, keyspace == KEYSPACE_NOT_CREATED ? keyspace : keyspace + 1);
}

// Whether the client's token applies to every database that FLUSHALL would empty.
static bool may_flush_all(const struct client *client, uint32_t end)
{
    struct database database;
    for (uint32_t i = 0; i < end; i++)
        if (database_of_keyspace(client->resp->host, i, &database) && database.is_here &&
            !permit_has_keyspace(&client->access.permit, i))
            return false;
    return true;
}

static void handle_flushall(struct client *client)
{
    const struct cluster_map *map = host_map(client->resp->host);
    uint32_t end = map == NULL ? 0 : map->next_keyspace_id;
    if (may_flush_all(client, end))
        flush_begin(client, 0, end);
    else
        client_refuse_scope(client);
}

const struct command flush_commands[] = {
    {"flushall", NULL, -1, WRITES | NO_MULTI, .serve = handle_flushall, .syntax = "[ASYNC|SYNC]",
     .summary = "Delete all keys of all databases"},
    {"flushdb", NULL, -1, WRITES, .serve = handle_flushdb, .syntax = "[ASYNC|SYNC]",
     .summary = "Delete all keys of the selected database"},
    {0},
};
