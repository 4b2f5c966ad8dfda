#include "core/strong/execution/execute.h"

#include "base/check.h"
#include "base/limit.h"
#include "base/rule.h"
#include "core/strong/execution/memory_claim.h"
#include "core/strong/listing/key_listing.h"
#include "core/strong/storage/damage.h"
#include "core/strong/execution/reads.h"
#include "core/strong/execution/write_prefetch.h"
#include "core/strong/replication/held.h"
#include "model/slot_list.h"

// New writes wait while the uncommitted records (the tail) of their shard have this size.
#define SHARD_BYTES_MAX (16u << 20)
// This part of SHARE_TAIL is available to a node's own shards, whatever the others hold.
#define RESERVED_TAIL_DIVISOR 32
// After this wait, an idle shard's write may exceed SHARE_TAIL. Its gateway waits five seconds.
#define PASSED_OVER_US (2 * 1000 * 1000)
// Clients free memory outside the node's steps, so the requests that wait for it are polled.
#define MEMORY_POLL_US 1000
// They wait for at most this many of the longest turns, which is less than their gateways do.
#define STARVED_TURNS_MAX 2
// A read of several slots waits this long for them to merge, which may need a node that is down.
// Its gateway soon resends it and ignores the earlier attempt, so it would never see a later
// refusal.
#define MERGE_WAIT_US (100 * 1000)

// A blocking command that another node has forwarded counts as confirmed for this long while it is
// parked, and not at all once it has blocked (rule 55).
#define CONFIRMED_US (100 * 1000)
// How long the other waiters for a key wait for a confirmation.
#define OFFER_US (20 * 1000)
#define OFFER_DOUBLINGS_MAX 16
#define DRAINED_GROUP_SLOTS 64
// The blocked commands are checked for timeouts less often the more of them there are.
#define TIMEOUT_CHECK_US_PER_WAITER 5
// If the store finishes no fetch for this long, requests read on the event loop again. A disk that
// hangs then stops the node, so that the cluster replaces it.
#define FETCH_STALL_US (2 * 1000 * 1000)

// OFFERED: the request was answered with ERR_CONFIRM. SUSPENDED: it continues on a fiber (reads.h).
// A request that is PARKED with pending fetches waits for those. STARVED: it waits for memory.
enum outcome { ANSWERED, OFFERED, SUSPENDED, PARKED, BLOCKED, STARVED };

struct call {
    struct execution *execution;
    struct effects *effects;
    uint64_t handle;
    const struct request *request;
    uint64_t deadline_us;
    bool needs_confirmation;
    bool has_kept_turn; // it has already waited for room, and is now confirmed (rule 55)
    bool has_priority;  // see memory_claim.h
    struct shard *shard;
    uint16_t slot;
    unsigned restarts; // of a read
    uint64_t waited_us;
    struct prefetch *prefetch;
};

static enum outcome answer(const struct call *call, const struct reply *reply)
{
    replication_answer(call->execution->replication, call->effects, call->handle, reply);
    return ANSWERED;
}

static enum outcome refuse(const struct call *call, enum err error)
{
    node_set awaited = error == ERR_UNAVAILABLE ? call->shard->awaited : 0;
    return answer(call, &(struct reply){.error = error, .awaited = awaited});
}

// Handles the failure of a check on the shard, for which ERR_BUSY means "not yet".
static enum outcome park_or_refuse(const struct call *call, enum err error)
{
    return error == ERR_BUSY ? PARKED : refuse(call, error);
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
                                      .slots = request_slots(call->request),
                                      .reply = buf_slice(bytes)};
    shard_add_receipt(call->execution->replication, call->shard, &data, batch);
}

static bool is_blocking(const struct request *request)
{
    return request->kind == REQUEST_RUN && request->run.wait_since_ms != 0;
}

// Returns whether the request's clients can submit their writes again, one by one (rule 100). After
// an attempt that may have run, its gateway would turn a refusal into an unknown outcome.
static bool can_dissolve(const struct request *request)
{
    return request->kind == REQUEST_RUN && request->run.is_group &&
           request->identity.first_epoch == 0;
}

static size_t share_of(const struct execution *execution, enum memory_share share)
{
    return execution->local->memory->shares[share];
}

