// Estimates the rank below which the keys lie that a keyspace should evict first.
//
// A scan visits the keys in rounds, and takes those whose rank is at most the cutoff. Each round
// draws a uniform sample of the ranks (Vitter's algorithm R), and a quantile of that sample is the
// cutoff of the next round. A round covers many keys, because the keys of one hash tag are adjacent
// and may all be in use.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_CUTOFF_H
#define BRUSIO_CORE_STRONG_CLEANUP_CUTOFF_H

#include "base/random.h"

#define CUTOFF_SAMPLES 512u
// About one in this many keys is below the cutoff, so the scan visits that many per eviction.
#define CUTOFF_DIVISOR 4u
// The same for cutoff_end_unordered_round. Its ranks protect a key for longer than recency does,
// so more of the keys must be safe.
#define CUTOFF_UNORDERED_DIVISOR 10u

// A zeroed struct is ready for the first round, which takes only the rank 0.
struct cutoff {
    uint64_t rank;
    uint64_t visited; // in this round
    uint64_t samples[CUTOFF_SAMPLES];
};

void cutoff_visit(struct cutoff *cutoff, struct rng *rng, uint64_t rank);

// Computes the next round's cutoff. `repeats` says that the next round visits the same keys again,
// except for those that this round has taken.
void cutoff_end_round(struct cutoff *cutoff, bool repeats);
// The same if new keys can rank below old ones, so that the cutoff must also be able to fall.
void cutoff_end_unordered_round(struct cutoff *cutoff);

#endif
