// DUMP and RESTORE, in a format that is compatible with Redis.
#include "base/check.h"
#include "base/integer.h"
#include "core/command/dump.h"
#include "front/resp/expiry.h"
#include "front/resp/handlers.h"

#include <stdlib.h>

enum { DUMP_BYTES_MAX = VALUE_BYTES_MAX + 64 };

static void respond_dump(struct client *client, unsigned place, const struct reply *reply)
{
    struct buf bytes;
    (void)place;
    if (reply->error == ERR_NOT_FOUND) {
        writer_null(&client->out);
    } else if (reply->error != ERR_OK) {
        client_fail(client, reply->error);
    } else {
        buf_init(&bytes, DUMP_BYTES_MAX);
        dump_write(&bytes, reply->value);
        writer_bytes(&client->out, buf_slice(&bytes));
        buf_release(&bytes);
    }
}

void handle_dump(struct client *client)
{
    struct request request = {.kind = REQUEST_READ};
    if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_dump);
}

static void respond_restore(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK)
        writer_status(&client->out, "OK");
    else if (reply->error == ERR_MISMATCH)
        writer_error(&client->out, "BUSYKEY Target key name already exists.");
    else
        client_fail(client, reply->error);
}

// IDLETIME and FREQ are accepted and ignored, because keys are never evicted.
static bool take_options(struct client *client, struct request *request, bool *is_absolute)
{
    size_t count = client_argument_count(client);
    int64_t number = 0;
    for (size_t i = 4; i < count; i++) {
        bool has_number =
            client_argument_is(client, i, "idletime") || client_argument_is(client, i, "freq");
        if (client_argument_is(client, i, "replace"))
            request->condition = CONDITION_NONE;
        else if (client_argument_is(client, i, "absttl"))
            *is_absolute = true;
        else if (!has_number || ++i == count || !integer_read(client_argument(client, i), &number))
            return false;
    }
    return true;
}

void handle_restore(struct client *client)
{
    struct request request = {.kind = REQUEST_PUT, .condition = CONDITION_ABSENT};
    struct buf value;
    int64_t ttl_ms = 0;
    bool is_absolute = false;
    if (!take_options(client, &request, &is_absolute)) {
        writer_error(&client->out, "ERR syntax error");
        return;
    }
    if (!integer_read(client_argument(client, 2), &ttl_ms)) {
        client_fail(client, ERR_NOT_INTEGER);
        return;
    }
    if (ttl_ms < 0) {
        writer_error(&client->out, "ERR Invalid TTL value, must be >= 0");
        return;
    }
    if (ttl_ms > 0)
        expiry_set(&request, is_absolute, ttl_ms);
    buf_init(&value, VALUE_BYTES_MAX);
    enum err error = dump_read(client_argument(client, 3), &value);
    request.value = buf_slice(&value);
    if (error == ERR_CORRUPT)
        writer_error(&client->out, "ERR DUMP payload version or checksum are wrong");
    else if (error == ERR_INVALID)
        writer_error(&client->out, "ERR Bad data format");
    else if (error != ERR_OK)
        client_fail(client, error);
    else if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_restore);
    buf_release(&value);
}
