#include "front/resp/keys/watches.h"

#include "base/check.h"

#include <stdlib.h>

enum { WATCHED_BYTES_MAX = 16 << 20 };

void watches_clear(struct client *client)
{
    buf_release(&client->watches->keys);
    client->watches->failed = 0;
}

static bool next_watch(struct cursor *in, uint32_t *keyspace, struct watch *watch)
{
    *keyspace = cursor_u32_be(in);
    return watch_next(in, watch);
}

static void append_watch(struct buf *out, uint32_t keyspace, const struct watch *watch)
{
    buf_append_u32_be(out, keyspace);
    watch_append(out, watch);
}

bool watches_are_all_in(const struct client *client, uint32_t keyspace)
{
    struct cursor in = cursor_of(buf_slice(&client->watches->keys));
    struct watch watch;
    uint32_t id = 0;
    while (next_watch(&in, &id, &watch))
        if (id != keyspace)
            return false;
    return true;
}

uint32_t watches_first_keyspace(const struct client *client)
{
    struct cursor in = cursor_of(buf_slice(&client->watches->keys));
    CHECK(cursor_left(&in) > 0);
    return cursor_u32_be(&in);
}

void watches_take(struct client *client, uint32_t keyspace, struct buf *out)
{
    struct buf old = client->watches->keys;
    struct cursor in = cursor_of(buf_slice(&old));
    struct watch watch;
    uint32_t id = 0;
    buf_init(&client->watches->keys, WATCHED_BYTES_MAX);
    while (next_watch(&in, &id, &watch)) {
        if (id == keyspace)
            watch_append(out, &watch);
        else
            append_watch(&client->watches->keys, id, &watch);
    }
    buf_release(&old);
}

// The progress of a WATCH command, which reads several keys at a time.
struct watching {
    uint32_t keyspace;
    size_t next; // the next argument to read
    size_t base; // index of the first argument in the current round of concurrent reads
    enum err error;
};

static void respond_watch(struct client *client, unsigned place, const struct reply *reply)
{
    struct watching *watching = client->task.work;
    struct watch watch = {.key = client_argument(client, watching->base + place),
                          .exists = reply->error == ERR_OK || reply->error == ERR_TYPE,
                          .stamp = reply->stamp};
    if (watch.exists || reply->error == ERR_NOT_FOUND)
        append_watch(&client->watches->keys, watching->keyspace, &watch);
    else
        watching->error = reply->error;
}

static void watch_some(struct client *client)
{
    struct watching *watching = client->task.work;
    struct request request = {
        .kind = REQUEST_READ, .keyspace = watching->keyspace, .item.condition = CONDITION_ABSENT};
    size_t count = client_argument_count(client);
    if (client->watches->keys.overflown) {
        writer_error(&client->out, "ERR the watched keys exceed the limit of %d bytes",
                     WATCHED_BYTES_MAX);
    } else if (watching->error != ERR_OK) {
        client_fail(client, watching->error);
    } else if (watching->next == count) {
        client->watches->failed--;
        writer_status(&client->out, "OK");
    } else {
        watching->base = watching->next;
        client_then(client, watch_some);
        for (unsigned i = 0; i < CLIENT_ASKED_MAX && watching->next < count; i++) {
            request.key = client_argument(client, watching->next++);
            client_submit(client, i, &request, respond_watch);
        }
    }
}

static void handle_watch(struct client *client)
{
    uint32_t keyspace = 0;
    if (client->transaction != NULL) {
        writer_error(&client->out, "ERR WATCH inside MULTI is not allowed");
        return;
    }
    client->watches->failed++; // watch_some undoes this increment once every key has been read
    if (!client_keyspace(client, &keyspace))
        return;
    for (size_t i = 1; i < client_argument_count(client); i++)
        if (!client_check_key(client, keyspace, client_argument(client, i)))
            return;
    struct watching *watching = memory_new(sizeof *watching);
    *watching = (struct watching){.keyspace = keyspace, .next = 1};
    client->task.work = watching;
    client->task.end_work = free;
    client->watches->keys.max = WATCHED_BYTES_MAX;
    watch_some(client);
}

static void handle_unwatch(struct client *client)
{
    watches_clear(client);
    writer_status(&client->out, "OK");
}

const struct command watch_commands[] = {
    {"unwatch", NULL, 1, 0, .serve = handle_unwatch, .syntax = "",
     .summary = "Forget the watched keys"},
    {"watch",
     NULL,
     -2,
     IMMEDIATE,
     {1, -1, 1},
     .serve = handle_watch,
     .syntax = "key [key ...]",
     .summary = "Make the next transaction fail if one of the keys changes"},
    {0},
};
