#include "core/strong/execute.h"

#include "base/rule.h"
#include "core/strong/key_listing.h"
#include "core/strong/shard_view.h"
#include "core/strong/strong_parts.h"

// Limits on the size of uncommitted records (the tail), for one replication group (shard) and for
// the whole node. New writes wait while either limit is reached.
#define SHARD_BYTES_MAX (16u << 20)
#define TAIL_BYTES_MAX (128u << 20)
// A node refuses requests while its waiting requests and held replies take this much memory.
#define WAITING_BYTES_MAX (1u << 30)

enum outcome { ANSWERED, PARKED, BLOCKED };

struct call {
    struct strong *strong;
    struct effects *effects;
    uint64_t handle;
    const struct request *request;
    uint64_t deadline_us;
    struct shard *shard;
    uint16_t slot;
};

static enum outcome answer(const struct call *call, const struct reply *reply)
{
    call->strong->answer(call->strong->answer_context, call->effects, call->handle, reply);
    return ANSWERED;
}

static enum outcome refuse(const struct call *call, enum err error)
{
    return error == ERR_BUSY ? PARKED : answer(call, &(struct reply){.error = error});
}

static enum outcome hold(const struct call *call, const struct reply *reply, uint64_t batch)
{
    const struct dependency dependency = {call->shard, batch};
    waiting_hold(call->strong, call->effects, call->handle, reply, &dependency, 1);
    return ANSWERED;
}

static void add_receipt(const struct call *call, const struct reply *reply, uint64_t batch)
{
    struct buf *bytes = strong_scratch(call->strong);
    reply_encode(bytes, reply);
    const struct receipt_data data = {.gateway = call->request->gateway,
                                      .number = call->request->number,
                                      .keyspace = call->shard->keyspace,
                                      .slot = call->slot,
                                      .reply = buf_slice(bytes)};
    strong_add_receipt(call->strong, call->shard, &data, batch);
}

// Runs the request. Returns the number of the newest uncommitted replication batch that the request
// has read or written, or 0 if there is none. The reply must wait until that batch is committed.
static uint64_t run(const struct call *call, bool may_write, struct reply *reply)
{
    struct strong *strong = call->strong;
    struct shard_view view;
    bool may_wait = may_write && call->effects->now_us < call->deadline_us;
    struct txn *txn = shard_view_begin(&view, strong, call->shard, call->slot, may_write, may_wait);
    strong->executor.run(strong->executor.context, txn, call->request, reply);
    shard_view_end(&view);
    return view.batch;
}

static enum outcome run_on_primary(const struct call *call)
{
    const struct txn *txn = &call->strong->txn;
    struct reply reply;
    uint64_t batch = run(call, true, &reply);
    if (reply.error == ERR_BUSY)
        return PARKED;
    if (txn->waits.length > 0 && reply.error == ERR_OK)
        return BLOCKED;
    if (txn->has_written && call->request->number != 0)
        add_receipt(call, &reply, batch);
    return hold(call, &reply, batch);
}

// Returns ERR_OK if the shard can take another transaction now, and ERR_BUSY otherwise.
static enum err check_capacity(const struct call *call)
{
    if (call->shard->has_down_member) {
        shard_want_shrink(call->strong, call->shard, call->slot);
        return ERR_BUSY;
    }
    return call->shard->bytes >= SHARD_BYTES_MAX || call->strong->tail.bytes >= TAIL_BYTES_MAX
               ? ERR_BUSY
               : ERR_OK;
}

// Returns whether the node that received the write from the client (the gateway) still waits for
// the reply. If it does not, the write must not run: an earlier attempt may have been applied, and
// the stored reply that would show this may already have been removed.
static bool is_awaited(const struct strong *strong, const struct request *request)
{
    const struct map_node *gateway =
        cluster_map_node_of_store(&strong->agreement->map, request->gateway.store_id);
    return gateway != NULL && gateway->incarnation == request->gateway.incarnation &&
           !receipts_is_finished(&strong->receipts, request->gateway, request->number);
}

