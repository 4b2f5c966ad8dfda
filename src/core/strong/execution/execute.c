#include "core/strong/execution/execute.h"

#include "base/rule.h"
#include "core/strong/listing/key_listing.h"
#include "core/strong/execution/shard_view.h"
#include "core/strong/replication/held.h"

// Limits on the size of uncommitted records (the tail), for one replication group (shard) and for
// the whole node. New writes wait while either limit is reached.
#define SHARD_BYTES_MAX (16u << 20)
#define TAIL_BYTES_MAX (128u << 20)
// A node refuses requests while its waiting requests and held replies take this much memory.
#define WAITING_BYTES_MAX (1u << 30)

// A blocking command that another node has forwarded counts as confirmed for this long while it is
// parked, and not at all once it has blocked (rule 55).
#define CONFIRMED_US (100 * 1000)
// How long the other waiters for a key wait for a confirmation.
#define OFFER_US (20 * 1000)
#define OFFER_DOUBLINGS_MAX 16
// The blocked commands are checked for timeouts less often the more of them there are.
#define TIMEOUT_CHECK_US_PER_WAITER 5

// OFFERED: the request was answered with ERR_CONFIRM.
enum outcome { ANSWERED, OFFERED, PARKED, BLOCKED };

struct call {
    struct execution *execution;
    struct effects *effects;
    uint64_t handle;
    const struct request *request;
    uint64_t deadline_us;
    bool needs_confirmation;
    struct shard *shard;
    uint16_t slot;
};

static enum outcome answer(const struct call *call, const struct reply *reply)
{
    replication_answer(call->execution->replication, call->effects, call->handle, reply);
    return ANSWERED;
}

static enum outcome refuse(const struct call *call, enum err error)
{
    node_set awaited = error == ERR_UNAVAILABLE ? call->shard->awaited : 0;
    return error == ERR_BUSY ? PARKED
                             : answer(call, &(struct reply){.error = error, .awaited = awaited});
}

static enum outcome hold(const struct call *call, const struct reply *reply, uint64_t batch)
{
    const struct dependency dependency = {call->shard, batch};
    held_add(call->execution->replication, call->effects, call->handle, reply, &dependency, 1);
    return ANSWERED;
}

static void add_receipt(const struct call *call, const struct reply *reply, uint64_t batch)
{
    struct buf *bytes = replication_scratch(call->execution->replication);
    reply_encode(bytes, reply);
    const struct receipt_data data = {.gateway = call->request->identity.gateway,
                                      .number = call->request->identity.number,
                                      .keyspace = call->shard->keyspace,
                                      .slot = call->slot,
                                      .reply = buf_slice(bytes)};
    shard_add_receipt(call->execution->replication, call->shard, &data, batch);
}

// Runs the request. Returns the number of the newest uncommitted replication batch that the request
// has read or written, or 0 if there is none. The reply must wait until that batch is committed.
static uint64_t run(const struct call *call, bool may_write, struct reply *reply)
{
    struct execution *execution = call->execution;
    struct shard_view view;
    bool may_wait =
        (may_write || call->needs_confirmation) && call->effects->now_us < call->deadline_us;
    struct txn *txn =
        shard_view_begin(&view, execution, call->shard, call->slot, may_write, may_wait);
    execution->executor.run(execution->executor.context, txn, call->request, reply);
    shard_view_end(&view);
    return view.batch;
}

static enum outcome offer(const struct call *call)
{
    (void)answer(call, &(struct reply){.error = ERR_CONFIRM});
    return OFFERED;
}

static bool is_gateway_down(const struct call *call)
{
    const struct map_node *gateway = cluster_map_node_of_store(
        &call->execution->local->agreement->map, call->request->identity.gateway.store_id);
    return gateway == NULL || gateway->state == NODE_DOWN;
}

static enum outcome run_on_primary(const struct call *call)
{
    const struct txn *txn = &call->execution->txn;
    struct reply reply;
    // A request that may block consists of one command, so a trial shows whether it would write.
    // A gateway that is down would leave its commands blocked until their deadline.
    if (call->needs_confirmation && (call->deadline_us == 0 || is_gateway_down(call)))
        return offer(call);
    uint64_t batch = run(call, !call->needs_confirmation, &reply);
    if (reply.error == ERR_RETRY && call->needs_confirmation)
        return offer(call);
    if (reply.error == ERR_BUSY)
        return PARKED;
    if (txn->waits.length > 0 && reply.error == ERR_OK)
        return BLOCKED;
    if (txn->has_written && call->request->identity.number != 0)
        add_receipt(call, &reply, batch);
    return hold(call, &reply, batch);
}