// Runs the request, and returns its view. The reply must wait until the view's batch is committed.
static struct shard_view run_in_transaction(const struct call *call, bool may_write,
                                            struct reply *reply)
{
    struct execution *execution = call->execution;
    struct write_prefetch write;
    bool may_wait =
        (may_write || call->needs_confirmation) && call->effects->now_us < call->deadline_us;
    struct txn *txn =
        shard_view_begin(&write.view, execution, call->shard, call->slot, may_write, may_wait);
    // A blocking command that waited for a fetch would lose its place in the queue of its key.
    if (may_write && !is_blocking(call->request))
        write_prefetch_attach(&write, txn, call->prefetch);
    memory_claim_begin(&write.view, txn, call->request, call->has_priority);
    execution->running = call->request;
    execution->executor.run(execution->executor.context, txn, call->request, reply);
    execution->running = NULL;
    memory_claim_end(&write.view);
    shard_view_end(&write.view);
    return write.view;
}

static enum outcome starve(const struct call *call, const struct shard_view *view)
{
    call->execution->claims.refused = view->claim.need;
    return STARVED;
}

static enum outcome offer(const struct call *call)
{
    (void)answer(call, &(struct reply){.error = ERR_CONFIRM});
    return OFFERED;
}

// Returns the member that received the request from the client, or NULL if it has left.
static const struct map_node *gateway_node_of(const struct call *call)
{
    return cluster_map_node_of_store(&call->execution->local->agreement->map,
                                     call->request->identity.gateway.store_id);
}

static bool is_gateway_down(const struct call *call)
{
    const struct map_node *gateway = gateway_node_of(call);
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
    const struct shard_view view = run_in_transaction(call, !call->needs_confirmation, &reply);
    // The trial has failed at its first write, so the command has found something to pop.
    if (reply.error == ERR_RETRY && call->needs_confirmation)
        return offer(call);
    if (reply.error == ERR_BUSY && can_dissolve(call->request))
        return refuse(call, ERR_BUSY);
    if (reply.error == ERR_BUSY)
        return view.claim.is_refused ? starve(call, &view) : PARKED;
    if (txn->waits.length > 0 && reply.error == ERR_OK)
        return BLOCKED;
    // The receipt is replicated with the write, so a retry gets this reply from any later primary.
    if (txn->has_written && call->request->identity.number != 0)
        add_receipt(call, &reply, view.batch);
    return hold(call, &reply, view.batch);
}

// Returns the size of the tail that counts against new writes. A busy primary refills the tails of
// its followers with each commit, and a shard that awaits a down replica keeps its records until
// that replica returns. Neither may take all the room from the node's other shards (rule 16).
static size_t counted_tail_bytes(const struct execution *execution)
{
    const struct tail *tail = &execution->storage->tail;
    bool has_reserve = tail->own_bytes < share_of(execution, SHARE_TAIL) / RESERVED_TAIL_DIVISOR;
    return tail->bytes - (has_reserve ? tail->other_bytes : 0);
}

// Returns whether the request's shard has stood still while other shards kept the tail full (rule
// 16). Writes wait longer while their shard commits, so an overloaded shard's writes are always the
// oldest, and the writes of every other shard would time out behind them.
static bool is_passed_over(const struct call *call)
{
    return call->waited_us >= PASSED_OVER_US && call->shard->queue.bytes == 0 &&
           call->effects->now_us >= call->shard->committed_us + PASSED_OVER_US && RULE(ADMIT_IDLE);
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
    if (waiting_bytes > storage_headroom(storage))
        return ERR_BUSY;
    // A pop whose confirmation waited behind other writes would time out meanwhile (rule 97).
    if (call->request->kind == REQUEST_POP_SETTLEMENT)
        return ERR_OK;
    // Other writes have taken the room that a confirmed command had when it was offered.
    size_t factor = call->has_kept_turn || is_passed_over(call) ? 2 : 1;
    bool is_full =
        LIMIT_REACHED(SHARD_BYTES, waiting_bytes / factor, SHARD_BYTES_MAX) ||
        counted_tail_bytes(call->execution) / factor >= share_of(call->execution, SHARE_TAIL);
    return is_full ? ERR_BUSY : ERR_OK;
}

