// Commands that read or set one string value: GET, STRLEN, GETRANGE, SET and SETNX.
#include "base/integer.h"
#include "front/resp/expiry.h"
#include "front/resp/handlers.h"

// --- reads

static void respond_get(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK)
        writer_bytes(&client->out, reply->value);
    else if (reply->error == ERR_NOT_FOUND)
        writer_null(&client->out);
    else
        client_fail(client, reply->error);
}

void handle_get(struct client *client)
{
    client_read(client, respond_get);
}

static void respond_strlen(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK || reply->error == ERR_NOT_FOUND)
        writer_integer(&client->out, (int64_t)reply->value.length);
    else
        client_fail(client, reply->error);
}

void handle_strlen(struct client *client)
{
    client_read(client, respond_strlen);
}

// Converts a GETRANGE index to a byte offset. A negative index counts from the end of the value.
static int64_t place_in(int64_t at, int64_t length)
{
    return at >= 0 ? at : at + length < 0 ? 0 : at + length;
}

static void respond_getrange(struct client *client, unsigned place, const struct reply *reply)
{
    int64_t first = 0;
    int64_t last = 0;
    int64_t length = (int64_t)reply->value.length;
    (void)place;
    if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND) {
        client_fail(client, reply->error);
        return;
    }
    (void)integer_read(client_argument(client, 2), &first);
    (void)integer_read(client_argument(client, 3), &last);
    bool is_before = first < 0 && last < 0 && first > last;
    first = place_in(first, length);
    last = place_in(last, length);
    last = last < length ? last : length - 1;
    if (is_before || first > last)
        writer_text(&client->out, "");
    else
        writer_bytes(&client->out,
                     slice_of(reply->value.bytes + first, (size_t)(last - first + 1)));
}

void handle_getrange(struct client *client)
{
    int64_t number = 0;
    if (integer_read(client_argument(client, 2), &number) &&
        integer_read(client_argument(client, 3), &number))
        client_read(client, respond_getrange);
    else
        writer_error(&client->out, "ERR value is not an integer or out of range");
}

// --- writes

static void respond_set(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK)
        writer_status(&client->out, "OK");
    else if (reply->error == ERR_MISMATCH)
        writer_null(&client->out);
    else
        client_fail(client, reply->error);
}

// Parses the SET option at argument `*i` (NX, XX, IFEQ, IFNE, GET or KEEPTTL) and advances `*i`
// past it. Returns false if the option is unknown, lacks its value or conflicts with an earlier
// one.
static bool take_option(struct client *client, size_t *i, struct request *request)
{
    bool has_next = *i + 1 < client_argument_count(client);
    enum condition condition = client_argument_is(client, *i, "nx")     ? CONDITION_ABSENT
                               : client_argument_is(client, *i, "xx")   ? CONDITION_PRESENT
                               : client_argument_is(client, *i, "ifeq") ? CONDITION_VALUE
                               : client_argument_is(client, *i, "ifne") ? CONDITION_OTHER
                                                                        : CONDITION_NONE;
    bool compares = condition == CONDITION_VALUE || condition == CONDITION_OTHER;
    if (compares && has_next)
        request->comparand = client_argument(client, ++*i);
    else if (compares)
        return false;
    if (condition != CONDITION_NONE && request->condition != CONDITION_NONE)
        return false;
    if (condition != CONDITION_NONE)
        request->condition = condition;
    else if (client_argument_is(client, *i, "get"))
        request->tells_former = true;
    else if (!client_argument_is(client, *i, "keepttl") || request_has_expiry(request))
        return false;
    else
        request->keeps_expiry = true;
    ++*i;
    return true;
}

void handle_set(struct client *client)
{
    struct request request = {.kind = REQUEST_PUT};
    for (size_t i = 3; i < client_argument_count(client);) {
        enum expiry_option taken = expiry_option_take(client, "set", &i, &request);
        if (taken == EXPIRY_OPTION_REFUSED)
            return;
        if (taken == EXPIRY_OPTION_NONE && !take_option(client, &i, &request)) {
            writer_error(&client->out, "ERR syntax error");
            return;
        }
    }
    if (client_value(client, 2, &request.value) && client_key(client, 1, &request))
        client_ask(client, 0, &request, request.tells_former ? respond_former : respond_set);
}

void handle_setnx(struct client *client)
{
    struct request request = {.kind = REQUEST_PUT, .condition = CONDITION_ABSENT};
    if (client_value(client, 2, &request.value) && client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_changed);
}
