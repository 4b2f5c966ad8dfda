#include "adapter/net/net_oneshot.h"

#include "adapter/net/net_connection.h"
#include "base/check.h"

#include <stdlib.h>

// Each attempt tries another address of a host name.
enum { ATTEMPTS_MAX = 4 };

struct delivery {
    struct sender *sender;
    uint64_t store_id;
    struct net_address address;
    unsigned attempts;
    struct net_connection *connection; // NULL after a failure
    bool is_pending;
};

struct sender {
    struct net_context context;
    uv_timer_t timeout;
    struct slice message;
    size_t pending_count;
};

static void dial(struct delivery *delivery);

static void finish(struct delivery *delivery)
{
    delivery->is_pending = false;
    if (--delivery->sender->pending_count == 0)
        uv_stop(delivery->sender->context.loop);
}

static void on_oneshot_ready(void *owner)
{
    struct delivery *delivery = owner;
    finish(delivery);
    net_connection_queue(delivery->connection, rope_view_of(delivery->sender->message));
    net_connection_flush(delivery->connection);
}

static void ignore_message(void *owner, struct slice message)
{
    (void)owner;
    (void)message;
}

static void on_oneshot_lost(void *owner, enum err error, const char *detail)
{
    struct delivery *delivery = owner;
    delivery->connection = NULL;
    if (!delivery->is_pending)
        return;
    if (error == ERR_NETWORK && delivery->attempts < ATTEMPTS_MAX) {
        dial(delivery);
        return;
    }
    net_context_log(&delivery->sender->context, LOG_INFO, "cannot reach %s port %u: %s",
                    delivery->address.host, (unsigned)delivery->address.port, detail);
    finish(delivery);
}

static void dial(struct delivery *delivery)
{
    static const struct net_connection_events events = {
        .ready = on_oneshot_ready, .message = ignore_message, .lost = on_oneshot_lost};
    delivery->connection =
        net_connection_dial(&delivery->sender->context, &delivery->address, delivery->attempts++,
                            NET_LANE_URGENT, delivery->store_id, &events, delivery);
}

static void start(struct sender *sender, const struct net_recipient *recipient,
                  struct delivery *out)
{
    *out = (struct delivery){.sender = sender, .store_id = recipient->store_id};
    if (net_address_parse(recipient->address, &out->address) != ERR_OK)
        return;
    out->is_pending = true;
    sender->pending_count++;
    dial(out);
}

static void on_oneshot_timeout(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

static void sender_init(struct sender *sender, uv_loop_t *loop, const struct net_oneshot *oneshot)
{
    struct net_context *context = &sender->context;
    *sender = (struct sender){.message = oneshot->message};
    net_context_init(context, loop);
    rng_init(&context->rng, uv_hrtime());
    context->store_id = rng_u64(&context->rng) | 1; // 0 is not a store ID
    context->key = oneshot->key;
    context->plain = oneshot->is_plain;
    context->level_spoken = oneshot->level;
    context->ready_ms_max = oneshot->timeout_ms;
    net_names_init(&context->names, loop, sender);
    CHECK(uv_timer_init(loop, &sender->timeout) == 0);
    CHECK(uv_timer_start(&sender->timeout, on_oneshot_timeout, oneshot->timeout_ms, 0) == 0);
}

uint64_t net_oneshot_send(const struct net_oneshot *oneshot)
{
    uv_loop_t loop;
    struct sender sender;
    if (uv_loop_init(&loop) != 0)
        return 0;
    sender_init(&sender, &loop, oneshot);
    struct delivery *deliveries = memory_zeroed(oneshot->recipient_count, sizeof *deliveries);
    for (size_t i = 0; i < oneshot->recipient_count; i++)
        start(&sender, &oneshot->recipients[i], &deliveries[i]);
    if (sender.pending_count > 0)
        uv_run(&loop, UV_RUN_DEFAULT);
    for (size_t i = 0; i < oneshot->recipient_count; i++)
        if (deliveries[i].connection != NULL)
            net_connection_close(deliveries[i].connection);
    uv_close((uv_handle_t *)&sender.timeout, NULL);
    net_names_close(&sender.context.names, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    CHECK(uv_loop_close(&loop) == 0);
    free(deliveries);
    return sender.context.counters.messages_out;
}
