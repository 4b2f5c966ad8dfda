#include "sim/workloads/workloads.h"

#include "base/check.h"
#include "sim/workloads/bursts.h"

#include <stdlib.h>

enum { REPLY_BYTES_MAX = 1 << 20 };

static const struct workload_kind *const kinds[] = {&counter_workload, &job_workload,
                                                    &rename_workload, &expiry_workload, NULL};

void workloads_open(struct workloads *workloads, struct cluster_sim *cluster,
                    const struct choices *choices, uint64_t seed)
{
    for (size_t i = 0; kinds[i] != NULL; i++) {
        if (choices->of[kinds[i]->choice] == 0)
            continue;
        struct workload *workload = &workloads->all[workloads->count++];
        *workload = (struct workload){.kind = kinds[i], .cluster = cluster};
        if (kinds[i]->state_bytes > 0)
            workload->state = memory_zeroed(1, kinds[i]->state_bytes);
        rng_init(&workload->rng, choice_seed(kinds[i]->choice, seed));
        buf_init(&workload->reply, REPLY_BYTES_MAX);
    }
}

void workloads_release(struct workloads *workloads)
{
    for (unsigned i = 0; i < workloads->count; i++) {
        free(workloads->all[i].state);
        buf_release(&workloads->all[i].reply);
    }
}

static void act(void *context, void *argument)
{
    struct workload *workload = context;
    (void)argument;
    workload->pending--;
    workload->kind->act(workload);
}

// Half of the operations are spread over the round, and most others begin just before a fault.
void workloads_start(struct workloads *workloads, const struct fault_plan *plan, unsigned round,
                     unsigned steps)
{
    for (unsigned i = 0; i < workloads->count; i++) {
        struct workload *workload = &workloads->all[i];
        for (unsigned step = 0; step < steps && step < WORKLOAD_ACTS_MAX / FAULT_ROUNDS_MAX;
             step++) {
            uint64_t after_us = step % 2 == 0 ? rng_below(&workload->rng, plan->round_us[round] + 1)
                                              : bursts_draw_start_us(&workload->rng, plan, round);
            (void)timeline_add(workload->cluster->timeline, workload_now_us(workload) + after_us,
                               act, workload, NULL);
            workload->pending++;
        }
    }
}

bool workloads_are_idle(const struct workloads *workloads)
{
    for (unsigned i = 0; i < workloads->count; i++)
        if (workloads->all[i].pending > 0)
            return false;
    return true;
}

void workloads_check(struct workloads *workloads)
{
    for (unsigned i = 0; i < workloads->count; i++)
        if (workloads->all[i].kind->check != NULL)
            workloads->all[i].kind->check(&workloads->all[i]);
}

uint64_t workloads_operations(const struct workloads *workloads)
{
    uint64_t operations = 0;
    for (unsigned i = 0; i < workloads->count; i++)
        operations += workloads->all[i].operations;
    return operations;
}
