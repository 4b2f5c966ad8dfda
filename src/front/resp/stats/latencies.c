#include "front/resp/stats/latencies.h"

enum { STEP_BITS = 3, STEPS = 1 << STEP_BITS }; // buckets per doubling

void latencies_add(struct latencies *latencies, uint64_t duration_us)
{
    unsigned shift = 63 - STEP_BITS - (unsigned)__builtin_clzll(duration_us | STEPS);
    unsigned bucket = shift * STEPS + (unsigned)(duration_us >> shift);
    latencies->buckets[bucket < LATENCY_BUCKETS ? bucket : LATENCY_BUCKETS - 1]++;
    latencies->count++;
}

uint64_t latencies_percentile_us(const struct latencies *latencies, unsigned per_mille)
{
    unsigned bucket = 0;
    for (uint64_t seen = latencies->buckets[0]; seen * 1000 < latencies->count * per_mille;)
        seen += latencies->buckets[++bucket];
    unsigned shift = bucket < STEPS ? 0 : bucket / STEPS - 1;
    return ((uint64_t)(bucket - shift * STEPS + 1) << shift) - 1;
}
