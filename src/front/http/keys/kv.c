// Keys and values as raw bytes, in every keyspace.
#include "front/http/keys/key_path.h"
#include "front/http/server/conditions.h"
#include "front/http/server/handlers.h"
#include "front/http/server/lifetime.h"

// Sets the request's keyspace and key from the path.
static bool name_record(struct exchange *exchange, struct request *request,
                        const struct key_path *path)
{
    const struct named *named = &path->named;
    request->key = path->key;
    request->channel = named->channel;
    request->keyspace = named->strong != NULL ? named->strong->keyspace.id : named->optimistic->id;
    // A channel comes to be by the first put.
    return named->strong != NULL || request->kind == REQUEST_PUT ||
           target_replica(exchange, named) != NULL;
}

static void refuse_long_string(struct exchange *exchange)
{
    size_t share = host_memory(exchange->front->host)->shares[SHARE_READ];
    exchange_fail(exchange, 413, err_name(ERR_TOO_LARGE),
                  "the string exceeds %zu MiB: read it in parts with the Redis command GETRANGE",
                  (share < STRING_READ_BYTES_MAX ? share : STRING_READ_BYTES_MAX) >> 20);
}

static void respond_get(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_NOT_FOUND)
        exchange_fail(exchange, 404, "not_found", "no such key");
    else if (reply->error == ERR_TYPE)
        exchange_fail(exchange, 409, "type",
                      "the key holds a collection: read it from /v1/collections/<keyspace>/<key>");
    else if (reply->error == ERR_TOO_LARGE)
        refuse_long_string(exchange);
    else if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else if (conditions_check_read(exchange, reply->stamp, 0))
        exchange_bytes(exchange, 200, "application/octet-stream", reply->value);
    exchange->answer.expiry_ms = reply->expiry_ms;
}

static void respond_get_local(struct exchange *exchange, const struct reply *reply)
{
    respond_get(exchange, reply);
    exchange->answer.local = true;
}

static bool take_consistency(struct exchange *exchange, enum consistency *out)
{
    struct slice text = exchange_argument(exchange, "consistency");
    *out = CONSISTENCY_STRONG;
    if (text.bytes == NULL || slice_equal(text, slice_of_text("strong")))
        return true;
    *out = CONSISTENCY_LOCAL;
    if (slice_equal(text, slice_of_text("local")))
        return true;
    exchange_fail(exchange, 400, "invalid", "the consistency must be strong or local");
    return false;
}

// What only an optimistic keyspace takes.
static bool refuse_view(struct exchange *exchange)
{
    if (exchange_argument(exchange, "view").bytes == NULL &&
        exchange_argument(exchange, "format").bytes == NULL)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "the parameters view and format are for optimistic keyspaces only, and "
                  "this keyspace is strong; omit them");
    return false;
}

static void ask_read(struct exchange *exchange, const struct key_path *path)
{
    struct request request = {.kind = REQUEST_READ};
    if (!name_record(exchange, &request, path) || !conditions_take(exchange))
        return;
    if (path->named.optimistic != NULL) {
        ask_optimistic_get(exchange, &request);
        return;
    }
    if (!refuse_view(exchange) || !take_consistency(exchange, &request.consistency))
        return;
    bool local = request.consistency == CONSISTENCY_LOCAL;
    exchange_ask(exchange, &request, local ? respond_get_local : respond_get);
}

void handle_kv_get(struct exchange *exchange)
{
    struct key_path path;
    if (key_path_take(exchange, &path))
        ask_read(exchange, &path);
    buf_release(&path.room);
}

static void ask_write(struct exchange *exchange, struct request *request, exchange_respond *respond)
{
    struct key_path path;
    if (key_path_take(exchange, &path) && name_record(exchange, request, &path) &&
        conditions_take(exchange)) {
        if (path.named.optimistic != NULL)
            ask_optimistic_write(exchange, request);
        else if (lifetime_take(exchange, request, &request->item.ttl_ms) &&
                 target_operation(exchange, &request->item.operation))
            conditions_ask(exchange, request, respond);
    }
    buf_release(&path.room);
}

static void respond_put(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_put(exchange, reply);
        return;
    }
    exchange_empty(exchange, reply->existed ? 204 : 201);
    exchange->answer.tag = reply->stamp;
}

void handle_kv_put(struct exchange *exchange)
{
    struct request request = {.kind = REQUEST_PUT, .value = buf_slice(&exchange->body)};
    ask_write(exchange, &request, respond_put);
}

static void respond_delete(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_NOT_FOUND || (reply->error == ERR_OK && !reply->existed))
        exchange_fail(exchange, 404, "not_found", "no such key; nothing was deleted");
    else if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        exchange_empty(exchange, 204);
}

void handle_kv_delete(struct exchange *exchange)
{
    struct request request = {.kind = REQUEST_DELETE};
    ask_write(exchange, &request, respond_delete);
}
