// Keys and values as JSON, in keyspace `default`.
#include "front/http/server/offload.h"
#include "front/http/server/conditions.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/lifetime.h"
#include "front/http/server/target.h"
#include "json/members.h"

static const struct map_keyspace *default_keyspace(struct exchange *exchange)
{
    return target_keyspace(exchange, slice_of_text(KEYSPACE_DEFAULT));
}

static void succeed(struct exchange *exchange, const char *message)
{
    struct buf *out = exchange_json(exchange, 200, 64 + exchange->key.length);
    json_append_raw(out, "{\"status\":\"success\",\"message\":\"");
    buf_append_slice(out, slice_of_text(message));
    json_append_raw(out, "\",\"key\":");
    json_append_string(out, exchange->key);
    json_append_raw(out, "}");
}

static void respond_write(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        exchange_fail_put(exchange, reply);
    else
        succeed(exchange, reply->existed ? "the value was replaced" : "the value was stored");
}

// Takes the key to the exchange and borrows the value from `fields`; false when it has answered.
static bool take_record(struct exchange *exchange, const json_t *fields, struct request *request)
{
    struct errmsg problem;
    struct slice key;
    struct slice *value = &request->value;
    int64_t ttl_s = 0;
    if (members_text(fields, "key", &key, &problem) != ERR_OK ||
        members_string(fields, "value", value, &problem) != ERR_OK ||
        (members_have(fields, "ttl") &&
         members_integer(fields, "ttl", 1, REQUEST_TTL_S_MAX, &ttl_s, &problem) != ERR_OK)) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
        return false;
    }
    request->item.ttl_ms = (uint64_t)ttl_s * 1000;
    if (!target_key_set(exchange, key))
        return false;
    if (value->length > exchange->front->value_bytes_max) {
        exchange_fail(exchange, 413, "too_large", "the value is too large: the limit is %zu bytes",
                      exchange->front->value_bytes_max);
        return false;
    }
    return true;
}

void handle_write(struct exchange *exchange)
{
    struct errmsg problem;
    json_t *fields = NULL;
    struct request request = {.kind = REQUEST_PUT};
    if (offload_fields(exchange, &fields, &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
        goto done;
    }
    if (!take_record(exchange, fields, &request) ||
        !target_operation(exchange, &request.item.operation) || !conditions_take(exchange))
        goto done;
    const struct map_keyspace *keyspace = default_keyspace(exchange);
    if (keyspace == NULL)
        goto done;
    request.keyspace = keyspace->keyspace.id;
    request.key = exchange->key;
    if (conditions_ask(exchange, &request, respond_write)) {
        exchange->parsed.fields = fields; // they hold the value
        return;
    }
done:
    json_decref(fields);
}

// Of its entity tag: the JSON says nothing that changes while the version stays.
enum { FORM = 1 };

static void render_read(struct buf *out, struct slice key, const struct reply *reply)
{
    json_append_raw(out, "{\"status\":\"success\",\"key\":");
    json_append_string(out, key);
    json_append_raw(out, ",");
    json_append_bytes(out, "value", reply->value);
    lifetime_append_member(out, reply->expiry_ms);
    json_append_raw(out, ",\"message\":\"the key was found\"}");
}

static void respond_read(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_NOT_FOUND) {
        exchange_fail(exchange, 404, "not_found", "no such key");
        return;
    }
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    if (conditions_check_read(exchange, reply->stamp, FORM))
        offload_answer(exchange, reply, render_read);
}

void handle_read(struct exchange *exchange)
{
    if (!target_key(exchange, exchange->rest, true) || !conditions_take(exchange))
        return;
    const struct map_keyspace *keyspace = default_keyspace(exchange);
    if (keyspace == NULL)
        return;
    struct request request = {
        .kind = REQUEST_READ, .keyspace = keyspace->keyspace.id, .key = exchange->key};
    exchange_ask(exchange, &request, respond_read);
}

static void respond_delete(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_NOT_FOUND || (reply->error == ERR_OK && !reply->existed))
        exchange_fail(exchange, 404, "not_found", "no such key; nothing was deleted");
    else if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        succeed(exchange, "the key was deleted");
}

void handle_delete(struct exchange *exchange)
{
    struct request request = {.kind = REQUEST_DELETE};
    if (!target_key(exchange, exchange->rest, true) ||
        !target_operation(exchange, &request.item.operation) || !conditions_take(exchange))
        return;
    const struct map_keyspace *keyspace = default_keyspace(exchange);
    if (keyspace == NULL)
        return;
    request.keyspace = keyspace->keyspace.id;
    request.key = exchange->key;
    conditions_ask(exchange, &request, respond_delete);
}
