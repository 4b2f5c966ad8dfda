// POST /v1/call/<keyspace> runs Redis commands as one pipeline on the node's Redis server.
#include "base/check.h"
#include "front/http/keys/call_json.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/redis_exchange.h"

#include <stdlib.h>

struct call_work {
    struct redis_call call;
    bool wants_json;
};

static void end_call_work(void *context)
{
    struct call_work *work = context;
    redis_exchange_release(&work->call);
    free(work);
}

static void respond_call(struct exchange *exchange, void *context)
{
    const struct call_work *work = context;
    struct slice replies = buf_slice(&work->call.replies);
    if (!redis_exchange_check_replies(&work->call))
        return;
    if (work->wants_json) {
        struct buf *out = exchange_json(exchange, 200, replies.length);
        json_append_raw(out, "{\"status\":\"success\",\"replies\":");
        call_json_append_replies(out, replies);
        json_append_raw(out, "}");
    } else {
        exchange_bytes(exchange, 200, "application/octet-stream", replies);
    }
}

static void finish(struct redis_call *call)
{
    struct exchange *exchange = call->context;
    exchange_go_on(exchange, respond_call, exchange->work);
}

// The body's first byte decides its format, because `curl -d` sends a misleading Content-Type.
static enum err read_commands(struct exchange *exchange, struct call_work *work,
                              struct errmsg *problem)
{
    struct slice body = buf_slice(&exchange->body);
    bool is_json =
        slice_begins(body, slice_of_text("{")) || exchange_names_json(exchange, "Content-Type");
    work->wants_json =
        !slice_begins(body, slice_of_text("*")) || exchange_names_json(exchange, "Accept");
    if (is_json)
        return call_json_read_commands(body, &work->call.commands, problem);
    buf_append_slice(&work->call.commands, body);
    if (body.length > 0 && body.bytes[body.length - 1] != '\n')
        buf_append_u8(&work->call.commands, '\n');
    return ERR_OK;
}

static enum err prepare_call(struct exchange *exchange, struct call_work *work,
                             struct errmsg *problem)
{
    struct slice record = exchange_argument(exchange, "record");
    work->call.is_unrecorded = slice_equal(record, slice_of_text("false"));
    if (record.bytes != NULL && !work->call.is_unrecorded &&
        !slice_equal(record, slice_of_text("true")))
        return errmsg_set(problem, ERR_INVALID, "the parameter record must be true or false");
    if (exchange_header(exchange, "Idempotency-Key").bytes != NULL)
        return errmsg_set(problem, ERR_INVALID,
                          "Redis commands do not support Idempotency-Key: omit it, or use /v1/txn");
    front_look_for_pause(exchange->front);
    return exchange_is_outdated(exchange) ? ERR_RETRY : read_commands(exchange, work, problem);
}

void handle_call(struct exchange *exchange)
{
    struct errmsg problem = {""};
    uint32_t keyspace = 0;
    uint32_t database = 0;
    if (!redis_exchange_find_database(exchange, &keyspace, &database))
        return;
    struct call_work *work = memory_new(sizeof *work);
    redis_exchange_init(&work->call, exchange, finish);
    work->call.database = database;
    exchange->work = work;
    exchange->end_work = end_call_work;
    enum err error = prepare_call(exchange, work, &problem);
    if (error == ERR_OK)
        redis_exchange_start(&work->call);
    else if (error == ERR_INVALID || error == ERR_TOO_LARGE)
        exchange_fail(exchange, error == ERR_INVALID ? 400 : 413, err_name(error), "%s",
                      problem.text);
    else
        exchange_fail_reply(exchange, &(struct reply){.error = error});
}