// A blocking command adds little data, and would lose its place in the queue of its key. A late
// confirmation would repeat a pop.
static bool may_be_delayed(const struct request *request)
{
    return !is_blocking(request) && request->kind != REQUEST_POP_SETTLEMENT;
}

static bool is_throttled(const struct call *call)
{
    return may_be_delayed(call->request) &&
           throttle_delays(&call->execution->throttle, call->effects, call->shard, call->request,
                           call->waited_us);
}

static bool awaits_eviction(const struct call *call)
{
    const struct quota *quota =
        quota_set_find_limited(&call->execution->quotas, call->shard->keyspace);
    return quota_verdict(quota) == QUOTA_DELAYS && may_be_delayed(call->request);
}

// Returns whether the node that received the write from the client (the gateway) still waits for
// the reply. If it does not, the write must not run: an earlier attempt may have been applied, and
// the stored reply that would show this may already have been removed.
static bool is_awaited(const struct call *call)
{
    const struct write_identity *identity = &call->request->identity;
    const struct map_node *gateway = gateway_node_of(call);
    return gateway != NULL && gateway->incarnation == identity->gateway.incarnation &&
           !receipts_is_finished(&call->execution->replication->receipts, identity->gateway,
                                 identity->number);
}

// Returns whether this write has crashed another primary, and would crash this one too (rule 91).
static bool is_fatal(const struct call *call)
{
    const struct write_identity *identity = &call->request->identity;
    const struct write_identity *fatal = &call->execution->fatal_write;
    return identity->number == fatal->number &&
           identity->gateway.store_id == fatal->gateway.store_id &&
           identity->gateway.incarnation == fatal->gateway.incarnation;
}

static enum outcome repeat_reply(const struct call *call, const struct receipt *receipt)
{
    struct reply reply;
    // A successful reply promises `min_in_sync` copies of the write. With fewer live replicas,
    // report the outcome as unknown, unless the gateway can wait for a repair (rule 27).
    if (call->shard->awaits_stand_in)
        return refuse(call, ERR_UNDECIDED);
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
        return park_or_refuse(call, error);
    if (request->identity.number != 0 && RULE(DONE_ONCE)) {
        const struct receipt *receipt = NULL;
        error = receipts_look_up(&execution->replication->receipts, request, &receipt);
        if (error == ERR_OK)
            return repeat_reply(call, receipt);
        // A lookup asks only for the receipt. A probe continues, because it may report that there
        // is none only when no replica that could have one is down (rule 72).
        bool wants_only_receipt = request->identity.is_lookup && !request_is_probe(request);
        if (error == ERR_UNKNOWN || wants_only_receipt || !is_awaited(call) || is_fatal(call))
            return refuse(call, ERR_UNKNOWN);
    }
    // After an attempt that may have run, the gateway would turn a refusal into an unknown outcome.
    if (call->shard->awaits_stand_in && request->identity.first_epoch != 0)
        return refuse(call, ERR_RETRY);
    if (!call->shard->has_min_in_sync) {
        node_set live = cluster_map_live(&execution->local->agreement->map);
        return answer(call, &(struct reply){.error = ERR_UNAVAILABLE,
                                            .awaited = (set->in_sync | set->target) & ~live});
    }
    if (can_dissolve(request) && throttle_is_active(&execution->throttle, call->shard))
        return refuse(call, ERR_BUSY);
    error = check_capacity(call);
    if (error == ERR_OK && (awaits_eviction(call) || is_throttled(call)))
        return PARKED;
    // A probe gets here only if every replica is up and none has a receipt, so its write was never
    // applied (rule 72).
    if (error == ERR_OK && request_is_probe(request))
        return refuse(call, ERR_NOT_FOUND);
    if (error == ERR_OK && request_kinds[request->kind].member == MEMBER_ITEM &&
        prefetch_keys(call->prefetch, request->keyspace, &request->key, 1))
        return PARKED;
    return error == ERR_OK ? run_on_primary(call) : park_or_refuse(call, error);
}

