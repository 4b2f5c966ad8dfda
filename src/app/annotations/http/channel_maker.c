#include "app/annotations/http/channel_maker.h"

#include "app/annotations/http/annotation_target.h"
#include "front/http/server/registry_call.h"

static void make_next(struct exchange *exchange);

static void respond_channel_made(struct exchange *exchange, const struct reply *reply)
{
    struct channel_maker *maker = exchange->work;
    if (reply->error == ERR_BUSY) { // a deleted channel of this name is still being removed
        exchange_poll(exchange, make_next);
    } else if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
    } else {
        maker->count--;
        exchange_later(exchange, make_next);
    }
}

static void make_next(struct exchange *exchange)
{
    const struct channel_maker *maker = exchange->work;
    uint32_t family;
    bool found;
    if (!annotation_family(exchange, &family, &found))
        return;
    if (!found) {
        exchange_poll(exchange, make_next);
    } else if (maker->count == 0) {
        maker->then(exchange);
    } else {
        struct request request = {.kind = REQUEST_SUBSCRIBE,
                                  .keyspace = family,
                                  .channel = slice_of_text(maker->names[maker->count - 1])};
        exchange_ask(exchange, &request, respond_channel_made);
    }
}

void channel_maker_run(struct exchange *exchange, exchange_step *then)
{
    ((struct channel_maker *)exchange->work)->then = then;
    if (registry_call_is_possible(exchange))
        annotation_family_make(exchange, make_next);
}
