#include "core/strong/storage/slot_health.h"

#include "base/check.h"

#define TO(health) (1u << SLOT_##health)

// Only a repair that has run can stall or accept a loss, and new damage always starts a new one.
static const unsigned moves[SLOT_HEALTH_COUNT] = {
    [SLOT_INTACT] = TO(REPAIRING) | TO(RECOUNTING),
    [SLOT_REPAIRING] = TO(INTACT) | TO(STALLED) | TO(RECOUNTING) | TO(ACCEPTING),
    [SLOT_STALLED] = TO(INTACT) | TO(REPAIRING) | TO(RECOUNTING) | TO(ACCEPTING),
    [SLOT_RECOUNTING] = TO(INTACT) | TO(REPAIRING),
    [SLOT_ACCEPTING] = TO(INTACT) | TO(REPAIRING) | TO(RECOUNTING),
};

void slot_health_move(struct slot_states *states, unsigned slot, enum slot_health to)
{
    enum slot_health from = slot_health_of(states, slot);
    CHECK(from == to || (moves[from] & 1u << to) != 0);
    states->of[slot] = (uint8_t)to;
    slot_set_put(&states->damaged, slot, to != SLOT_INTACT);
    if (to == SLOT_INTACT)
        slot_set_remove(&states->isolated, slot);
}

void slot_health_isolate(struct slot_states *states, unsigned slot)
{
    CHECK(slot_health_of(states, slot) != SLOT_INTACT);
    slot_set_add(&states->isolated, slot);
}

struct slot_set slot_health_select(const struct slot_states *states, enum slot_health health)
{
    struct slot_set slots = {0};
    CHECK(health != SLOT_INTACT);
    for (unsigned slot = 0; slot_set_find(&states->damaged, &slot); slot++)
        slot_set_put(&slots, slot, slot_health_of(states, slot) == health);
    return slots;
}
