#include "front/resp/client_control.h"

#include "base/integer.h"
#include "front/resp/client_socket.h"

enum { QUOTED_BYTES_MAX = 128 };

static bool may_control(const struct client *client, const struct client *other)
{
    const struct permit *permit = &client->access.permit;
    return (role_includes(permit->role, ROLE_ADMIN) && !permit_is_limited(permit)) ||
           (other->has_token && strcmp(permit->name, other->access.permit.name) == 0);
}

// --- CLIENT KILL

enum client_type { TYPE_ANY, TYPE_NORMAL, TYPE_PUBSUB, TYPE_REPLICATION };

// The filter of CLIENT KILL. A connection must match all fields. A field that is 0 or NULL matches
// any connection.
struct filter {
    int64_t id;
    int64_t min_age_s;
    enum client_type type;
    const struct slice *address;
    const struct slice *local_address;
    const struct slice *user;
    bool skips_caller;
};

static bool has_address(const struct client *client, bool is_peer, const struct slice *wanted)
{
    char address[CLIENT_ADDRESS_BYTES];
    if (wanted == NULL)
        return true;
    client_address(client, is_peer, address);
    return slice_equal(slice_of_text(address), *wanted);
}

static bool matches(const struct filter *filter, const struct client *client)
{
    enum client_type type = list_empty(&client->subscriptions) ? TYPE_NORMAL : TYPE_PUBSUB;
    uint64_t age_s = (resp_now_us(client->resp) - client->since_us) / 1000000;
    struct slice user = slice_of_text(access_name(&client->access));
    return (filter->id == 0 || (uint64_t)filter->id == client->id) &&
           (filter->type == TYPE_ANY || filter->type == type) &&
           age_s >= (uint64_t)filter->min_age_s &&
           (filter->user == NULL || slice_equal(*filter->user, user)) &&
           has_address(client, true, filter->address) &&
           has_address(client, false, filter->local_address);
}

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
        writer_error(&client->out, "ERR Unknown client type '%.*s'",
                     (int)(name.length < QUOTED_BYTES_MAX ? name.length : QUOTED_BYTES_MAX),
                     (const char *)name.bytes);
        return false;
    }
    return true;
}

static bool read_positive(struct client *client, struct slice text, const char *what, int64_t *out)
{
    if (integer_read(text, out) && *out > 0)
        return true;
    writer_error(&client->out, "ERR %s should be greater than 0", what);
    return false;
}

// Reads the option at argument `i`. Replies with an error and returns false if it is invalid.
static bool read_option(struct client *client, size_t i, struct filter *filter)
{
    if (i + 1 == client_argument_count(client)) {
        writer_error(&client->out, "ERR syntax error");
        return false;
    }
    const struct slice *value = &client->arguments.items[i + 1];
    if (client_argument_is(client, i, "id"))
        return read_positive(client, *value, "client-id", &filter->id);
    if (client_argument_is(client, i, "maxage"))
        return read_positive(client, *value, "maxage", &filter->min_age_s);
    if (client_argument_is(client, i, "type"))
        return read_type(client, *value, &filter->type);
    if (client_argument_is(client, i, "addr")) {
        filter->address = value;
    } else if (client_argument_is(client, i, "laddr")) {
        filter->local_address = value;
    } else if (client_argument_is(client, i, "user")) {
        filter->user = value;
    } else if (client_argument_is(client, i, "skipme") &&
               (argument_is(*value, "yes") || argument_is(*value, "no"))) {
        filter->skips_caller = argument_is(*value, "yes");
    } else {
        writer_error(&client->out, "ERR syntax error");
        return false;
    }
    return true;
}

static int64_t kill_matching(struct client *client, const struct filter *filter)
{
    struct list *all = &client->resp->clients;
    int64_t count = 0;
    for (struct list *at = all->next; at != all; at = at->next) {
        struct client *other = LIST_ITEM(at, struct client, link);
        if (other->is_broken || (other == client && filter->skips_caller) ||
            !may_control(client, other) || !matches(filter, other))
            continue;
        if (other == client)
            client->ends_after_command = true;
        else
            client_disconnect(other);
        count++;
    }
    return count;
}

void client_control_kill(struct client *client)
{
    struct filter filter = {.skips_caller = true};
    if (client_argument_count(client) == 3) { // the old syntax, CLIENT KILL ip:port
        if (kill_matching(client, &(struct filter){.address = &client->arguments.items[2]}) > 0)
            writer_status(&client->out, "OK");
        else
            writer_error(&client->out, "ERR No such client");
        return;
    }
    for (size_t i = 2; i < client_argument_count(client); i += 2)
        if (!read_option(client, i, &filter))
            return;
    writer_integer(&client->out, kill_matching(client, &filter));
}

// --- CLIENT UNBLOCK

void client_control_unblock(struct client *client)
{
    struct list *all = &client->resp->clients;
    size_t count = client_argument_count(client);
    bool with_error = count > 3 && client_argument_is(client, 3, "error");
    bool is_unblocked = false;
    int64_t id = 0;
    if (count > 4 || (count == 4 && !with_error && !client_argument_is(client, 3, "timeout"))) {
        writer_error(&client->out, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        return;
    }
    if (!integer_read(client_argument(client, 2), &id)) {
        client_fail(client, ERR_NOT_INTEGER);
        return;
    }
    for (struct list *at = all->next; at != all; at = at->next) {
        struct client *other = LIST_ITEM(at, struct client, link);
        if (other->id == (uint64_t)id && may_control(client, other))
            is_unblocked = batch_unblock(other, with_error);
    }
    writer_integer(&client->out, is_unblocked);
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