// A read does not wait for a repair if another replica can serve it (rule 61).
static enum outcome park_read(const struct call *call)
{
    const struct request *request = call->request;
    if (request->kind == REQUEST_FEED ||
        !damage_blocks_scans(call->execution->storage, request->keyspace))
        return PARKED;
    const struct shard *shard =
        shard_of(call->execution->replication, request->keyspace, request_slot(request));
    bool has_other_replica = shard != NULL && (shard->set->in_sync & shard->followers) != 0;
    return has_other_replica ? refuse(call, ERR_RETRY) : PARKED;
}

static enum outcome finish_read(const struct call *call, const struct txn *txn,
                                const struct reply *reply, const struct shard_view *view)
{
    uint64_t batch = view->batch;
    if (reply->error == ERR_BUSY && view->claim.is_refused)
        return starve(call, view);
    if (reply->error == ERR_BUSY && txn->awaits_merge && call->waited_us >= MERGE_WAIT_US &&
        RULE(REFUSE_GATHERING))
        return refuse(call, ERR_BUSY);
    // A local read waits for no commit, and reports an expired key as absent.
    if (call->request->consistency == CONSISTENCY_LOCAL)
        return reply->error == ERR_RETRY ? refuse(call, ERR_NOT_FOUND) : answer(call, reply);
    if (reply->error == ERR_RETRY) {
        // The read has found an expired key and must delete it. Only the primary may do that, so
        // the request runs again as a write (rule 40).
        enum err error = shard_view_check_primary(call->execution, call->shard);
        if (error == ERR_OK)
            error = check_capacity(call);
        return error == ERR_OK ? run_on_primary(call) : park_or_refuse(call, error);
    }
    // Only the primary knows whether the records that this read has seen can commit.
    if (batch != 0 && call->shard->awaited != 0)
        return refuse(call, call->shard->is_primary && call->execution->replication->ready
                                ? ERR_UNAVAILABLE
                                : ERR_RETRY);
    // Postpone a read of uncommitted data until the first batch of this epoch is committed. Before
    // that, this node may have only part of the writes of a transaction whose stored write
    // intents name one key each (intents.h).
    if (batch != 0 && call->shard->committed == 0)
        return PARKED;
    return reply->error == ERR_BUSY ? park_read(call) : hold(call, reply, batch);
}

// Makes sure that a suspended read gets its turn, and that its delay is reported (rule 56).
static void watch_delay(const struct execution *execution, struct effects *effects, bool is_ready)
{
    uint64_t interval_us = busy_interval_us(&execution->local->agreement->map);
    effects_wake(effects, effects->now_us + (is_ready ? 0 : interval_us));
}

// Lookups in the registry are synchronous, so they read their small entries on the event loop.
static bool may_suspend(const struct call *call)
{
    if (call->request->consistency != CONSISTENCY_LOCAL)
        return true;
    const struct map_keyspace *keyspace =
        cluster_map_keyspace(&call->execution->local->agreement->map, call->request->keyspace);
    return keyspace == NULL || !keyspace_is_reserved(keyspace->keyspace.name);
}

static enum outcome try_read(const struct call *call)
{
    struct execution *execution = call->execution;
    if (call->request->consistency != CONSISTENCY_LOCAL &&
        !local_serves(execution->local, call->shard->keyspace, call->slot))
        return refuse(call, ERR_RETRY);
    struct read *read = may_suspend(call)
                            ? reads_take(execution, call->handle, call->request, call->restarts)
                            : NULL;
    if (read == NULL) {
        struct reply reply;
        const struct shard_view view = run_in_transaction(call, false, &reply);
        return finish_read(call, &execution->txn, &reply, &view);
    }
    read_start(read, call->shard, call->slot, call->has_priority, call->effects->now_us);
    if (!read->has_ended) {
        watch_delay(execution, call->effects, read->prefetch.pending == 0);
        return SUSPENDED;
    }
    enum outcome outcome = finish_read(call, &read->txn, &read->reply, &read->view);
    reads_return(execution, read);
    return outcome;
}

// Rule 72. A write that is older than the shard must not run even if its slots have merged again,
// because a probe may have reported it as not applied.
static bool fits_shard(const struct call *call)
{
    const struct request *request = call->request;
    struct slice slots = request_slots(request);
    return slots.length == 0 ||
           (slot_list_has_one_shard(slots, call->shard->placement) &&
            (!request_is_write(request) || request->run.epoch >= call->shard->epoch));
}

