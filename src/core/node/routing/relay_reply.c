#include "core/node/routing/relay_reply.h"

#include "base/rule.h"
#include "core/node/routing/split_write.h"
#include "model/request_codec.h"

// Adds a page to what a listing has; true when the listing goes on.
static bool take_page(struct relay *relay, const struct reply *page)
{
    struct cursor in = cursor_of(page->entries);
    struct list_entry entry;
    uint32_t count = 0;
    while (list_entry_next(&in, &entry))
        count++;
    buf_append_slice(&relay->entries, page->entries);
    buf_clear(&relay->cursor_key);
    buf_append_slice(&relay->cursor_key, page->cursor.key);
    relay->request.list.cursor =
        (struct list_cursor){.slot = page->cursor.slot, .key = buf_slice(&relay->cursor_key)};
    relay->request.list.limit -=
        count < relay->request.list.limit ? count : relay->request.list.limit;
    bool has_used_step = relay->request.list.is_one_step && page->cursor.key.length > 0;
    return page->cursor.slot < SLOTS && !has_used_step && relay->request.list.limit > 0 &&
           relay->entries.length < LIST_BYTES_MAX / 2;
}

static void on_page(struct router *router, struct effects *effects, struct relay *relay,
                    const struct reply *page, bool was_here)
{
    if (relay->origin_peer != 0) {
        relay_finish(router, effects, relay, page);
    } else if (take_page(relay, page)) {
        // A page that ends inside a slot has used up a step's budget, so the event loop runs first.
        relay->since_us = router->now_us;
        if (was_here && relay->request.list.cursor.key.length > 0) {
            relay->retry_us = router->now_us;
            router_look_again(router, effects, relay->retry_us);
        } else {
            relay_try(router, effects, relay);
        }
    } else {
        struct reply whole = {.entries = buf_slice(&relay->entries),
                              .cursor = relay->request.list.cursor};
        relay_finish(router, effects, relay, &whole);
    }
}

// The primary has data for a blocking command, and asks whether its client still waits (rule 55).
// It also asks for a request that it has had to postpone. Each confirmation renews the deadline, so
// their number is limited once the command's own wait is over.
static void confirm(struct router *router, struct effects *effects, struct relay *relay)
{
    enum { LATE_CONFIRMATIONS_MAX = 50 };
    if (router->now_us >= relay->wait_end_us &&
        ++relay->late_confirmations > LATE_CONFIRMATIONS_MAX && RULE(BOUND_CONFIRMATIONS)) {
        relay_finish_error(router, effects, relay, relay_write_error(relay, ERR_BUSY));
        return;
    }
    relay->since_us = router->now_us;
    relay_try(router, effects, relay);
}

static void on_probe_answer(struct router *router, struct effects *effects, struct relay *relay,
                            const struct reply *answer)
{
    enum split_outcome outcome = split_write_on_answer(relay->split, answer);
    struct reply reply = split_write_reply(relay->split);
    switch (outcome) {
    case SPLIT_PENDING:
        relay->retry_us = router->now_us;
        router_look_again(router, effects, relay->retry_us);
        break;
    case SPLIT_APPLIED:
        relay_finish(router, effects, relay, &reply);
        break;
    case SPLIT_NOT_APPLIED:
        relay_finish_error(router, effects, relay,
                           relay->demand == DEMAND_RESULT ? ERR_BUSY : ERR_RETRY);
        break;
    case SPLIT_PARTLY_APPLIED:
        relay_finish_error(router, effects, relay, ERR_UNKNOWN);
        break;
    }
}

void relay_on_reply(struct router *router, struct effects *effects, struct relay *relay,
                    const struct reply *reply)
{
    bool outlasts_withdrawal =
        relay->demand == DEMAND_OUTCOME ||
        (relay->demand == DEMAND_RESULT && relay_is_stopped_waiter(router, relay));
    bool again = reply->error == ERR_RETRY || reply->error == ERR_UNDECIDED ||
                 (reply->error == ERR_TIMEOUT && outlasts_withdrawal);
    if (reply->error != ERR_UNDECIDED)
        relay->sent_epoch = 0; // this try ends with an answer
    else if (relay->state == RELAY_SENT)
        relay->undecided_at = relay->sent_to;
    bool is_refused_read = reply->error == ERR_RETRY && !request_is_write(&relay->request) &&
                           relay->request.kind != REQUEST_LIST;
    bool was_here = relay->state == RELAY_HERE;
    bool was_local_replica = was_here && !relay->for_primary;
    bool has_not_run =
        reply->error == ERR_RETRY || reply->error == ERR_CONFIRM || reply->error == ERR_TIMEOUT;
    relay_move(relay, RELAY_WAITING);
    // If the primary refuses a read too, it may be repairing its copy, and any replica is tried.
    if (is_refused_read)
        relay->for_primary = was_here || !relay_is_at_primary(router, relay);
    relay->avoids_self = reply->error == ERR_RETRY && was_here &&
                         !relay_is_for_primary(&relay->request) &&
                         strong_is_repairing(router->strong, relay->request.keyspace);
    // The time for which a command was blocked on this node does not count against its deadline.
    if (again && was_here && request_wait_ms(&relay->request) > 0)
        relay->heard_us = router->now_us;
    if (relay->origin_peer == 0 &&
        (relay->avoids_self ||
         (is_refused_read && was_local_replica && relay_needs_other_primary(router, relay))))
        relay_try(router, effects, relay);
    else if (relay->split != NULL && (reply->error == ERR_OK || reply->error == ERR_NOT_FOUND))
        on_probe_answer(router, effects, relay, reply);
    else if (has_not_run && relay->demand != DEMAND_RESULT && !relay_may_be_applied(relay))
        relay_finish_error(router, effects, relay,
                           relay->demand == DEMAND_OUTDATED ? ERR_RETRY : ERR_TIMEOUT);
    else if (reply->error == ERR_CONFIRM && relay->origin_peer == 0)
        confirm(router, effects, relay);
    else if (again && relay->origin_peer == 0)
        relay_wait_and_retry(router, effects, relay);
    else if (reply->error == ERR_OK && relay->request.kind == REQUEST_LIST)
        on_page(router, effects, relay, reply, was_here);
    else if (request_is_write(&relay->request) &&
             relay_write_error(relay, reply->error) != reply->error)
        relay_finish_error(router, effects, relay, ERR_UNKNOWN);
    else
        relay_finish(router, effects, relay, reply);
}

void router_answer(void *context, struct effects *effects, uint64_t handle,
                   const struct reply *reply)
{
    struct router *router = context;
    struct relay *relay = relays_find(&router->relays, handle);
    if (relay != NULL && relay->state == RELAY_HERE)
        relay_on_reply(router, effects, relay, reply);
}

void router_on_answer(struct router *router, struct effects *effects,
                      const struct message_answer *answer)
{
    struct reply reply;
    struct relay *relay = relays_find(&router->relays, answer->id);
    router_look_at_time(router, effects->now_us);
    if (relay == NULL || relay->state != RELAY_SENT ||
        reply_decode(answer->reply, &reply) != ERR_OK)
        return;
    IF_MADE_UP(reply.error = reply.error == ERR_MADE_UP ? ERR_NOT_FOUND : reply.error;)
    relay_on_reply(router, effects, relay, &reply);
}