// Returns ERR_OK if the shard can take another transaction now, ERR_UNAVAILABLE if it cannot commit
// until a replica returns, and ERR_BUSY otherwise.
static enum err check_capacity(const struct call *call)
{
    if (call->shard->awaited != 0)
        return ERR_UNAVAILABLE;
    if (call->shard->has_down_member) {
        shard_want_shrink(call->execution->replication, call->shard, call->slot);
        return ERR_BUSY;
    }
    // The store's headroom does not reflect the records that are still waiting to be written.
    const struct storage *storage = call->execution->storage;
    size_t waiting_bytes = call->shard->queue.bytes;
    return waiting_bytes >= SHARD_BYTES_MAX || storage->tail.bytes >= TAIL_BYTES_MAX ||
                   waiting_bytes > storage_headroom(storage)
               ? ERR_BUSY
               : ERR_OK;
}

// Returns whether the node that received the write from the client (the gateway) still waits for
// the reply. If it does not, the write must not run: an earlier attempt may have been applied, and
// the stored reply that would show this may already have been removed.
static bool is_awaited(const struct execution *execution, const struct request *request)
{
    const struct map_node *gateway = cluster_map_node_of_store(&execution->local->agreement->map,
                                                               request->identity.gateway.store_id);
    return gateway != NULL && gateway->incarnation == request->identity.gateway.incarnation &&
           !receipts_is_finished(&execution->replication->receipts, request->identity.gateway,
                                 request->identity.number);
}

static enum outcome repeat_reply(const struct call *call, const struct receipt *receipt)
{
    struct reply reply;
    // A successful reply promises `min_in_sync` copies of the write. With fewer live replicas,
    // report the outcome as unknown (rule 27).
    if (!call->shard->has_min_in_sync || reply_decode(receipt->data.reply, &reply) != ERR_OK)
        return refuse(call, ERR_UNKNOWN);
    return hold(call, &reply, receipt->batch);
}