static enum outcome repeat_reply(const struct call *call, const struct receipt *receipt)
{
    struct reply reply;
    // A successful reply promises `min_in_sync` copies of the write. With fewer live replicas,
    // report the outcome as unknown (rule 27).
    if (!call->shard->has_min_in_sync || reply_decode(receipt->data.reply, &reply) != ERR_OK)
        reply = (struct reply){.error = ERR_UNKNOWN};
    return hold(call, &reply, receipt->batch);
}

static enum outcome try_write(const struct call *call)
{
    const struct strong *strong = call->strong;
    const struct request *request = call->request;
    const struct replica_set *set = call->shard->set;
    enum err error = shard_view_check_primary(strong, call->shard);
    if (error != ERR_OK)
        return refuse(call, error);
    if (request->number != 0 && RULE(DONE_ONCE)) {
        const struct receipt *receipt =
            receipts_find(&strong->receipts, request->gateway, request->number);
        if (receipt != NULL)
            return repeat_reply(call, receipt);
        if (!is_awaited(strong, request))
            return refuse(call, ERR_UNKNOWN);
    }
    if (!call->shard->has_min_in_sync) {
        node_set live = cluster_map_live(&strong->agreement->map);
        return answer(call, &(struct reply){.error = ERR_UNAVAILABLE,
                                            .awaited = (set->in_sync | set->target) & ~live});
    }
    error = check_capacity(call);
    return error == ERR_OK ? run_on_primary(call) : refuse(call, error);
}

static enum outcome try_read(const struct call *call)
{
    struct reply reply;
    bool is_local = call->request->consistency == CONSISTENCY_LOCAL;
    if (!is_local && !strong_serves(call->strong, call->shard->keyspace, call->slot))
        return refuse(call, ERR_RETRY);
    uint64_t batch = run(call, false, &reply);
    if (is_local)
        return reply.error == ERR_RETRY ? refuse(call, ERR_NOT_FOUND) : answer(call, &reply);
    if (reply.error == ERR_RETRY) {
        // The read has found an expired key and must delete it. Only the primary may do that, so
        // the request runs again as a write (rule 40).
        enum err error = shard_view_check_primary(call->strong, call->shard);
        if (error == ERR_OK)
            error = check_capacity(call);
        return error == ERR_OK ? run_on_primary(call) : refuse(call, error);
    }
    // Postpone a read of uncommitted data until the first batch of this epoch is committed. Before
    // that, this node may have only part of the writes that an older release was replicating,
    // because that release replicated each key independently.
    if (reply.error == ERR_BUSY || (batch != 0 && call->shard->committed == 0))
        return PARKED;
    return hold(call, &reply, batch);
}

static enum outcome try_call(struct call *call)
{
    const struct request *request = call->request;
    if (request->kind == REQUEST_LIST || request->kind == REQUEST_COUNT ||
        request->kind == REQUEST_FEED || request->kind == REQUEST_RANGE)
        return key_listing_run(call->strong, call->effects, call->handle, request) ? ANSWERED
                                                                                   : PARKED;
    call->slot = request_slot(request);
    call->shard = shard_of(call->strong, request->keyspace, call->slot);
    if (call->shard == NULL)
        return refuse(call, ERR_RETRY);
    return request_is_write(request) ? try_write(call) : try_read(call);
}

static void try_waiter(struct strong *strong, struct effects *effects,
                       struct queued_request *waiter)
{
    struct call call = {.strong = strong,
                        .effects = effects,
                        .handle = waiter->handle,
                        .request = &waiter->request,
                        .deadline_us = waiter->deadline_us};
    enum outcome outcome = try_call(&call);
    if (outcome == ANSWERED)
        waiting_remove(&strong->waiting, waiter);
    else if (outcome == PARKED)
        waiting_park(&strong->waiting, waiter);
    else if (waiter->place_count == 0)
        waiting_block(&strong->waiting, waiter, buf_slice(&strong->txn.waits));
}

static bool was_deleted(const struct strong *strong, const struct wait_queue *queue)
{
    const struct tail_entry *entry = tail_find(&strong->tail, store_key_slice(&queue->name));
    return entry != NULL && entry->write.record.dead;
}

