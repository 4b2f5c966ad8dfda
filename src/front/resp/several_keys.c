// MSET, MSETNX, RENAME, RENAMENX and COPY. Each runs as one atomic transaction (model/group.h).
#include "base/check.h"
#include "base/integer.h"
#include "front/resp/handlers.h"
#include "model/group.h"

enum { PARTS_BYTES_MAX = 2 * VALUE_BYTES_MAX };

static void ask_group(struct client *client, const struct request *first, struct buf *parts,
                      client_respond *respond)
{
    const struct request request = {.kind = REQUEST_GROUP,
                                    .keyspace = first->keyspace,
                                    .key = first->key,
                                    .value = buf_slice(parts)};
    if (parts->overflown || parts->length > VALUE_BYTES_MAX)
        client_fail(client, ERR_TOO_LARGE);
    else if (client_may_group(client))
        client_ask(client, 0, &request, respond);
    buf_release(parts);
}

// Sets `first` to the result of the transaction's first operation. Returns true for success, a
// failed condition or a missing key. For any other error, replies to the client and returns false.
static bool take_first(struct client *client, const struct reply *reply, struct reply *first)
{
    struct cursor replies = cursor_of(reply->value);
    *first = *reply;
    if (reply->error == ERR_OK && !group_reply_next(&replies, first))
        first->error = ERR_NOT_FOUND; // the reply contains no results
    if (first->error == ERR_OK || first->error == ERR_MISMATCH || first->error == ERR_NOT_FOUND)
        return true;
    client_fail(client, first->error);
    return false;
}

// --- MSET, MSETNX

static void respond_mset(struct client *client, unsigned place, const struct reply *reply)
{
    struct reply first;
    (void)place;
    if (take_first(client, reply, &first))
        writer_status(&client->out, "OK");
}

static void respond_first(struct client *client, unsigned place, const struct reply *reply)
{
    struct reply first;
    (void)place;
    if (take_first(client, reply, &first))
        writer_integer(&client->out, first.error == ERR_OK);
}

static void set_all(struct client *client, bool only_new, const char *name)
{
    size_t count = client_argument_count(client);
    struct group_part part = {.kind = GROUP_TEST, .request = {.kind = REQUEST_READ}};
    struct buf parts;
    if (count % 2 == 0) {
        writer_error(&client->out, "ERR wrong number of arguments for '%s' command", name);
        return;
    }
    buf_init(&parts, PARTS_BYTES_MAX);
    for (size_t i = 1; i < count; i += 2) {
        if (!client_key(client, i, &part.request)) {
            buf_release(&parts);
            return;
        }
        part.request.condition = CONDITION_ABSENT;
        if (only_new)
            group_part_append(&parts, &part);
    }
    part.kind = only_new ? GROUP_TESTED : GROUP_REQUEST;
    part.request = (struct request){.kind = REQUEST_PUT};
    for (size_t i = 1; i < count; i += 2) {
        (void)client_key(client, i, &part.request);
        part.request.value = client_argument(client, i + 1);
        group_part_append(&parts, &part);
    }
    part.request.key = client_argument(client, 1);
    ask_group(client, &part.request, &parts, only_new ? respond_first : respond_mset);
}

void handle_mset(struct client *client)
{
    set_all(client, false, "mset");
}

void handle_msetnx(struct client *client)
{
    set_all(client, true, "msetnx");
}

// --- RENAME, RENAMENX, COPY

static void ask_copy(struct client *client, enum group_part_kind kind, bool replaces,
                     client_respond *respond)
{
    struct group_part part = {.kind = kind, .request = {.kind = REQUEST_PUT}};
    struct buf parts;
    if (!client_key(client, 1, &part.request) || !client_key(client, 2, &part.request))
        return;
    part.source = client_argument(client, 1);
    part.request.condition = replaces ? CONDITION_NONE : CONDITION_ABSENT;
    buf_init(&parts, PARTS_BYTES_MAX);
    group_part_append(&parts, &part);
    ask_group(client, &part.request, &parts, respond);
}

static void respond_rename(struct client *client, unsigned place, const struct reply *reply)
{
    struct reply first;
    (void)place;
    if (!take_first(client, reply, &first))
        return;
    if (first.error == ERR_OK)
        writer_status(&client->out, "OK");
    else
        writer_error(&client->out, "ERR no such key");
}

void handle_rename(struct client *client)
{
    ask_copy(client, GROUP_MOVE, true, respond_rename);
}

static void respond_renamenx(struct client *client, unsigned place, const struct reply *reply)
{
    struct reply first;
    (void)place;
    if (!take_first(client, reply, &first))
        return;
    if (first.error == ERR_NOT_FOUND)
        writer_error(&client->out, "ERR no such key");
    else
        writer_integer(&client->out, first.error == ERR_OK);
}

void handle_renamenx(struct client *client)
{
    ask_copy(client, GROUP_MOVE, false, respond_renamenx);
}

// Parses the REPLACE and DB options of COPY. Replies with an error and returns false if an option
// is invalid or names another database.
static bool take_copy_options(struct client *client, bool *replaces)
{
    size_t count = client_argument_count(client);
    int64_t database = client->database;
    for (size_t i = 3; i < count; i++) {
        bool names_database = client_argument_is(client, i, "db") && i + 1 < count;
        *replaces |= client_argument_is(client, i, "replace");
        if (names_database && !integer_read(client_argument(client, ++i), &database)) {
            client_fail(client, ERR_NOT_INTEGER);
            return false;
        }
        if (!names_database && !client_argument_is(client, i, "replace")) {
            writer_error(&client->out, "ERR syntax error");
            return false;
        }
    }
    if (database != client->database)
        writer_error(&client->out, "ERR 'copy' to another database is not supported yet");
    return database == client->database;
}

void handle_copy(struct client *client)
{
    bool replaces = false;
    if (!take_copy_options(client, &replaces))
        return;
    if (slice_equal(client_argument(client, 1), client_argument(client, 2)))
        writer_error(&client->out, "ERR source and destination objects are the same");
    else
        ask_copy(client, GROUP_COPY, replaces, respond_first);
}
