#include "sim/workloads/bursts.h"

enum { BURST_LEAD_US_MAX = 10 * 1000 };

// Returns a random fault from this round of the fault plan, or NULL. Prefers faults that matter
// only while transactions are being sent. Skipped faults (`left_out`) are candidates too, so that
// skipping a fault does not change when the bursts of clients start.
static const struct fault *draw_fault(struct rng *rng, const struct fault_plan *plan,
                                      unsigned round)
{
    const struct fault *candidates[FAULTS_MAX];
    unsigned count = 0;
    for (unsigned i = 0; i < plan->count; i++)
        if (plan->faults[i].round == round && plan->faults[i].needs_clients)
            candidates[count++] = &plan->faults[i];
    bool takes_any = count == 0;
    for (unsigned i = 0; i < plan->count && takes_any; i++)
        if (plan->faults[i].round == round)
            candidates[count++] = &plan->faults[i];
    return count > 0 ? candidates[rng_below(rng, count)] : NULL;
}

uint64_t bursts_draw_start_us(struct rng *rng, const struct fault_plan *plan, unsigned round)
{
    const struct fault *fault = rng_one_in(rng, 4) ? NULL : draw_fault(rng, plan, round);
    uint64_t lead_us = rng_below(rng, BURST_LEAD_US_MAX);
    if (fault == NULL)
        return rng_below(rng, plan->round_us[round] + 1);
    return fault->at_us > lead_us ? fault->at_us - lead_us : 0;
}
