// POST /v1/txn checks conditions and then reads and writes keys, as one transaction.
#include "core/executor/conditional.h"
#include "core/space/outcome.h"
#include "front/http/keys/key_members.h"
#include "front/http/keys/txn_body.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/lifetime.h"
#include "front/http/server/offload.h"
#include "front/http/server/target.h"
#include "json/members.h"
#include "model/value_type.h"

#include <inttypes.h>

static void append_result(struct buf *out, const struct step_result *result)
{
    bool reads = result->kind == STEP_GET;
    const char *op = result->kind == STEP_PUT ? "put" : "delete";
    json_append_raw(out, "{\"op\":");
    json_append_string(out, slice_of_text(reads ? "get" : op));
    json_append_raw(out, ",");
    json_append_bytes(out, "key", result->key);
    if (result->existed)
        json_append_raw(out, ",\"existed\":true");
    else
        json_append_raw(out, ",\"existed\":false");
    if (!stamp_is_zero(result->stamp))
        key_members_append_etag(out, result->stamp);
    lifetime_append_member(out, result->expiry_ms);
    if (reads && result->existed) {
        key_members_append_type(out, result->type);
        if (result->type == VALUE_STRING) {
            json_append_raw(out, ",");
            json_append_bytes(out, "value", result->value);
        }
    }
    json_append_raw(out, "}");
}

static const char *outcome_name(const struct reply *reply)
{
    if (reply->error == ERR_MISMATCH)
        return "rejected";
    return reply->is_stable ? "final" : "tentative";
}

static void render(struct buf *out, const struct reply *reply, bool has_outcome)
{
    struct cursor in = cursor_of(reply->value);
    struct step_result result;
    uint64_t failure = cursor_varint(&in);
    buf_append_format(out, "{\"status\":\"success\",\"succeeded\":%s",
                      failure == 0 && reply->error == ERR_OK ? "true" : "false");
    if (failure != 0)
        buf_append_format(out, ",\"failed_condition\":%" PRIu64, failure - 1);
    if (has_outcome) {
        char version[STAMP_TEXT_BYTES];
        stamp_format(reply->stamp, version);
        buf_append_format(out, ",\"version\":\"%s\",\"outcome\":\"%s\"", version,
                          outcome_name(reply));
    }
    json_append_raw(out, ",\"results\":[");
    for (bool is_first = true; step_result_next(&in, &result); is_first = false) {
        if (!is_first)
            json_append_raw(out, ",");
        append_result(out, &result);
    }
    json_append_raw(out, "]}");
}

static void txn_render_read(struct buf *out, struct slice key, const struct reply *reply)
{
    (void)key;
    render(out, reply, false);
}

static void fail_transaction(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_ILLEGAL)
        exchange_fail(exchange, 409, "illegal",
                      "the keys are in different slots, and this keyspace has several primaries; "
                      "nothing was done: give all keys the same hash tag, as in {user1}:name, or "
                      "use a keyspace with one primary");
    else if (reply->error == ERR_TOO_LARGE && target_is_first_wins(exchange))
        exchange_fail(
            exchange, 413, "too_large",
            "nothing was done: a first-wins transaction may write or check %u keys, write "
            "%u MiB and return %u MiB, and a node allows %u tentative writes per key "
            "and %u among linked keys; split it, or synchronize this "
            "node with the primary",
            FIRST_WINS_TRANSACTION_KEYS_MAX, FIRST_WINS_VALUE_BYTES_MAX >> 20,
            CONDITIONAL_REPLY_BYTES_MAX >> 20, FIRST_WINS_TENTATIVE_MAX, FIRST_WINS_LINKED_MAX);
    else if (reply->error == ERR_TOO_LARGE)
        exchange_fail(exchange, 413, "too_large",
                      "the transaction is too large, and nothing was done: the limits are %u MiB "
                      "of writes and %u MiB of results (%u MiB of results if it has an "
                      "Idempotency-Key)",
                      (unsigned)(host_memory(exchange->front->host)->shares[SHARE_WRITE] >> 20),
                      CONDITIONAL_REPLY_BYTES_MAX >> 20, VALUE_BYTES_MAX >> 20);
    else
        exchange_fail_put(exchange, reply);
}

static void respond_txn_read(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        fail_transaction(exchange, reply);
    else
        offload_answer(exchange, reply, txn_render_read);
}