static enum outcome try_write(const struct call *call)
{
    const struct execution *execution = call->execution;
    const struct request *request = call->request;
    const struct replica_set *set = call->shard->set;
    enum err error = shard_view_check_primary(execution, call->shard);
    if (error != ERR_OK)
        return refuse(call, error);
    if (request->identity.number != 0 && RULE(DONE_ONCE)) {
        const struct receipt *receipt = receipts_find(
            &execution->replication->receipts, request->identity.gateway, request->identity.number);
        if (receipt != NULL)
            return repeat_reply(call, receipt);
        if (request->identity.is_lookup || !is_awaited(execution, request))
            return refuse(call, ERR_UNKNOWN);
    }
    if (!call->shard->has_min_in_sync) {
        node_set live = cluster_map_live(&execution->local->agreement->map);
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
    if (!is_local && !local_serves(call->execution->local, call->shard->keyspace, call->slot))
        return refuse(call, ERR_RETRY);
    uint64_t batch = run(call, false, &reply);
    if (is_local)
        return reply.error == ERR_RETRY ? refuse(call, ERR_NOT_FOUND) : answer(call, &reply);
    if (reply.error == ERR_RETRY) {
        // The read has found an expired key and must delete it. Only the primary may do that, so
        // the request runs again as a write (rule 40).
        enum err error = shard_view_check_primary(call->execution, call->shard);
        if (error == ERR_OK)
            error = check_capacity(call);
        return error == ERR_OK ? run_on_primary(call) : refuse(call, error);
    }
    // Only the primary knows whether the records that this read has seen can commit.
    if (batch != 0 && call->shard->awaited != 0)
        return refuse(call, call->shard->is_primary && call->execution->replication->ready
                                ? ERR_UNAVAILABLE
                                : ERR_RETRY);
    // Postpone a read of uncommitted data until the first batch of this epoch is committed. Before
    // that, this node may have only part of the writes that an early build of 0.1.0 was
    // replicating, because that build replicated each key independently.
    if (reply.error == ERR_BUSY || (batch != 0 && call->shard->committed == 0))
        return PARKED;
    return hold(call, &reply, batch);
}

static enum outcome try_call(struct call *call)
{
    const struct request *request = call->request;
    if (request->consistency != CONSISTENCY_LOCAL &&
        (call->execution->time.is_pending ||
         call->execution->replication->held_bytes >= HELD_BYTES_MAX))
        return PARKED;
    if (request_kinds[request->kind].is_listing)
        return key_listing_run(call->execution->listings, call->effects, call->handle, request)
                   ? ANSWERED
                   : PARKED;
    call->slot = request_slot(request);
    call->shard = shard_of(call->execution->replication, request->keyspace, call->slot);
    if (call->shard == NULL)
        return refuse(call, ERR_RETRY);
    return request_is_write(request) ? try_write(call) : try_read(call);
}

static bool is_blocking(const struct request *request)
{
    return request->kind == REQUEST_RUN && request->run.wait_since_ms != 0;
}

static bool needs_confirmation(const struct execution *execution, uint64_t now_us,
                               const struct queued_request *waiter)
{
    const struct request *request = &waiter->request;
    return is_blocking(request) && request_is_write(request) &&
           request->identity.gateway.store_id != execution->local->agreement->identity.store_id &&
           (waiter->has_blocked || now_us > waiter->since_us + CONFIRMED_US) &&
           RULE(CONFIRM_WAITER);
}

static enum outcome try_waiter(struct execution *execution, struct effects *effects,
                               struct queued_request *waiter)
{
    struct call call = {.execution = execution,
                        .effects = effects,
                        .handle = waiter->handle,
                        .request = &waiter->request,
                        .deadline_us = waiter->deadline_us,
                        .needs_confirmation =
                            needs_confirmation(execution, effects->now_us, waiter)};
    enum outcome outcome = try_call(&call);
    if (outcome == ANSWERED || outcome == OFFERED)
        waiting_remove(&execution->waiting, waiter);
    else if (outcome == PARKED)
        waiting_park(&execution->waiting, waiter);
    else if (waiter->place_count == 0)
        waiting_block(&execution->waiting, waiter, buf_slice(&execution->txn.waits));
    return outcome;
}

static bool was_deleted(const struct execution *execution, const struct wait_queue *queue)
{
    const struct tail_entry *entry =
        tail_find(&execution->storage->tail, store_key_slice(&queue->name));
    return entry != NULL && entry->write.record.dead;
}

// Runs the blocking commands that wait for one key, in arrival order. Stops as soon as a command
// has deleted the key, or has been offered the key's data. The number of offers doubles each time
// that none is confirmed, so that the many waiters of a crashed node are passed quickly.
static void serve_queue(struct execution *execution, struct effects *effects,
                        struct wait_queue *queue)
{
    unsigned offers = 1u << (queue->missed_offers < OFFER_DOUBLINGS_MAX ? queue->missed_offers
                                                                        : OFFER_DOUBLINGS_MAX);
    struct wait_place *place = wait_queue_first(queue);
    while (place != NULL && !was_deleted(execution, queue)) {
        struct queued_request *waiter = place->waiter;
        const struct write_identity identity = waiter->request.identity;
        place = wait_place_next(place);
        if (try_waiter(execution, effects, waiter) == OFFERED && --offers == 0) {
            waiting_suspend_queue(&execution->waiting, queue, &identity,
                                  effects->now_us + OFFER_US);
            effects_wake(effects, queue->resume_us);
            return;
        }
    }
}

static void serve_blocked(struct execution *execution, struct effects *effects)
{
    struct wait_queue *queue;
    while ((queue = waiting_open_queue(&execution->waiting)) != NULL) {
        serve_queue(execution, effects, queue);
        waiting_close_queue(&execution->waiting, queue);
    }
}

// Returns whether the next request must wait for a later turn of the event loop (rule 56).
static bool must_yield(const struct execution *execution)
{
    return execution->is_resuming || progress_has_used_share(execution->local->progress);
}

static void note_backlog(struct execution *execution, struct effects *effects)
{
    if (execution->backlog_us == 0)
        execution->backlog_us = effects->now_us;
    execution->waiting.may_proceed = true;
    effects_wake(effects, effects->now_us);
}

void execute_request(struct execution *execution, struct effects *effects, uint64_t handle,
                     const struct request *request)
{
    struct call call = {
        .execution = execution, .effects = effects, .handle = handle, .request = request};
    if (request_wait_ms(request) > 0)
        call.deadline_us = effects->now_us + request_wait_ms(request) * UINT64_C(1000);
    if (execution->waiting.bytes + execution->replication->held_bytes >= WAITING_BYTES_MAX) {
        (void)answer(&call, &(struct reply){.error = ERR_BUSY});
        return;
    }
    if (is_blocking(request))
        waiting_on_confirmed(&execution->waiting, &request->identity);
    // Read now, because sending the reply frees `request`.
    bool is_listing = request->kind == REQUEST_LIST;
    bool is_queued = !is_listing && (execution->backlog_us != 0 || must_yield(execution));
    enum outcome outcome = is_queued ? PARKED : try_call(&call);
    if (is_queued)
        note_backlog(execution, effects);
    if (outcome != ANSWERED) {
        struct queued_request *waiter =
            waiting_add(&execution->waiting, handle, request, effects->now_us, call.deadline_us);
        if (outcome == BLOCKED)
            waiting_block(&execution->waiting, waiter, buf_slice(&execution->txn.waits));
    }
    // Do not run the waiting requests after a key listing. The listing may have been requested from
    // inside execute_waiting, and it writes nothing that could unblock another request.
    if (!is_listing)
        execute_waiting(execution, effects);
}

// Refuses a request that has waited for too long in a backlog, before its outcome becomes unknown.
static void try_parked(struct execution *execution, struct effects *effects,
                       struct queued_request *waiter)
{
    uint64_t age_max_us = busy_turn_max_us(&execution->local->agreement->map);
    if (waiter->has_blocked || effects->now_us < waiter->since_us + age_max_us) {
        (void)try_waiter(execution, effects, waiter);
        return;
    }
    replication_answer(execution->replication, effects, waiter->handle,
                       &(struct reply){.error = ERR_BUSY});
    waiting_remove(&execution->waiting, waiter);
}

void execute_waiting(struct execution *execution, struct effects *effects)
{
    struct waiting *waiting = &execution->waiting;
    struct list parked;
    list_init(&parked);
    if (waiting->may_proceed || execution->replication->has_advanced)
        list_move_all(&parked, &waiting->parked);
    waiting->may_proceed = execution->replication->has_advanced = false;
    serve_blocked(execution, effects);
    while (!list_empty(&parked) && !effects_over_budget(effects) && !must_yield(execution)) {
        try_parked(execution, effects,
                   LIST_ITEM(list_take_first(&parked), struct queued_request, link));
        serve_blocked(execution, effects);
    }
    if (list_empty(&parked)) {
        execution->backlog_us = 0;
    } else {
        list_move_all(&waiting->parked, &parked);
        note_backlog(execution, effects);
    }
    effects_wake(effects, waiting->deadline_us);
}

void execute_tick(struct execution *execution, struct effects *effects)
{
    struct waiting *waiting = &execution->waiting;
    struct list *next;
    waiting->may_proceed = true;
    effects_wake(effects, waiting_resume_queues(waiting, effects->now_us));
    // The gateways send their commands elsewhere, or tell their clients that there is no primary.
    if (!agreement_serves(execution->local->agreement) && !execution->is_resuming)
        execute_unblock_all(execution);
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
    uint64_t next_us = effects->now_us + waiting->by_handle.count * TIMEOUT_CHECK_US_PER_WAITER;
    if (waiting->deadline_us < next_us)
        waiting->deadline_us = next_us;
}

void execute_unblock_all(struct execution *execution)
{
    struct waiting *waiting = &execution->waiting;
    while (!list_empty(&waiting->blocked))
        waiting_park(waiting, LIST_ITEM(waiting->blocked.next, struct queued_request, link));
    waiting->may_proceed = true;
}

void execute_give_back(struct execution *execution, struct effects *effects)
{
    struct list *link;
    execute_unblock_all(execution);
    while ((link = list_take_first(&execution->waiting.parked)) != NULL) {
        struct queued_request *waiter = LIST_ITEM(link, struct queued_request, link);
        replication_answer(execution->replication, effects, waiter->handle,
                           &(struct reply){.error = ERR_RETRY});
        waiting_remove(&execution->waiting, waiter);
    }
}