static enum outcome try_request(struct call *call)
{
    const struct request *request = call->request;
    if (request->consistency != CONSISTENCY_LOCAL &&
        (call->execution->time.is_pending ||
         call->execution->replication->held_bytes >= share_of(call->execution, SHARE_CLIENTS)))
        return PARKED;
    if (request_kinds[request->kind].is_listing)
        return key_listing_run(call->execution->listings, call->effects, call->handle, request,
                               call->execution->time.now_ms, call->prefetch)
                   ? ANSWERED
                   : park_read(call);
    call->slot = request_slot(request);
    call->shard = shard_of(call->execution->replication, request->keyspace, call->slot);
    if (call->shard == NULL || !fits_shard(call))
        return refuse(call, ERR_RETRY);
    call->execution->claims.effects = call->effects;
    enum outcome outcome = request_is_write(request) ? try_write(call) : try_read(call);
    buf_clear_and_trim(&call->execution->txn.output);
    return outcome;
}

// This node may not know yet that a remote client has disconnected, so a pop could be lost. A
// blocking write that has waited therefore runs only after its gateway has sent it again (rule 55).
static bool needs_confirmation(const struct execution *execution, uint64_t now_us,
                               const struct queued_request *waiter)
{
    const struct request *request = &waiter->request;
    return is_blocking(request) && request_is_write(request) &&
           request->identity.gateway.store_id != execution->local->agreement->identity.store_id &&
           (waiter->has_blocked || now_us > waiter->since_us + CONFIRMED_US) &&
           RULE(CONFIRM_WAITER);
}

// Puts a request that must wait into the state for its outcome.
static void postpone(const struct call *call, struct queued_request *waiter, enum outcome outcome)
{
    struct execution *execution = call->execution;
    if (outcome == BLOCKED) {
        waiter->group = execution->txn.wait_group;
        if (waiter->state != WAITER_BLOCKED)
            waiting_block(&execution->waiting, waiter, buf_slice(&execution->txn.waits));
    } else if (outcome == STARVED) {
        waiter->need = execution->claims.refused;
        waiting_starve(&execution->waiting, waiter);
        execution->local->memory->waits++;
        effects_wake(call->effects, call->effects->now_us + MEMORY_POLL_US);
    } else if (call->prefetch->pending > 0) {
        waiting_fetch(&execution->waiting, waiter, call->prefetch->pending, call->effects->now_us);
        watch_delay(execution, call->effects, false);
    } else {
        waiting_park(&execution->waiting, waiter);
    }
}

static bool must_wait(enum outcome outcome)
{
    return outcome == PARKED || outcome == BLOCKED || outcome == STARVED;
}

