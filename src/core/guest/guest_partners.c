#include "core/guest/guest_partners.h"

static bool is_in_channel(const struct guest_target *target, struct replica *control)
{
    return target->device != 0 && guest_access_is_partner(control, target->device);
}

// Counts a channel's open connections, and the attempts that are still recent at `now_us`.
static uint32_t count_partners(const struct list *targets, struct replica *control, uint64_t now_us)
{
    uint32_t count = 0;
    for (struct list *at = targets->next; at != targets; at = at->next) {
        const struct guest_target *target = guest_target_at(at);
        bool is_recent = target->connection != 0 && now_us < target->began_us + GUEST_ATTEMPT_US;
        count += (target->is_open || is_recent) && is_in_channel(target, control);
    }
    return count;
}

struct guest_target *guest_partners_choose(struct guest_local *local, const struct list *targets,
                                           uint32_t wanted)
{
    uint64_t now_us = local->effects->now_us;
    struct guest_target *chosen = NULL;
    uint64_t candidates = 0;
    for (struct replica *control = guest_access_next_control(local, NULL); control != NULL;
         control = guest_access_next_control(local, control)) {
        if (count_partners(targets, control, now_us) >= wanted)
            continue;
        for (struct list *at = targets->next; at != targets; at = at->next) {
            struct guest_target *target = guest_target_at(at);
            if (target->connection == 0 && target->next_us <= now_us &&
                is_in_channel(target, control) && rng_below(&local->rng, ++candidates) == 0)
                chosen = target;
        }
    }
    return chosen;
}

static bool is_needed(const struct guest_local *local, const struct list *targets,
                      const struct guest_target *partner)
{
    for (struct replica *control = guest_access_next_control(local, NULL); control != NULL;
         control = guest_access_next_control(local, control))
        if (is_in_channel(partner, control) &&
            count_partners(targets, control, UINT64_MAX) <= GUEST_PARTNERS)
            return true;
    return false;
}

struct guest_target *guest_partners_surplus(const struct guest_local *local,
                                            const struct list *targets)
{
    struct guest_target *oldest = NULL;
    for (struct list *at = targets->next; at != targets; at = at->next) {
        struct guest_target *target = guest_target_at(at);
        if (target->device != 0 && target->is_open &&
            (oldest == NULL || target->began_us < oldest->began_us) &&
            !is_needed(local, targets, target))
            oldest = target;
    }
    return oldest;
}
