// POST /v1/call/<keyspace> runs Redis commands as one pipeline on the node's Redis server.
#include "base/check.h"
#include "front/http/keys/call_json.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/target.h"
#include "model/database.h"
#include "redis_format/resp.h"

#include <stdlib.h>

enum { REPLIES_BYTES_MAX = 32 << 20 };

struct call_work {
    struct redis_call call;
    bool wants_json;
};

static void end_call_work(void *context)
{
    struct call_work *work = context;
    buf_release(&work->call.commands);
    buf_release(&work->call.replies);
    free(work);
}

static bool has_all_replies(const struct redis_call *call)
{
    struct slice in = buf_slice(&call->replies);
    size_t count = 0;
    for (struct slice reply; resp_read_value(&in, &reply) == RESP_COMPLETE;)
        count++;
    return count == call->count && in.length == 0;
}

static void respond_call(struct exchange *exchange, void *context)
{
    const struct call_work *work = context;
    struct slice replies = buf_slice(&work->call.replies);
    if (work->call.replies.overflown) {
        exchange_fail(exchange, 413, "too_large",
                      "the replies exceed %d MiB, and the commands may have taken effect: read "
                      "less at a time",
                      REPLIES_BYTES_MAX >> 20);
    } else if (!has_all_replies(&work->call)) {
        exchange_fail(exchange, 504, "outcome_unknown",
                      "the Redis server has closed the connection before its last reply, and the "
                      "commands may have taken effect: repeat them only if that is harmless");
    } else if (work->wants_json) {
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

static bool find_database(struct exchange *exchange, uint32_t *out)
{
    struct named named;
    if (!target_named(exchange, exchange->rest, &named))
        return false;
    uint32_t keyspace = named.strong != NULL ? named.strong->keyspace.id : named.optimistic->id;
    if (exchange->front->call_redis != NULL &&
        database_number(host_map(exchange->front->host), keyspace, out))
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "\"%s\" is not a Redis database: choose another keyspace",
                  exchange->keyspace_path);
    return false;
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

static enum err start(struct exchange *exchange, struct call_work *work, struct errmsg *problem)
{
    struct front *front = exchange->front;
    struct buf body;
    if (exchange_header(exchange, "Idempotency-Key").bytes != NULL)
        return errmsg_set(problem, ERR_INVALID,
                          "Redis commands do not support Idempotency-Key: omit it, or use /v1/txn");
    front_look_for_pause(front);
    if (exchange_is_outdated(exchange))
        return ERR_RETRY;
    enum err error = read_commands(exchange, work, problem);
    if (error == ERR_OK)
        error = front->call_redis(front->measure_context, &work->call, problem);
    if (error != ERR_OK)
        return error;
    // The body's size stays counted, for the copy that the call holds.
    exchange_lend(exchange, &body);
    buf_release(&body);
    return ERR_OK;
}

void handle_call(struct exchange *exchange)
{
    struct errmsg problem = {""};
    uint32_t database = 0;
    if (!find_database(exchange, &database))
        return;
    struct call_work *work = memory_new(sizeof *work);
    *work = (struct call_work){.call = {.access = exchange->access,
                                        .address = exchange_address(exchange),
                                        .database = database,
                                        .finish = finish,
                                        .context = exchange}};
    buf_init(&work->call.commands, SIZE_MAX);
    buf_init(&work->call.replies, REPLIES_BYTES_MAX);
    exchange->work = work;
    exchange->end_work = end_call_work;
    enum err error = start(exchange, work, &problem);
    if (error == ERR_INVALID || error == ERR_TOO_LARGE)
        exchange_fail(exchange, error == ERR_INVALID ? 400 : 413, err_name(error), "%s",
                      problem.text);
    else if (error != ERR_OK)
        exchange_fail_reply(exchange, &(struct reply){.error = error});
}
