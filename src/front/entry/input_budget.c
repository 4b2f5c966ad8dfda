#include "front/entry/input_budget.h"

#include "base/check.h"
#include "base/rule.h"

enum {
    // A fast sender may be idle for this long, plus the time that its bytes take at this rate.
    FAST_IDLE_US = 200 * 1000,
    FAST_BYTES_PER_US = 10,
    // A run examines this many waiting clients that do not fit, so a long queue does not slow it.
    PASSED_MAX = 256
};

void input_budget_init(struct input_budget *budget, struct input_limits limits)
{
    *budget = (struct input_budget){.limits = limits};
    for (unsigned pace = 0; pace < INPUT_PACES; pace++) {
        list_init(&budget->lanes[pace].growing);
        list_init(&budget->lanes[pace].arriving);
    }
}

uint64_t input_budget_delay_us(const struct input_budget *budget, enum input_pace pace)
{
    const struct input_lane *lane = &budget->lanes[pace];
    return input_lane_has_queue(lane) ? budget->now_us - lane->advanced_us : 0;
}

// The time in a queue does not count against the sender.
static void update_idle_time(const struct input_budget *budget, struct input_claim *claim)
{
    if (claim->is_admitted && claim->is_idle && !input_claim_is_waiting(claim))
        claim->idle_us += budget->now_us - claim->measured_us;
    claim->measured_us = budget->now_us;
}

static enum input_pace measure_pace(const struct input_budget *budget, struct input_claim *claim)
{
    update_idle_time(budget, claim);
    return claim->idle_us > FAST_IDLE_US + claim->counted_bytes / FAST_BYTES_PER_US ? INPUT_SLOW
                                                                                    : INPUT_FAST;
}

static size_t idle_bytes(const struct input_claim *claim)
{
    return claim->is_idle ? claim->counted_bytes : 0;
}

void input_budget_count(struct input_budget *budget, struct input_claim *claim, size_t bytes,
                        bool is_idle)
{
    update_idle_time(budget, claim);
    if (is_idle)
        claim->reserved_bytes = 0;
    if (bytes < claim->reserved_bytes)
        bytes = claim->reserved_bytes;
    budget->bytes += bytes - claim->counted_bytes;
    budget->idle_bytes += (is_idle ? bytes : 0) - idle_bytes(claim);
    claim->counted_bytes = bytes;
    claim->is_idle = is_idle;
}

struct usage {
    size_t bytes;
    size_t idle_bytes;
};

// Returns the memory of the other claims that have no overdraft.
static struct usage usage_beside(const struct input_budget *budget, const struct input_claim *claim)
{
    struct usage usage = {budget->bytes - claim->counted_bytes,
                          budget->idle_bytes - idle_bytes(claim)};
    for (unsigned pace = 0; pace < INPUT_PACES; pace++) {
        const struct input_claim *exempt = budget->lanes[pace].overdrawn;
        if (exempt != NULL && exempt != claim) {
            usage.bytes -= exempt->counted_bytes;
            usage.idle_bytes -= idle_bytes(exempt);
        }
    }
    return usage;
}

static size_t limit_for(const struct input_budget *budget, const struct input_claim *claim,
                        enum input_pace pace)
{
    static const size_t large_steps[] = {[INPUT_SLOW] = 2, [INPUT_FAST] = 3};
    static const size_t medium_steps[] = {[INPUT_SLOW] = 4, [INPUT_FAST] = 5};
    bool is_large = claim->needed_bytes > budget->limits.medium_bytes;
    return (is_large ? large_steps : medium_steps)[pace] * budget->limits.step_bytes;
}

static bool fits(const struct input_budget *budget, const struct input_claim *claim,
                 enum input_pace pace)
{
    struct usage others = usage_beside(budget, claim);
    size_t total = others.bytes + claim->needed_bytes;
    return total - others.idle_bytes <= budget->limits.active_bytes &&
           total <= limit_for(budget, claim, pace);
}

static bool take_overdraft(struct input_budget *budget, struct input_claim *claim,
                           enum input_pace pace)
{
    struct input_lane *lane = &budget->lanes[pace];
    if (lane->overdrawn != NULL || !RULE(OVERDRAFT))
        return false;
    lane->overdrawn = claim;
    lane->advanced_us = budget->now_us;
    return true;
}

static void reserve(struct input_budget *budget, struct input_claim *claim)
{
    claim->reserved_bytes = claim->needed_bytes;
    input_budget_count(budget, claim, claim->counted_bytes, false);
    claim->is_admitted = true;
    list_remove(&claim->link);
}

bool input_budget_request(struct input_budget *budget, struct input_claim *claim, size_t bytes)
{
    CHECK(!input_claim_is_waiting(claim));
    enum input_pace pace = measure_pace(budget, claim);
    struct input_lane *lane = &budget->lanes[pace];
    bool is_first = !input_lane_has_queue(lane);
    claim->needed_bytes = bytes;
    if (input_budget_is_overdrawn_by(budget, claim) ||
        ((is_first || claim->is_admitted) && fits(budget, claim, pace)) ||
        (is_first && take_overdraft(budget, claim, pace))) {
        reserve(budget, claim);
        return true;
    }
    if (is_first)
        lane->advanced_us = budget->now_us;
    list_append(claim->is_admitted ? &lane->growing : &lane->arriving, &claim->link);
    return false;
}

void input_budget_release(struct input_budget *budget, struct input_claim *claim)
{
    input_budget_count(budget, claim, 0, true);
    list_remove(&claim->link);
    claim->is_admitted = false;
    claim->idle_us = 0;
    for (unsigned pace = 0; pace < INPUT_PACES; pace++)
        if (budget->lanes[pace].overdrawn == claim)
            budget->lanes[pace].overdrawn = NULL;
}

// Takes the overdraft from idle input that fits without it, or that can move to the slow lane.
static void reclaim_overdraft(struct input_budget *budget, enum input_pace pace)
{
    struct input_claim *claim = budget->lanes[pace].overdrawn;
    if (claim == NULL || !claim->is_idle)
        return;
    if (usage_beside(budget, claim).bytes + claim->counted_bytes <=
            limit_for(budget, claim, pace) ||
        (measure_pace(budget, claim) == INPUT_SLOW && take_overdraft(budget, claim, INPUT_SLOW)))
        budget->lanes[pace].overdrawn = NULL;
}

static void admit_from(struct input_budget *budget, enum input_pace pace, struct list *queue,
                       void (*resume)(struct input_claim *claim))
{
    unsigned passed = 0;
    for (struct list *at = queue->next, *next; at != queue && passed < PASSED_MAX; at = next) {
        struct input_claim *claim = LIST_ITEM(at, struct input_claim, link);
        next = at->next;
        if (fits(budget, claim, pace) || take_overdraft(budget, claim, pace)) {
            reserve(budget, claim);
            resume(claim);
        } else {
            passed++;
        }
    }
}

void input_budget_run(struct input_budget *budget, void (*resume)(struct input_claim *claim))
{
    for (enum input_pace pace = INPUT_FAST; pace < INPUT_PACES; pace++) {
        reclaim_overdraft(budget, pace);
        admit_from(budget, pace, &budget->lanes[pace].growing, resume);
        admit_from(budget, pace, &budget->lanes[pace].arriving, resume);
    }
}
