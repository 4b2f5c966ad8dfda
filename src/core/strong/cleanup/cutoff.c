#include "core/strong/cleanup/cutoff.h"

#include "base/ascending.h"

#include <stdlib.h>

void cutoff_visit(struct cutoff *cutoff, struct rng *rng, uint64_t rank)
{
    uint64_t index = cutoff->visited++;
    if (index >= CUTOFF_SAMPLES)
        index = rng_below(rng, cutoff->visited);
    if (index < CUTOFF_SAMPLES)
        cutoff->samples[index] = rank;
}

static void choose_quantile(struct cutoff *cutoff, bool repeats, unsigned divisor)
{
    size_t count = cutoff->visited < CUTOFF_SAMPLES ? cutoff->visited : CUTOFF_SAMPLES;
    size_t taken = 0;
    qsort(cutoff->samples, count, sizeof *cutoff->samples, ascending_compare);
    // The keys that this round has taken are gone, so the quantile is that of the others.
    while (repeats && taken < count && cutoff->samples[taken] <= cutoff->rank)
        taken++;
    if (taken < count)
        cutoff->rank = cutoff->samples[taken + (count - taken) / divisor];
    cutoff->visited = 0;
}

void cutoff_end_round(struct cutoff *cutoff, bool repeats)
{
    choose_quantile(cutoff, repeats, CUTOFF_DIVISOR);
}

void cutoff_end_unordered_round(struct cutoff *cutoff)
{
    choose_quantile(cutoff, false, CUTOFF_UNORDERED_DIVISOR);
}
