#include "front/http/server/redis_exchange.h"

#include "front/http/server/target.h"
#include "model/database.h"
#include "redis_format/resp.h"

enum { REDIS_REPLIES_BYTES_MAX = 32 << 20 };

void redis_exchange_init(struct redis_call *call, struct exchange *exchange,
                         void (*finish)(struct redis_call *call))
{
    *call = (struct redis_call){.access = exchange->access,
                                .address = exchange_address(exchange),
                                .finish = finish,
                                .context = exchange};
    buf_init(&call->commands, SIZE_MAX);
    buf_init(&call->replies, REDIS_REPLIES_BYTES_MAX);
}

void redis_exchange_release(struct redis_call *call)
{
    buf_release(&call->commands);
    buf_release(&call->replies);
}

bool redis_exchange_find_database(struct exchange *exchange, uint32_t *keyspace, uint32_t *database)
{
    struct named named;
    if (!target_named(exchange, exchange->rest, &named))
        return false;
    *keyspace = named.strong != NULL ? named.strong->keyspace.id : named.optimistic->id;
    if (exchange->front->call_redis != NULL &&
        database_number(host_map(exchange->front->host), *keyspace, database))
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "\"%s\" is not a Redis database: choose another keyspace",
                  exchange->keyspace_path);
    return false;
}

void redis_exchange_start(struct redis_call *call)
{
    struct exchange *exchange = call->context;
    const struct front *front = exchange->front;
    struct errmsg problem = {""};
    struct buf body = {0};
    buf_clear(&call->replies);
    enum err error = front->call_redis == NULL
                         ? ERR_UNAVAILABLE
                         : front->call_redis(front->measure_context, call, &problem);
    if (error == ERR_INVALID)
        exchange_fail(exchange, 400, err_name(error), "%s", problem.text);
    else if (error != ERR_OK)
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    else
        exchange_lend(exchange, &body); // its size stays counted, for the copy that the call holds
    buf_release(&body);
}

static bool has_all_replies(const struct redis_call *call)
{
    struct slice in = buf_slice(&call->replies);
    size_t count = 0;
    for (struct slice reply; resp_read_value(&in, &reply) == RESP_COMPLETE;)
        count++;
    return count == call->count && in.length == 0;
}

bool redis_exchange_check_replies(const struct redis_call *call)
{
    struct exchange *exchange = call->context;
    if (call->replies.overflown)
        exchange_fail(exchange, 413, "too_large",
                      "the replies exceed %d MiB, and the commands may have taken effect: read "
                      "less at a time",
                      REDIS_REPLIES_BYTES_MAX >> 20);
    else if (!has_all_replies(call))
        exchange_fail(exchange, 504, "outcome_unknown",
                      "the Redis server has closed the connection before its last reply, and the "
                      "commands may have taken effect: repeat them only if that is harmless");
    return !exchange_is_answered(exchange);
}
