#include "front/http/server/intake.h"

// The HTTP library reads from each ready socket once per run, and does not report an empty one. A
// resumed connection can need another run.
enum { QUIET_RUNS_MAX = 2 };

void intake_init(struct front *front, size_t work_bytes_max)
{
    struct intake *intake = &front->intake;
    size_t body_bytes = front->held_bytes_max / 2; // the other half is for responses
    size_t medium_bytes = host_memory(front->host)->shares[SHARE_MEDIUM];
    input_budget_init(&intake->budget, (struct input_limits){.active_bytes = body_bytes,
                                                             .step_bytes = body_bytes / 2,
                                                             .medium_bytes = medium_bytes});
    list_init(&intake->reading);
    list_init(&intake->complete);
    intake->work_bytes_max = work_bytes_max < body_bytes ? work_bytes_max : body_bytes;
}

static void count(struct exchange *exchange, size_t pending_bytes, size_t work_bytes)
{
    struct intake *intake = &exchange->front->intake;
    intake->pending_bytes += pending_bytes - exchange->intake.pending_bytes;
    intake->work_bytes += work_bytes - exchange->intake.work_bytes;
    exchange->intake.pending_bytes = pending_bytes;
    exchange->intake.work_bytes = work_bytes;
}

// Schedules intake_run, because a waiting request's body may now fit within the memory limit.
static void wake_waiters(struct front *front)
{
    front->resumed |=
        input_budget_has_queue(&front->intake.budget) || !list_empty(&front->intake.complete);
}

// --- reading

static void mark_reading(struct exchange *exchange)
{
    exchange->intake.quiet_runs = 0;
    list_remove(&exchange->turn);
    list_append(&exchange->front->intake.reading, &exchange->turn);
    exchange->front->resumed = true;
}

static void mark_idle(struct exchange *exchange)
{
    list_remove(&exchange->turn);
    input_budget_count(&exchange->front->intake.budget, &exchange->intake.claim,
                       exchange->body.length, true);
}

// A chunked body announces no length, so its reservation doubles.
static size_t expected_bytes(const struct exchange *exchange, size_t arrived, size_t bytes_max)
{
    size_t announced = exchange_announced_bytes(exchange);
    size_t expected = announced >= arrived ? announced : 2 * arrived;
    return expected < bytes_max ? expected : bytes_max;
}

bool intake_may_read(struct exchange *exchange, size_t piece_bytes, size_t bytes_max)
{
    struct front *front = exchange->front;
    struct input_claim *claim = &exchange->intake.claim;
    size_t arrived = exchange->body.length + piece_bytes;
    if (arrived <= FRONT_SMALL_BYTES)
        return true;
    if (arrived <= claim->reserved_bytes ||
        input_budget_request(&front->intake.budget, claim,
                             expected_bytes(exchange, arrived, bytes_max))) {
        count(exchange, arrived, 0);
        mark_reading(exchange);
        return true;
    }
    mark_idle(exchange);
    exchange_pause(exchange, PATIENCE_ROOM);
    callers_relieve(&front->callers);
    wake_waiters(front);
    return false;
}

static void resume_reading(struct input_claim *claim)
{
    struct exchange *exchange = LIST_ITEM(claim, struct exchange, intake.claim);
    exchange_proceed(exchange);
    mark_reading(exchange);
}

static void end_unused_reservations(struct front *front)
{
    struct list *reading = &front->intake.reading;
    for (struct list *at = reading->next, *next; at != reading; at = next) {
        struct exchange *exchange = LIST_ITEM(at, struct exchange, turn);
        next = at->next;
        if (exchange->intake.quiet_runs++ == QUIET_RUNS_MAX)
            mark_idle(exchange);
    }
    front->resumed |= !list_empty(reading);
}

// --- processing

static bool begin_work(struct exchange *exchange)
{
    const struct intake *intake = &exchange->front->intake;
    if (intake->work_bytes > 0 &&
        intake->work_bytes + exchange->body.length > intake->work_bytes_max)
        return false;
    count(exchange, 0, exchange->body.length);
    return true;
}

bool intake_may_process(struct exchange *exchange)
{
    struct intake *intake = &exchange->front->intake;
    size_t bytes = exchange->body.length;
    if (bytes <= FRONT_SMALL_BYTES || exchange->intake.work_bytes > 0)
        return true;
    mark_idle(exchange); // returns what a chunked body has not used
    input_budget_count(&intake->budget, &exchange->intake.claim, bytes, false);
    if (list_empty(&intake->complete) && begin_work(exchange))
        return true;
    list_append(&intake->complete, &exchange->turn);
    exchange_pause(exchange, PATIENCE_ROOM);
    return false;
}

void intake_leave(struct exchange *exchange)
{
    struct input_claim *claim = &exchange->intake.claim;
    if (claim->counted_bytes == 0 && !claim->is_admitted && !input_claim_is_waiting(claim))
        return;
    // During the processing, `turn` belongs to the handler.
    if (exchange->intake.work_bytes == 0)
        list_remove(&exchange->turn);
    count(exchange, 0, 0);
    input_budget_release(&exchange->front->intake.budget, claim);
    wake_waiters(exchange->front);
}

void intake_run(struct front *front)
{
    struct intake *intake = &front->intake;
    intake->budget.now_us = front->callers.now_us;
    end_unused_reservations(front);
    input_budget_run(&intake->budget, resume_reading);
    while (!list_empty(&intake->complete)) {
        struct exchange *first = LIST_ITEM(intake->complete.next, struct exchange, turn);
        if (!begin_work(first))
            break;
        exchange_proceed(first);
    }
}