// For each key that was written, runs the blocking commands that wait for it, in arrival order.
// Stops for a key as soon as a command has deleted it.
static void serve_blocked(struct strong *strong, struct effects *effects)
{
    struct wait_queue *queue;
    while ((queue = waiting_open_queue(&strong->waiting)) != NULL) {
        struct list *link = queue->places.next;
        while (link != &queue->places && !was_deleted(strong, queue)) {
            struct queued_request *waiter = LIST_ITEM(link, struct wait_place, link)->waiter;
            link = link->next;
            try_waiter(strong, effects, waiter);
        }
        waiting_close_queue(&strong->waiting, queue);
    }
}

void execute_request(struct strong *strong, struct effects *effects, uint64_t handle,
                     const struct request *request)
{
    struct call call = {.strong = strong, .effects = effects, .handle = handle, .request = request};
    if (request->wait_ms > 0)
        call.deadline_us = effects->now_us + request->wait_ms * UINT64_C(1000);
    if (strong->waiting.bytes >= WAITING_BYTES_MAX) {
        (void)answer(&call, &(struct reply){.error = ERR_BUSY});
        return;
    }
    // Read now, because sending the reply frees `request`.
    bool is_listing = request->kind == REQUEST_LIST;
    enum outcome outcome = try_call(&call);
    if (outcome != ANSWERED) {
        struct queued_request *waiter =
            waiting_add(&strong->waiting, handle, request, call.deadline_us);
        if (outcome == BLOCKED)
            waiting_block(&strong->waiting, waiter, buf_slice(&strong->txn.waits));
    }
    // Do not run the waiting requests after a key listing. The listing may have been requested from
    // inside execute_waiting, and it writes nothing that could unblock another request.
    if (!is_listing)
        execute_waiting(strong, effects);
}

void execute_waiting(struct strong *strong, struct effects *effects)
{
    struct waiting *waiting = &strong->waiting;
    struct list parked;
    struct list *link;
    list_init(&parked);
    if (waiting->may_proceed)
        list_move_all(&parked, &waiting->parked);
    waiting->may_proceed = false;
    serve_blocked(strong, effects);
    while (!effects_over_budget(effects) && (link = list_take_first(&parked)) != NULL) {
        try_waiter(strong, effects, LIST_ITEM(link, struct queued_request, link));
        serve_blocked(strong, effects);
    }
    if (!list_empty(&parked)) {
        list_move_all(&waiting->parked, &parked);
        waiting->may_proceed = true;
        effects_wake(effects, effects->now_us);
    }
    effects_wake(effects, waiting->deadline_us);
}

void execute_tick(struct strong *strong, struct effects *effects)
{
    struct waiting *waiting = &strong->waiting;
    struct list *next;
    waiting->may_proceed = true;
    if (effects->now_us < waiting->deadline_us)
        return;
    waiting->deadline_us = UINT64_MAX;
    for (struct list *link = waiting->blocked.next; link != &waiting->blocked; link = next) {
        struct queued_request *waiter = LIST_ITEM(link, struct queued_request, link);
        next = link->next;
        if (effects->now_us >= waiter->deadline_us)
            waiting_park(waiting, waiter);
        else if (waiter->deadline_us < waiting->deadline_us)
            waiting->deadline_us = waiter->deadline_us;
    }
}

void execute_unblock_all(struct strong *strong)
{
    struct waiting *waiting = &strong->waiting;
    while (!list_empty(&waiting->blocked))
        waiting_park(waiting, LIST_ITEM(waiting->blocked.next, struct queued_request, link));
    waiting->may_proceed = true;
}

void execute_give_back(struct strong *strong, struct effects *effects)
{
    struct list *link;
    execute_unblock_all(strong);
    while ((link = list_take_first(&strong->waiting.parked)) != NULL) {
        struct queued_request *waiter = LIST_ITEM(link, struct queued_request, link);
        strong->answer(strong->answer_context, effects, waiter->handle,
                       &(struct reply){.error = ERR_RETRY});
        waiting_remove(&strong->waiting, waiter);
    }
}
