// An immutable set of dots that peers share, so that they can name it instead of listing its
// origins (rule R46). Baselines form a chain: each stores only the origins that differ from its
// parent's. NULL is the empty baseline, which starts every chain.
//
// Invariants
//  1. A baseline contains its parent.
//  2. Baselines with equal names are equal sets, and so are their ancestors.
//
// As in a Fenwick tree, the baseline at depth d indexes the origins of itself and its nearest
// ancestors, as many as the lowest set bit of d says. A lookup therefore reads at most log d hash
// tables. Each table is built when it is first read.
#ifndef BRUSIO_CORE_CAUSAL_BASELINE_H
#define BRUSIO_CORE_CAUSAL_BASELINE_H

#include "core/causal/intervals.h"

#include <stddef.h>

#define BASELINE_DEPTH_MAX (1u << 20)
#define BASELINE_HASH_BYTES 16u

// A zeroed name is that of the empty baseline.
struct baseline_name {
    uint32_t depth;                    // the length of its chain
    uint8_t hash[BASELINE_HASH_BYTES]; // covers the whole chain
};

struct baseline {
    struct baseline_name name;
    struct baseline *parent;   // holds a reference
    struct intervals *changes; // owned and sorted; all intervals of each origin that has changed
    uint32_t change_count;
    // These three describe the whole chain.
    uint32_t origins;
    uint64_t dots;
    size_t encoded_bytes;

    uint32_t references;
    struct baseline *skip;          // the nearest ancestor that `index` does not cover
    const struct intervals **index; // owned; NULL until it is needed
    size_t index_mask;
};

// Takes ownership of `fields->changes`. Returns a reference.
struct baseline *baseline_new(const struct baseline *fields);
// Makes `*holder` a reference to `baseline`, and gives up the reference that it was.
void baseline_assign(struct baseline **holder, struct baseline *baseline);

static inline uint32_t baseline_depth(const struct baseline *baseline)
{
    return baseline != NULL ? baseline->name.depth : 0;
}

struct baseline_name baseline_name_of(const struct baseline *baseline);
bool baseline_equal(const struct baseline *a, const struct baseline *b);

// The results of the remaining functions are borrowed from the first argument.

// Returns the baseline itself if it is not deeper than `depth`.
struct baseline *baseline_ancestor(struct baseline *baseline, uint32_t depth);
// Returns the newest baseline that both chains have.
struct baseline *baseline_common(struct baseline *a, struct baseline *b);
// Returns false if the chain has no baseline with this name.
bool baseline_find(struct baseline *chain, const struct baseline_name *name, struct baseline **out);
// Returns NULL if the baseline has no dot of this origin.
const struct intervals *baseline_intervals(struct baseline *baseline, uint64_t origin);

#endif
