#include "front/resp/admin/client_control.h"

#include "base/integer.h"
#include "front/resp/admin/client_filter.h"
#include "front/resp/pubsub/broker.h"

enum { CONTROL_QUOTED_BYTES_MAX = 128 };

// --- filters

static bool read_type(struct client *client, struct slice name, enum client_type *type)
{
    if (argument_is(name, "normal"))
        *type = TYPE_NORMAL;
    else if (argument_is(name, "pubsub"))
        *type = TYPE_PUBSUB;
    else if (argument_is(name, "master") || argument_is(name, "replica") ||
             argument_is(name, "slave"))
        *type = TYPE_REPLICATION; // replication does not use Redis connections, so none matches
    else {
        writer_error(
            &client->out, "ERR Unknown client type '%.*s'",
            (int)(name.length < CONTROL_QUOTED_BYTES_MAX ? name.length : CONTROL_QUOTED_BYTES_MAX),
            (const char *)name.bytes);
        return false;
    }
    return true;
}

static bool read_positive(struct client *client, struct slice text, const char *what, uint64_t *out)
{
    int64_t value = 0;
    if (!integer_read(text, &value) || value <= 0) {
        writer_error(&client->out, "ERR %s should be greater than 0", what);
        return false;
    }
    *out = (uint64_t)value;
    return true;
}

// Reads the ids from argument `*i` on, and advances `*i` past them.
static bool read_ids(struct client *client, size_t *i, struct buf *ids)
{
    uint64_t id = 0;
    int64_t next = 0;
    do {
        if (!read_positive(client, client_argument(client, (*i)++), "client-id", &id))
            return false;
        buf_append_u64_be(ids, id);
    } while (*i < client_argument_count(client) &&
             integer_read(client_argument(client, *i), &next));
    return true;
}

// Reads the option at argument `i`, which has one value.
static bool read_option(struct client *client, size_t i, struct client_filter *filter)
{
    struct slice value = client_argument(client, i + 1);
    if (client_argument_is(client, i, "maxage"))
        return read_positive(client, value, "maxage", &filter->min_age_s);
    if (client_argument_is(client, i, "type"))
        return read_type(client, value, &filter->type);
    if (client_argument_is(client, i, "addr")) {
        filter->address = value;
    } else if (client_argument_is(client, i, "laddr")) {
        filter->local_address = value;
    } else if (client_argument_is(client, i, "user")) {
        filter->user = value;
    } else if (client_argument_is(client, i, "skipme") &&
               (argument_is(value, "yes") || argument_is(value, "no"))) {
        filter->skipped_id = argument_is(value, "yes") ? client->id : 0;
    } else {
        writer_error(&client->out, "ERR syntax error");
        return false;
    }
    return true;
}

// Reads the options of LIST or KILL. Replies with an error and returns false if one is invalid.
static bool read_filter(struct client *client, struct buf *ids, struct client_filter *filter)
{
    for (size_t i = 2; i < client_argument_count(client);) {
        if (i + 1 == client_argument_count(client)) {
            writer_error(&client->out, "ERR syntax error");
            return false;
        }
        bool is_id = client_argument_is(client, i++, "id");
        if (!(is_id ? read_ids(client, &i, ids) : read_option(client, i++ - 1, filter)))
            return false;
    }
    if (ids->length > 0) {
        client_filter_sort_ids(ids);
        filter->ids = buf_slice(ids);
    }
    return true;
}

static void submit(struct client *client, const struct client_filter *filter, query_finish *finish)
{
    bool is_list = filter->action == ACTION_LIST;
    struct buf encoded;
    struct client_filter restricted = *filter;
    client_filter_restrict(&restricted, client);
    buf_init(&encoded, 2 * (size_t)COMMAND_BYTES_MAX);
    client_filter_encode(&encoded, &restricted);
    query_begin(client, is_list ? QUERY_CLIENT_LIST : QUERY_CLIENT_CONTROL, finish);
    query_add_name(client->query, buf_slice(&encoded));
    client->query->is_local |=
        !is_list && filter->ids.bytes == NULL && filter->address.bytes == NULL;
    buf_release(&encoded);
}

static void submit_with_options(struct client *client, struct client_filter filter,
                                query_finish *finish)
{
    struct buf ids;
    buf_init(&ids, COMMAND_BYTES_MAX);
    if (read_filter(client, &ids, &filter))
        submit(client, &filter, finish);
    buf_release(&ids);
}

// --- CLIENT LIST, KILL and UNBLOCK

static void finish_list(struct client *client, const struct query *query)
{
    writer_report(&client->out, buf_slice(&query->text));
}

void client_control_list(struct client *client)
{
    // A public Sentinel port must not reveal the applications' connections.
    if (!client_has_token(client))
        writer_error(&client->out, "NOAUTH Authentication required.");
    else
        submit_with_options(client, (struct client_filter){.action = ACTION_LIST}, finish_list);
}

static void finish_count(struct client *client, const struct query *query)
{
    writer_integer(&client->out, (int64_t)query->counts[0]);
}

static void finish_kill_one(struct client *client, const struct query *query)
{
    if (query->counts[0] > 0)
        writer_status(&client->out, "OK");
    else
        writer_error(&client->out, "ERR No such client");
}

void client_control_kill(struct client *client)
{
    struct client_filter filter = {.action = ACTION_KILL};
    if (client_argument_count(client) == 3) { // the old syntax, CLIENT KILL ip:port
        filter.address = client_argument(client, 2);
        submit(client, &filter, finish_kill_one);
    } else {
        filter.skipped_id = client->id;
        submit_with_options(client, filter, finish_count);
    }
}

void client_control_unblock(struct client *client)
{
    size_t count = client_argument_count(client);
    bool with_error = count > 3 && client_argument_is(client, 3, "error");
    int64_t id = 0;
    uint8_t encoded_id[sizeof id];
    if (count > 4 || (count == 4 && !with_error && !client_argument_is(client, 3, "timeout"))) {
        writer_error(&client->out, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        return;
    }
    if (!integer_read(client_argument(client, 2), &id)) {
        client_fail(client, ERR_NOT_INTEGER);
        return;
    }
    put_be(encoded_id, sizeof encoded_id, (uint64_t)id);
    submit(
        client,
        &(struct client_filter){.action = with_error ? ACTION_UNBLOCK_WITH_ERROR : ACTION_UNBLOCK,
                                .ids = slice_of(encoded_id, sizeof encoded_id)},
        finish_count);
}

// --- CLIENT REPLY

void client_control_reply(struct client *client)
{
    if (client_argument_is(client, 2, "on")) {
        client->reply_mode = REPLY_ON;
        writer_status(&client->out, "OK");
    } else if (client_argument_is(client, 2, "off")) {
        client->reply_mode = REPLY_OFF;
    } else if (!client_argument_is(client, 2, "skip")) {
        writer_error(&client->out, "ERR syntax error");
    } else if (client->reply_mode != REPLY_OFF) {
        client->reply_mode = REPLY_SKIP_NEXT;
    }
}
