#include "front/resp/keys/each_key.h"

#include "base/check.h"
#include "front/resp/keys/assembly.h"
#include "front/resp/pubsub/topics.h"

#include <stdlib.h>

struct found {
    bool is_there;
    bool is_miss;
    struct buf value; // the key's value; filled only for MGET
};

struct each {
    enum request_kind kind;
    uint32_t keyspace;
    bool wants_values;
    size_t next; // index of the next argument to request
    int64_t count;
    size_t value_bytes;
    bool is_discarded; // the values did not fit, and must be requested again
    enum err error;    // ERR_UNKNOWN if any request returned it, otherwise the last error
    struct writer values;
    struct found found[CLIENT_ASKED_MAX];
};

static void discard_values(struct each *each)
{
    for (unsigned i = 0; i < CLIENT_ASKED_MAX; i++)
        buf_release(&each->found[i].value);
    buf_release(&each->values.bytes);
    each->is_discarded = true;
}

static void end_each(void *work)
{
    discard_values(work);
    free(work);
}

static void each_key_respond(struct client *client, unsigned place, const struct reply *reply)
{
    struct each *each = client->task.work;
    struct found *found = &each->found[place];
    // The key exists, but holds a collection or a string that is too long to be returned.
    bool lacks_value =
        reply->error == ERR_TYPE ||
        (reply->error == ERR_TOO_LARGE && !each->wants_values && !stamp_is_zero(reply->stamp));
    found->is_there = reply->error == ERR_OK && (each->kind == REQUEST_READ || reply->existed);
    found->is_miss = each->kind == REQUEST_READ && reply->error == ERR_NOT_FOUND;
    each->count += found->is_there || lacks_value;
    each->value_bytes += each->wants_values ? reply->value.length : 0;
    if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND && !lacks_value)
        each->error = each->error == ERR_UNKNOWN ? ERR_UNKNOWN : reply->error;
    else if (each->value_bytes > assembly_bytes_max(client))
        each->error = ERR_TOO_LARGE;
    else if (each->is_discarded || !assembly_resize(client, each->value_bytes))
        discard_values(each);
    else if (found->is_there && each->wants_values)
        buf_append_slice(&found->value, reply->value);
}

static void write_found(struct each *each, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (each->found[i].is_there)
            writer_bytes(&each->values, buf_slice(&each->found[i].value));
        else
            writer_null(&each->values);
        buf_release(&each->found[i].value);
    }
}

static void answer(struct client *client)
{
    struct each *each = client->task.work;
    if (each->error == ERR_TOO_LARGE) {
        writer_error(&client->out,
                     "ERR the values exceed the reply limit of %zu bytes: request fewer keys",
                     assembly_bytes_max(client));
    } else if (each->error != ERR_OK) {
        client_fail_deleting(client, each->error,
                             each->kind == REQUEST_DELETE ? (uint64_t)each->count : 0);
    } else if (each->wants_values) {
        writer_array(&client->out, client_argument_count(client) - 1);
        buf_append_slice(&client->out.bytes, buf_slice(&each->values.bytes));
    } else {
        writer_integer(&client->out, each->count);
    }
}

static void ask_some(struct client *client);

static void each_key_start_over(struct client *client)
{
    struct each *each = client->task.work;
    each->next = 1;
    each->value_bytes = 0;
    each->is_discarded = false;
    if (assembly_await_priority(client, each_key_start_over))
        ask_some(client);
}

static void take_some(struct client *client)
{
    struct each *each = client->task.work;
    if (each->is_discarded && each->error == ERR_OK) {
        each_key_start_over(client);
        return;
    }
    unsigned asked = (unsigned)((each->next - 2) % CLIENT_ASKED_MAX) + 1;
    for (unsigned i = 0; i < asked && topics_want_misses(client->resp); i++)
        if (each->found[i].is_miss)
            topics_deliver_miss(client, each->keyspace,
                                client_argument(client, each->next - asked + i));
    if (each->wants_values)
        write_found(each, asked);
    if (each->next < client_argument_count(client) && each->error == ERR_OK)
        ask_some(client);
    else
        answer(client);
}

static void ask_some(struct client *client)
{
    struct each *each = client->task.work;
    struct request request = {.kind = each->kind, .keyspace = each->keyspace};
    size_t count = client_argument_count(client);
    client_then(client, take_some);
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && each->next < count; i++) {
        request.key = client_argument(client, each->next++);
        client_submit(client, i, &request, each_key_respond);
    }
}

static void each_key_begin(struct client *client, uint32_t keyspace, enum request_kind kind,
                           bool wants_values)
{
    for (size_t i = 1; i < client_argument_count(client); i++)
        if (!client_check_key(client, keyspace, client_argument(client, i)))
            return;
    struct each *each = memory_zeroed(1, sizeof *each);
    *each =
        (struct each){.kind = kind, .keyspace = keyspace, .wants_values = wants_values, .next = 1};
    writer_init(&each->values);
    each->values.version = client->out.version;
    for (unsigned i = 0; i < CLIENT_ASKED_MAX; i++)
        buf_init(&each->found[i].value, STRING_BYTES_MAX);
    client->task.work = each;
    client->task.end_work = end_each;
    ask_some(client);
}

bool each_key_serve(struct client *client, uint32_t keyspace)
{
    if (client_argument_is(client, 0, "mget"))
        each_key_begin(client, keyspace, REQUEST_READ, true);
    else if (client_argument_is(client, 0, "exists") || client_argument_is(client, 0, "touch"))
        each_key_begin(client, keyspace, REQUEST_READ, false);
    else if (client_argument_is(client, 0, "del") || client_argument_is(client, 0, "unlink"))
        each_key_begin(client, keyspace, REQUEST_DELETE, false);
    else
        return false;
    return true;
}
