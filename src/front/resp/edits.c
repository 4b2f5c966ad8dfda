// Read-modify-write commands such as INCR and APPEND, and commands that return the value they
// replace. The key's primary executes each one atomically and at most once.
#include "base/integer.h"
#include "front/resp/handlers.h"

static void respond_number(struct client *client, unsigned place, const struct reply *reply)
{
    int64_t number = 0;
    (void)place;
    if (reply->error == ERR_OK && integer_read(reply->value, &number))
        writer_integer(&client->out, number);
    else
        client_fail(client, reply->error);
}

// --- INCR, DECR and their variants

static void add(struct client *client, int64_t amount)
{
    char text[INTEGER_TEXT_BYTES_MAX];
    struct request request = {.kind = REQUEST_PUT,
                              .edit = EDIT_ADD,
                              .value = slice_of(text, integer_write(amount, text))};
    if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_number);
}

void handle_incr(struct client *client)
{
    add(client, 1);
}

void handle_decr(struct client *client)
{
    add(client, -1);
}

void handle_incrby(struct client *client)
{
    int64_t amount = 0;
    if (integer_read(client_argument(client, 2), &amount))
        add(client, amount);
    else
        client_fail(client, ERR_NOT_INTEGER);
}

void handle_decrby(struct client *client)
{
    int64_t amount = 0;
    if (!integer_read(client_argument(client, 2), &amount))
        client_fail(client, ERR_NOT_INTEGER);
    else if (amount == INT64_MIN)
        writer_error(&client->out, "ERR decrement would overflow");
    else
        add(client, -amount);
}

static void respond_decimal(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK)
        writer_bytes(&client->out, reply->value);
    else if (reply->error == ERR_NOT_INTEGER)
        writer_error(&client->out, "ERR value is not a valid float");
    else
        client_fail(client, reply->error);
}

void handle_incrbyfloat(struct client *client)
{
    struct request request = {.kind = REQUEST_PUT, .edit = EDIT_ADD_DECIMAL};
    if (client_value(client, 2, &request.value) && client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_decimal);
}

// --- APPEND and SETRANGE

void handle_append(struct client *client)
{
    struct request request = {.kind = REQUEST_PUT, .edit = EDIT_APPEND};
    if (client_value(client, 2, &request.value) && client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_number);
}

void handle_setrange(struct client *client)
{
    struct request request = {.kind = REQUEST_PUT, .edit = EDIT_OVERWRITE};
    int64_t at = 0;
    if (!integer_read(client_argument(client, 2), &at)) {
        client_fail(client, ERR_NOT_INTEGER);
    } else if (at < 0) {
        writer_error(&client->out, "ERR offset is out of range");
    } else if (client_argument(client, 3).length == 0) {
        handle_strlen(client); // an empty write must not create the key
    } else if (at > VALUE_BYTES_MAX) {
        client_fail(client, ERR_TOO_LARGE);
    } else if (client_value(client, 3, &request.value) && client_key(client, 1, &request)) {
        request.edit_at = (uint32_t)at;
        client_ask(client, 0, &request, respond_number);
    }
}

// --- commands that return the previous value

void respond_former(struct client *client, unsigned place, const struct reply *reply)
{
    bool is_told = reply->error == ERR_OK || reply->error == ERR_MISMATCH;
    (void)place;
    if (is_told && reply->existed)
        writer_bytes(&client->out, reply->value);
    else if (is_told || reply->error == ERR_NOT_FOUND)
        writer_null(&client->out);
    else
        client_fail(client, reply->error);
}

void handle_getset(struct client *client)
{
    struct request request = {.kind = REQUEST_PUT, .tells_former = true};
    if (client_value(client, 2, &request.value) && client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_former);
}

void handle_getdel(struct client *client)
{
    struct request request = {.kind = REQUEST_DELETE, .tells_former = true};
    if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_former);
}

// --- conditional deletes

static void respond_delifeq(struct client *client, unsigned place, const struct reply *reply)
{
    bool is_kept = reply->error == ERR_MISMATCH || reply->error == ERR_NOT_FOUND;
    (void)place;
    if (reply->error == ERR_OK || is_kept)
        writer_integer(&client->out, !is_kept);
    else
        client_fail(client, reply->error);
}

void handle_delex(struct client *client)
{
    struct request request = {.kind = REQUEST_DELETE};
    size_t count = client_argument_count(client);
    if (count == 4 && client_argument_is(client, 2, "ifeq")) {
        request.condition = CONDITION_VALUE;
    } else if (count == 4 && client_argument_is(client, 2, "ifne")) {
        request.condition = CONDITION_OTHER;
    } else if (count != 2) {
        writer_error(&client->out, "ERR syntax error");
        return;
    }
    if ((count == 2 || client_value(client, 3, &request.comparand)) &&
        client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_delifeq);
}

void handle_delifeq(struct client *client)
{
    struct request request = {.kind = REQUEST_DELETE, .condition = CONDITION_VALUE};
    if (client_value(client, 2, &request.comparand) && client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_delifeq);
}
