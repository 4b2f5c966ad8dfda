#include "core/space/space_origin.h"

#include "base/rule.h"
#include "core/causal/origin_range.h"
#include "core/space/forecast.h"

static bool is_named(const struct space *space, uint64_t origin)
{
    return knowledge_of(&space->known, origin) != NULL ||
           knowledge_of(&space->stable, origin) != NULL ||
           knowledge_of(&space->strays, origin) != NULL ||
           knowledge_of(&space->queue.dots, origin) != NULL;
}

static void draw_origin(struct space *space)
{
    if (!RULE(FRESH_ORIGIN) && space->last_origin != 0) {
        space->origin = space->last_origin;
        space->next = space->last_next;
        return;
    }
    uint32_t person = space->setting.person;
    do {
        uint64_t random = rng_u64(&space->rng);
        space->origin = person != 0 ? origin_of_person(person, random) : random;
    } while (space->origin == 0 || origin_person(space->origin) != person ||
             is_named(space, space->origin));
    space->next = 1;
}

bool space_lose_origin(struct space *space, struct dot named)
{
    if (!RULE(FRESH_ORIGIN) || space->origin == 0 || named.origin != space->origin ||
        named.sequence < space->next)
        return false;
    if (space->next > 1) {
        // If the list of abandoned writer IDs is full, drop the oldest. A full repair covers its
        // writes.
        if (space->lost_count == SPACE_LOST_MAX) {
            space->lost_count--;
            memmove(space->lost, space->lost + 1, space->lost_count * sizeof space->lost[0]);
        }
        space->lost[space->lost_count++] =
            (struct lost_origin){.origin = space->origin, .next = 1, .last = space->next - 1};
    }
    space->origin = 0;
    space->next = 0;
    return true;
}

void space_take_dot(struct space *space, struct operation *operation)
{
    if (space->origin == 0 || space->next > KNOWLEDGE_SEQUENCE_MAX)
        draw_origin(space);
    operation->space = space->id;
    operation->dot = (struct dot){.origin = space->origin, .sequence = space->next};
    operation->counter =
        space->clock < OPERATION_COUNTER_MAX ? space->clock + 1 : OPERATION_COUNTER_MAX;
    if (operation->role == OPERATION_TENTATIVE && stamp_is_zero(operation->version))
        operation->version = forecast_new_version(operation, 1);
}

void space_consume_dot(struct space *space, const struct operation *operation)
{
    space->clock = operation->counter;
    space->next++;
    space->issued++;
    space->last_origin = space->origin;
    space->last_next = space->next;
}

void space_reserve_dots(struct space *space, struct operation *parts, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        space_take_dot(space, &parts[i]);
        space_consume_dot(space, &parts[i]);
    }
}
