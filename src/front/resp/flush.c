// FLUSHDB and FLUSHALL. They list the keys page by page and delete each key with a separate
// request, so other clients are served in between. Keys written during the flush may survive it.
#include "base/check.h"
#include "front/resp/handlers.h"

#include <stdlib.h>

struct flush {
    uint32_t database;
    uint32_t end;     // one past the last database that is emptied
    struct buf page;  // the current page of the database's key listing
    struct cursor in; // the entries of `page` that remain to be deleted
    struct list_cursor next;
    uint8_t next_key[KEY_BYTES_MAX];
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
    struct flush *flush = client->work;
    (void)place;
    if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND)
        flush->error = reply->error;
}

static void respond_page(struct client *client, unsigned place, const struct reply *reply)
{
    struct flush *flush = client->work;
    uint8_t *at = flush->next_key;
    (void)place;
    flush->error = reply->error;
    flush->next.slot = reply->cursor.slot;
    flush->next.key = slice_copy_to(&at, reply->cursor.key);
    buf_clear(&flush->page);
    buf_append_slice(&flush->page, reply->entries);
    flush->in = cursor_of(buf_slice(&flush->page));
}

static void delete_some(struct client *client)
{
    struct flush *flush = client->work;
    struct request request = {.kind = REQUEST_DELETE, .keyspace = flush->database};
    struct list_entry entry;
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && list_entry_next(&flush->in, &entry); i++) {
        request.key = entry.key;
        client_ask(client, i, &request, respond_delete);
    }
}

// Advances to the next database that this node can serve, or to `end` if there is none.
static void move_on(struct client *client)
{
    struct flush *flush = client->work;
    struct database database = {0};
    flush->next = (struct list_cursor){0};
    do
        flush->database++;
    while (flush->database < flush->end &&
           (!database_find(client->resp->host, flush->database, &database) || !database.is_here));
}

static void go_on(struct client *client)
{
    struct flush *flush = client->work;
    if (flush->error != ERR_OK) {
        client_fail(client, flush->error);
        return;
    }
    if (cursor_left(&flush->in) == 0 && flush->next.slot == SLOTS)
        move_on(client);
    if (flush->database >= flush->end) {
        writer_status(&client->out, "OK");
        return;
    }
    client_then(client, go_on);
    if (cursor_left(&flush->in) > 0) {
        delete_some(client);
        return;
    }
    struct request request = {.kind = REQUEST_LIST,
                              .keyspace = flush->database,
                              .cursor = flush->next,
                              .limit = LIST_LIMIT_MAX};
    client_ask(client, 0, &request, respond_page);
}

static void begin(struct client *client, uint32_t first, uint32_t end)
{
    struct request request = {.kind = REQUEST_LIST};
    bool is_good = client_argument_count(client) == 1 || client_argument_is(client, 1, "sync") ||
                   client_argument_is(client, 1, "async");
    if (!is_good || client_argument_count(client) > 2) {
        writer_error(&client->out, "ERR syntax error");
        return;
    }
    if (!client_keyspace(client, &request))
        return;
    struct flush *flush = memory_zeroed(1, sizeof *flush);
    flush->database = first;
    flush->end = end;
    flush->in = cursor_of(slice_of(NULL, 0));
    buf_init(&flush->page, SIZE_MAX / 2);
    client->work = flush;
    client->end_work = end_flush;
    go_on(client);
}

void handle_flushdb(struct client *client)
{
    begin(client, client->database, client->database + 1);
}

// Whether the client's token applies to every database that FLUSHALL would empty.
static bool may_flush_all(const struct client *client, uint32_t end)
{
    struct database database;
    for (uint32_t i = 0; i < end; i++)
        if (database_find(client->resp->host, i, &database) && database.is_here &&
            !permit_has_keyspace(&client->access.permit, i))
            return false;
    return true;
}

void handle_flushall(struct client *client)
{
    const struct cluster_map *map = host_map(client->resp->host);
    uint32_t end = map == NULL ? 0 : databases_end(map);
    if (may_flush_all(client, end))
        begin(client, 0, end);
    else
        commands_refuse_scope(client);
}