// Responds to a transaction that writes. The JSON is rendered here instead of on the worker thread,
// because the worker can fail with "busy", and a committed write must not be reported as failed.
static void respond_txn_write(struct exchange *exchange, const struct reply *reply)
{
    bool is_rejected = reply->error == ERR_MISMATCH && target_is_first_wins(exchange);
    if (reply->error != ERR_OK && !is_rejected)
        fail_transaction(exchange, reply);
    else
        render(exchange_json(exchange, 200, reply->value.length), reply,
               target_is_first_wins(exchange) && !stamp_is_zero(reply->stamp));
}

static bool find_keyspace(struct exchange *exchange, const json_t *body, struct txn_limits *out)
{
    struct slice name = slice_of_text("default");
    struct errmsg problem;
    struct named named;
    if (members_have(body, "keyspace") &&
        members_text(body, "keyspace", &name, &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
        return false;
    }
    if (!target_named(exchange, name, &named))
        return false;
    out->is_first_wins = named.strong == NULL && named.optimistic->is_first_wins;
    if (named.strong == NULL && !out->is_first_wins) {
        exchange_fail(exchange, 400, "invalid",
                      "\"%s\" is an optimistic keyspace: transactions require a strong or a "
                      "first-wins one",
                      exchange->keyspace_path);
        return false;
    }
    out->keyspace = named.strong != NULL ? named.strong->keyspace.id : named.optimistic->id;
    return named.strong != NULL || target_replica(exchange, &named) != NULL;
}

// Completes a request for a first-wins keyspace. Returns false after an error response.
static bool prepare_first_wins(struct exchange *exchange, const json_t *body,
                               struct request *request)
{
    struct slice view = members_slice(body, "view");
    bool writes = request->run.for_primary;
    request->outcome_wait = OUTCOME_WAIT_IF_CONNECTED;
    request->only_stable = slice_equal(view, slice_of_text("stable"));
    if (members_have(body, "view") && !request->only_stable &&
        !slice_equal(view, slice_of_text("latest")))
        exchange_fail(exchange, 400, "invalid", "the view must be latest or stable");
    else if (writes && request->only_stable)
        exchange_fail(exchange, 400, "invalid",
                      "a transaction with a put or a delete cannot use the stable view");
    else if (exchange_header(exchange, "Idempotency-Key").bytes != NULL)
        exchange_fail(
            exchange, 400, "invalid",
            "optimistic keyspaces do not support Idempotency-Key; use conditions instead");
    return !exchange_is_answered(exchange);
}

// Submits the transaction. The route itself requires only the role "read", so a transaction that
// writes is checked for the role "write" here.
static void submit(struct exchange *exchange, const struct request *request)
{
    const struct access *access = &exchange->access;
    if (!request->run.for_primary) {
        exchange_ask(exchange, request, respond_txn_read);
    } else if (role_includes(access->permit.role, ROLE_WRITE)) {
        exchange_ask(exchange, request, respond_txn_write);
    } else {
        exchange_log_refusal(exchange, access_name(access),
                             "a transaction that writes requires the role write");
        exchange_fail(exchange, 403, "forbidden",
                      "a transaction with a put or a delete requires a token with the role write, "
                      "but \"%s\" has the role %s",
                      access_name(access), role_name(access->permit.role));
    }
}

static void run_body(struct exchange *exchange, const json_t *body)
{
    struct txn_limits limits = {.access = &exchange->access,
                                .value_bytes_max = exchange->front->value_bytes_max};
    struct operation_id operation;
    struct errmsg problem;
    struct buf value;
    if (!find_keyspace(exchange, body, &limits) || !target_operation(exchange, &operation))
        return;
    conditional_begin(&value, operation);
    enum err error = txn_body_encode(body, &limits, &value, &problem);
    if (error == ERR_OK) {
        struct request request = conditional_request(limits.keyspace, buf_slice(&value));
        if (!limits.is_first_wins || prepare_first_wins(exchange, body, &request))
            submit(exchange, &request);
    } else if (error == ERR_FORBIDDEN) {
        exchange_log_refusal(exchange, access_name(&exchange->access), REFUSAL_OUT_OF_SCOPE);
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    } else {
        exchange_fail(exchange, error == ERR_TOO_LARGE ? 413 : 400, err_name(error), "%s",
                      problem.text);
    }
    buf_release(&value);
}

void handle_txn(struct exchange *exchange)
{
    json_t *body = NULL;
    struct errmsg problem;
    if (offload_fields(exchange, &body, &problem) == ERR_OK)
        run_body(exchange, body);
    else
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    json_decref(body);
}