static enum outcome try_waiter(struct execution *execution, struct effects *effects,
                               struct queued_request *waiter)
{
    struct prefetch prefetch = {
        .tail = &execution->storage->tail, .handle = waiter->handle, .retry = waiter->retry};
    struct call call = {.execution = execution,
                        .restarts = waiter->restarts,
                        .waited_us = effects->now_us - waiter->since_us,
                        .has_priority = waiter->state == WAITER_STARVED,
                        .prefetch = &prefetch,
                        .effects = effects,
                        .handle = waiter->handle,
                        .request = &waiter->request,
                        .deadline_us = waiter->deadline_us,
                        .needs_confirmation =
                            needs_confirmation(execution, effects->now_us, waiter)};
    CHECK(waiter->state != WAITER_FETCHING);
    enum outcome outcome = waiter->has_lost_primary ? refuse(&call, ERR_RETRY) : try_request(&call);
    // If the confirmed command had to wait as long again, it would need another confirmation, and
    // would never run.
    if (outcome == OFFERED && waiter->state != WAITER_BLOCKED)
        waiting_keep_turn(&execution->waiting, waiter);
    if (must_wait(outcome))
        postpone(&call, waiter, outcome);
    else
        waiting_remove(&execution->waiting, waiter);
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
// Once a consumer has found no entry, the other consumers of its group do not run.
static void serve_queue(struct execution *execution, struct effects *effects,
                        struct wait_queue *queue)
{
    unsigned doublings =
        queue->missed_offers < OFFER_DOUBLINGS_MAX ? queue->missed_offers : OFFER_DOUBLINGS_MAX;
    unsigned offers = 1u << doublings;
    uint64_t drained_groups[DRAINED_GROUP_SLOTS] = {0};
    struct wait_place *place = wait_queue_first(queue);
    while (place != NULL && !was_deleted(execution, queue)) {
        struct queued_request *waiter = place->waiter;
        CHECK(waiter->state == WAITER_BLOCKED);
        const struct write_identity identity = waiter->request.identity;
        place = wait_place_next(place);
        uint64_t group = waiter->group;
        if (group != 0 && drained_groups[group % DRAINED_GROUP_SLOTS] == group) {
            if (!queue->has_mixed_groups)
                return;
            continue;
        }
        enum outcome outcome = try_waiter(execution, effects, waiter);
        if (outcome == BLOCKED)
            drained_groups[group % DRAINED_GROUP_SLOTS] = group;
        if (outcome == OFFERED && --offers == 0) {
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

// Large requests leave half of the share to the small ones.
static bool has_room_to_wait(const struct execution *execution, const struct request *request)
{
    bool is_large = request->value.length > share_of(execution, SHARE_SMALL);
    return execution->waiting.bytes < share_of(execution, SHARE_WAITING) / (is_large ? 2 : 1);
}

static void take_kept_turn(struct call *call)
{
    struct execution *execution = call->execution;
    struct memory_need need;
    if (!waiting_take_turn(&execution->waiting, &call->request->identity, &need))
        return;
    execution->claims.effects = call->effects;
    call->has_kept_turn = true;
    call->has_priority = memory_claim_resume(execution, call->request, need);
}

static bool must_join_backlog(const struct call *call)
{
    if (call->has_kept_turn)
        return call->execution->is_resuming;
    return call->execution->backlog_us != 0 || must_yield(call->execution);
}

void execute_request(struct execution *execution, struct effects *effects, uint64_t handle,
                     const struct request *request)
{
    struct prefetch prefetch = {.tail = &execution->storage->tail, .handle = handle};
    struct call call = {.execution = execution,
                        .effects = effects,
                        .handle = handle,
                        .request = request,
                        .prefetch = &prefetch};
    if (request_wait_ms(request) > 0)
        call.deadline_us = effects->now_us + request_wait_ms(request) * UINT64_C(1000);
    if (is_blocking(request))
        take_kept_turn(&call);
    if (!call.has_kept_turn && !has_room_to_wait(execution, request)) {
        (void)answer(&call, &(struct reply){.error = ERR_BUSY});
        return;
    }
    if (is_blocking(request))
        waiting_on_confirmed(&execution->waiting, &request->identity);
    // Read now, because sending the reply frees `request`.
    bool is_listing = request->kind == REQUEST_LIST;
    bool is_queued = !is_listing && must_join_backlog(&call);
    enum outcome outcome = is_queued ? PARKED : try_request(&call);
    if (is_queued)
        note_backlog(execution, effects);
    if (must_wait(outcome))
        postpone(
            &call,
            waiting_add(&execution->waiting, handle, request, effects->now_us, call.deadline_us),
            outcome);
    // Do not run the waiting requests after a key listing. The listing may have been requested from
    // inside execute_waiting, and it writes nothing that could unblock another request.
    if (!is_listing)
        execute_waiting(execution, effects);
}

// Refuses a request that has waited for too long, and returns whether it did. The gateway would
// soon give up, and could not tell its client that the request has not run.
static bool refuse_if_overdue(struct execution *execution, struct effects *effects,
                              struct queued_request *waiter)
{
    uint64_t age_max_us = (waiter->has_starved ? STARVED_TURNS_MAX : 1) *
                          busy_turn_max_us(&execution->local->agreement->map);
    if (effects->now_us < waiter->since_us + age_max_us)
        return false;
    replication_answer(execution->replication, effects, waiter->handle,
                       &(struct reply){.error = ERR_BUSY});
    waiting_remove(&execution->waiting, waiter);
    return true;
}

static void try_parked(struct execution *execution, struct effects *effects,
                       struct queued_request *waiter)
{
    if (waiter->has_blocked || !refuse_if_overdue(execution, effects, waiter))
        (void)try_waiter(execution, effects, waiter);
}

// Small requests go first, but one large one runs in each tick even if they have used up the turn.
static void serve_starved(struct execution *execution, struct effects *effects)
{
    struct queued_request *waiter;
    execution->claims.effects = effects;
    while (!execution->is_resuming && (waiter = memory_claim_next(execution)) != NULL) {
        (void)try_waiter(execution, effects, waiter);
        serve_blocked(execution, effects);
        if (must_yield(execution) || effects_over_budget(effects))
            break;
    }
    while ((waiter = waiting_first_starved(&execution->waiting)) != NULL)
        if (!refuse_if_overdue(execution, effects, waiter))
            break;
    effects_wake(effects, effects->now_us + MEMORY_POLL_US);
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

// --- requests that wait for the disk or for their turn (rule 58)

// Answers a read that has ended after it was suspended, or queues it to run again.
static void end_read(struct execution *execution, struct effects *effects, struct read *read)
{
    struct prefetch prefetch = {.tail = &execution->storage->tail, .handle = read->prefetch.handle};
    const struct call call = {.execution = execution,
                              .effects = effects,
                              .handle = prefetch.handle,
                              .request = &read->request,
                              .shard = read->view.shard,
                              .slot = read->txn.setting.slot,
                              .prefetch = &prefetch};
    enum outcome outcome =
        read->is_abandoned ? PARKED : finish_read(&call, &read->txn, &read->reply, &read->view);
    if (must_wait(outcome)) {
        struct queued_request *waiter =
            waiting_add(&execution->waiting, call.handle, call.request, effects->now_us, 0);
        waiter->restarts = read->restarts + 1;
        postpone(&call, waiter, outcome);
        execution->waiting.may_proceed = true;
        effects_wake(effects, effects->now_us);
    }
    reads_return(execution, read);
}

static void continue_read(struct execution *execution, struct effects *effects, struct read *read)
{
    execution->claims.effects = effects;
    read_resume(read, effects->now_us);
    if (read->has_ended)
        end_read(execution, effects, read);
    else
        watch_delay(execution, effects, read->prefetch.pending == 0);
}

void execute_on_fetched(struct execution *execution, struct effects *effects, uint64_t handle)
{
    struct queued_request *waiter = waiting_find(&execution->waiting, handle);
    struct read *read = waiter == NULL ? reads_find(execution, handle) : NULL;
    execution->fetched_us = effects->now_us;
    if (read != NULL && read->prefetch.pending > 0 && --read->prefetch.pending == 0)
        continue_read(execution, effects, read);
    if (waiter != NULL && waiter->state == WAITER_FETCHING && --waiter->pending_fetches == 0) {
        waiting_park(&execution->waiting, waiter);
        if (execution->backlog_us != 0 || must_yield(execution))
            note_backlog(execution, effects);
        else
            (void)try_waiter(execution, effects, waiter);
    }
    execute_waiting(execution, effects);
}

void execute_continue(struct execution *execution, struct effects *effects)
{
    bool has_stalled = effects->now_us >= execution->fetched_us + FETCH_STALL_US;
    uint64_t stalled_us = has_stalled ? effects->now_us - FETCH_STALL_US : 0;
    struct queued_request *waiter;
    while ((waiter = waiting_first_fetching(&execution->waiting)) != NULL &&
           waiter->fetching_us < stalled_us) {
        fetch_retry_give_up(&waiter->retry); // its next attempt reads on the event loop
        waiting_park(&execution->waiting, waiter);
        note_backlog(execution, effects);
    }
    if (waiting_first_starved(&execution->waiting) != NULL)
        serve_starved(execution, effects);
    struct read *read = execution->is_resuming ? NULL : reads_next(execution, stalled_us);
    if (read != NULL)
        continue_read(execution, effects, read);
    if (waiter != NULL || reads_oldest(execution) != NULL)
        watch_delay(execution, effects, reads_next(execution, stalled_us) != NULL);
}

void execute_restart_reads(struct execution *execution, struct effects *effects)
{
    for (struct read *read; (read = reads_oldest(execution)) != NULL;) {
        read_abandon(read);
        end_read(execution, effects, read);
    }
}

bool execute_withdraw(struct execution *execution, uint64_t handle)
{
    struct queued_request *waiter = waiting_find(&execution->waiting, handle);
    struct read *read = waiter == NULL ? reads_find(execution, handle) : NULL;
    if (waiter != NULL)
        waiting_remove(&execution->waiting, waiter);
    if (read != NULL) {
        read_abandon(read);
        reads_return(execution, read);
    }
    return waiter != NULL || read != NULL;
}

static uint64_t earlier_us(uint64_t since_us, uint64_t other_us)
{
    return since_us != 0 && since_us < other_us ? since_us : other_us;
}

uint64_t execute_delayed_since_us(const struct execution *execution)
{
    const struct read *read = reads_oldest(execution);
    const struct queued_request *waiter = waiting_first_fetching(&execution->waiting);
    const struct queued_request *starved = waiting_first_starved(&execution->waiting);
    uint64_t since_us = execution->backlog_us;
    if (execution->throttle.delayed_since_us != 0)
        since_us = earlier_us(since_us, execution->throttle.delayed_since_us);
    if (starved != NULL)
        since_us = earlier_us(since_us, starved->since_us);
    if (read != NULL)
        since_us = earlier_us(since_us, read->began_us);
    return waiter != NULL ? earlier_us(since_us, waiter->fetching_us) : since_us;
}

// --- time and maps

static void unblock_all(struct execution *execution)
{
    struct waiting *waiting = &execution->waiting;
    while (!list_empty(&waiting->blocked))
        waiting_park(waiting, LIST_ITEM(waiting->blocked.next, struct queued_request, link));
    while (!list_empty(&waiting->starved))
        waiting_park(waiting, waiting_first_starved(waiting));
    waiting->may_proceed = true;
}

void execute_tick(struct execution *execution, struct effects *effects)
{
    struct waiting *waiting = &execution->waiting;
    struct list *next;
    waiting->may_proceed = true;
    effects_wake(effects, waiting_resume_queues(waiting, effects->now_us));
    // The gateways send their commands elsewhere, or tell their clients that there is no primary.
    if (!agreement_serves(execution->local->agreement) && !execution->is_resuming)
        unblock_all(execution);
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

// Rule 26. Another primary may apply a retry of a waiting write, and its receipt is gone once the
// gateway has the reply. A backlog or a fetch can hold the write until this node is primary again.
static void mark_lost_primaries(const struct local_node *local, struct list *waiters,
                                bool has_skipped)
{
    for (struct list *link = waiters->next; link != waiters; link = link->next) {
        struct queued_request *waiter = LIST_ITEM(link, struct queued_request, link);
        const struct request *request = &waiter->request;
        if (!request_is_write(request))
            continue;
        const struct map_keyspace *keyspace =
            cluster_map_keyspace(&local->agreement->map, request->keyspace);
        waiter->has_lost_primary |=
            has_skipped || keyspace == NULL ||
            !local_is_primary(local, map_keyspace_slot(keyspace, request_slot(request)));
    }
}

void execute_on_map(struct execution *execution)
{
    uint64_t epoch = execution->local->agreement->map.epoch;
    bool has_skipped = epoch > execution->epoch + 1;
    execution->epoch = epoch;
    unblock_all(execution);
    mark_lost_primaries(execution->local, &execution->waiting.parked, has_skipped);
    mark_lost_primaries(execution->local, &execution->waiting.fetching, has_skipped);
}

void execute_give_back(struct execution *execution, struct effects *effects)
{
    struct list *link;
    unblock_all(execution);
    for (struct queued_request *waiter;
         (waiter = waiting_first_fetching(&execution->waiting)) != NULL;)
        waiting_park(&execution->waiting, waiter);
    while ((link = list_take_first(&execution->waiting.parked)) != NULL) {
        struct queued_request *waiter = LIST_ITEM(link, struct queued_request, link);
        replication_answer(execution->replication, effects, waiter->handle,
                           &(struct reply){.error = ERR_RETRY});
        waiting_remove(&execution->waiting, waiter);
    }
}
