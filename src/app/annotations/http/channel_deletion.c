// POST /v1/channels/<name>/delete: deletes a channel on every peer (rule R21).
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/person_json.h"
#include "front/http/server/registry_call.h"
#include "base/check.h"
#include "base/log.h"
#include "json/members.h"

#include <stdlib.h>

// After a channel is deleted, the response waits at most this long for its local data to be
// removed. Until then, the channel's name cannot be used again on this node.
enum { REMOVAL_WAIT_US = 5 * 1000 * 1000 };

struct deletion_work {
    struct channel_name channel;
    uint32_t family;
    uint64_t wait_until_us;
};

static void respond_deletion_forgotten(struct exchange *exchange, const struct reply *reply)
{
    const struct deletion_work *work = exchange->work;
    // Ignore a failure to remove the subscription. Its only effect would be that a later channel of
    // the same name starts out as subscribed.
    (void)reply;
    json_t *answer = exchange_success();
    members_put(answer, "name", json_string(work->channel.name));
    members_put(answer, "deleted", json_true());
    exchange_answer(exchange, 200, answer);
}

static void await_removal(struct exchange *exchange)
{
    const struct deletion_work *work = exchange->work;
    struct slice channel = slice_of_text(work->channel.name);
    const struct replica *replica =
        replica_find_any_named(host_gossip(exchange->front->host), work->family, channel);
    if (replica != NULL && replica->leaving && front_now_us(exchange->front) < work->wait_until_us)
        exchange_poll(exchange, await_removal);
    else
        channels_set_subscribed(exchange, channel, false, respond_deletion_forgotten);
}

static void on_deleted(struct exchange *exchange)
{
    struct deletion_work *work = exchange->work;
    log_line(LOG_INFO, "channel \"%s\" was deleted by \"%s\"", work->channel.name,
             access_name(&exchange->access));
    work->wait_until_us = front_now_us(exchange->front) + REMOVAL_WAIT_US;
    await_removal(exchange);
}

void handle_channel_delete(struct exchange *exchange)
{
    struct deletion_work *work = memory_zeroed(1, sizeof *work);
    struct errmsg problem;
    exchange->work = work;
    exchange->end_work = free;
    enum err error = person_json_read_channel(exchange->rest, &work->channel, &problem);
    if (error != ERR_OK)
        annotation_fail(exchange, error, &problem);
    else if (annotation_arguments_only(exchange, NULL, 0) &&
             annotation_take_family(exchange, exchange->rest, &work->family))
        registry_call_change(exchange, change_delete_channel, &work->channel, on_deleted);
}
