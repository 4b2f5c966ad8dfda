#include "front/http/server/intake.h"

#include "base/check.h"

static void count(struct exchange *exchange, enum intake_stage kind, size_t bytes)
{
    struct intake_queue *queue = &exchange->front->intake_queues[kind];
    CHECK(exchange->passed_bytes[kind] <= queue->bytes);
    queue->bytes += bytes - exchange->passed_bytes[kind];
    exchange->passed_bytes[kind] = bytes;
}

static bool has_room(const struct intake_queue *queue, size_t bytes)
{
    return queue->bytes == 0 ||
           (queue->bytes <= queue->bytes_max && bytes <= queue->bytes_max - queue->bytes);
}

bool intake_pass(struct exchange *exchange, enum intake_stage kind, size_t bytes)
{
    struct intake_queue *queue = &exchange->front->intake_queues[kind];
    if (bytes <= FRONT_SMALL_BYTES || exchange->passed_bytes[kind] > 0)
        return true;
    if (list_empty(&queue->line) && has_room(queue, bytes)) {
        count(exchange, kind, bytes);
        return true;
    }
    exchange->wanted_bytes = bytes;
    list_append(&queue->line, &exchange->turn);
    exchange_pause(exchange, PATIENCE_ROOM);
    if (kind == INTAKE_MEMORY)
        callers_relieve(&exchange->front->callers);
    return false;
}

// Schedules intake_run, because a waiting request's body may now fit within the memory limit.
static void wake_waiters(struct front *front)
{
    for (int i = 0; i < INTAKE_STAGES; i++)
        front->resumed |= !list_empty(&front->intake_queues[i].line);
}

void intake_shrink(struct exchange *exchange, size_t bytes)
{
    if (exchange->passed_bytes[INTAKE_MEMORY] <= bytes)
        return;
    count(exchange, INTAKE_MEMORY, bytes);
    wake_waiters(exchange->front);
}

void intake_leave(struct exchange *exchange)
{
    if (exchange->passed_bytes[INTAKE_MEMORY] == 0 && exchange->passed_bytes[INTAKE_WORK] == 0)
        return;
    for (int i = 0; i < INTAKE_STAGES; i++)
        count(exchange, (enum intake_stage)i, 0);
    wake_waiters(exchange->front);
}

void intake_run(struct front *front)
{
    for (int i = 0; i < INTAKE_STAGES; i++) {
        struct intake_queue *queue = &front->intake_queues[i];
        while (!list_empty(&queue->line)) {
            struct exchange *first = LIST_ITEM(queue->line.next, struct exchange, turn);
            if (!has_room(queue, first->wanted_bytes))
                break;
            count(first, (enum intake_stage)i, first->wanted_bytes);
            exchange_proceed(first);
        }
    }
}
