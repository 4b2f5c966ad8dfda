#include "front/http/server/intake.h"

#include "base/check.h"

static void count(struct exchange *exchange, enum gate_kind kind, size_t bytes)
{
    struct gate *gate = &exchange->front->gates[kind];
    CHECK(exchange->passed_bytes[kind] <= gate->bytes);
    gate->bytes += bytes - exchange->passed_bytes[kind];
    exchange->passed_bytes[kind] = bytes;
}

static bool has_room(const struct gate *gate, size_t bytes)
{
    return gate->bytes == 0 ||
           (gate->bytes <= gate->bytes_max && bytes <= gate->bytes_max - gate->bytes);
}

bool intake_pass(struct exchange *exchange, enum gate_kind kind, size_t bytes)
{
    struct gate *gate = &exchange->front->gates[kind];
    if (bytes <= FRONT_SMALL_BYTES || exchange->passed_bytes[kind] > 0)
        return true;
    if (list_empty(&gate->line) && has_room(gate, bytes)) {
        count(exchange, kind, bytes);
        return true;
    }
    exchange->wanted_bytes = bytes;
    list_append(&gate->line, &exchange->turn);
    exchange_pause(exchange, PATIENCE_ROOM);
    if (kind == GATE_MEMORY)
        callers_relieve(&exchange->front->callers);
    return false;
}

// Schedules intake_run, because a waiting request may fit now.
static void look_again(struct front *front)
{
    for (int i = 0; i < GATE_COUNT; i++)
        front->resumed |= !list_empty(&front->gates[i].line);
}

void intake_shrink(struct exchange *exchange, size_t bytes)
{
    if (exchange->passed_bytes[GATE_MEMORY] <= bytes)
        return;
    count(exchange, GATE_MEMORY, bytes);
    look_again(exchange->front);
}

void intake_leave(struct exchange *exchange)
{
    if (exchange->passed_bytes[GATE_MEMORY] == 0 && exchange->passed_bytes[GATE_WORK] == 0)
        return;
    for (int i = 0; i < GATE_COUNT; i++)
        count(exchange, (enum gate_kind)i, 0);
    look_again(exchange->front);
}

void intake_run(struct front *front)
{
    for (int i = 0; i < GATE_COUNT; i++) {
        struct gate *gate = &front->gates[i];
        while (!list_empty(&gate->line)) {
            struct exchange *first = LIST_ITEM(gate->line.next, struct exchange, turn);
            if (!has_room(gate, first->wanted_bytes))
                break;
            count(first, (enum gate_kind)i, first->wanted_bytes);
            exchange_proceed(first);
        }
    }
}
