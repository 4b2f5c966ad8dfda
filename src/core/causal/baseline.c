#include "core/causal/baseline.h"

#include "base/check.h"
#include "base/hash.h"

#include <stdlib.h>
#include <string.h>

struct baseline *baseline_new(const struct baseline *fields)
{
    struct baseline *baseline = memory_copy(fields, sizeof *fields);
    uint32_t depth = fields->name.depth;
    CHECK(depth == baseline_depth(fields->parent) + 1 && fields->change_count > 0);
    baseline->references = 1;
    baseline->skip = baseline_ancestor(fields->parent, depth & (depth - 1));
    if (fields->parent != NULL)
        fields->parent->references++;
    return baseline;
}

void baseline_assign(struct baseline **holder, struct baseline *baseline)
{
    struct baseline *old = *holder;
    if (baseline != NULL)
        baseline->references++;
    *holder = baseline;
    while (old != NULL && --old->references == 0) {
        struct baseline *parent = old->parent;
        for (uint32_t i = 0; i < old->change_count; i++)
            free(old->changes[i].list);
        free(old->changes);
        free((void *)old->index);
        free(old);
        old = parent;
    }
}

// --- the chain

struct baseline_name baseline_name_of(const struct baseline *baseline)
{
    return baseline != NULL ? baseline->name : (struct baseline_name){0};
}

static bool has_name(const struct baseline *baseline, const struct baseline_name *name)
{
    return baseline_depth(baseline) == name->depth &&
           (baseline == NULL || memcmp(baseline->name.hash, name->hash, sizeof name->hash) == 0);
}

bool baseline_equal(const struct baseline *a, const struct baseline *b)
{
    return a == b || (b != NULL && has_name(a, &b->name));
}

struct baseline *baseline_ancestor(struct baseline *baseline, uint32_t depth)
{
    while (baseline != NULL && baseline->name.depth > depth)
        baseline = baseline_depth(baseline->skip) >= depth ? baseline->skip : baseline->parent;
    return baseline;
}

struct baseline *baseline_common(struct baseline *a, struct baseline *b)
{
    a = baseline_ancestor(a, baseline_depth(b));
    b = baseline_ancestor(b, baseline_depth(a));
    while (a != NULL && b != NULL && !baseline_equal(a, b)) {
        a = a->parent;
        b = b->parent;
    }
    return a;
}

bool baseline_find(struct baseline *chain, const struct baseline_name *name, struct baseline **out)
{
    *out = baseline_ancestor(chain, name->depth);
    return has_name(*out, name);
}

// --- the index

// Returns the origin's slot, or the free slot in which it belongs. The baseline's hash is the seed,
// so that a writer cannot choose origins that collide.
static const struct intervals **find_slot(const struct baseline *baseline, uint64_t origin)
{
    uint64_t seed;
    memcpy(&seed, baseline->name.hash, sizeof seed);
    size_t at = hash64(slice_of(&origin, sizeof origin), seed) & baseline->index_mask;
    while (baseline->index[at] != NULL && baseline->index[at]->origin != origin)
        at = (at + 1) & baseline->index_mask;
    return &baseline->index[at];
}

// Frees the indexes that the new one covers, which keeps the memory linear in the origins.
static void build_index(struct baseline *baseline)
{
    size_t entries = 0;
    size_t slots = 2;
    for (struct baseline *at = baseline; at != baseline->skip; at = at->parent) {
        entries += at->change_count;
        free((void *)at->index);
        at->index = NULL;
    }
    while (slots < 2 * entries)
        slots *= 2;
    baseline->index = (const struct intervals **)memory_zeroed(slots, sizeof(void *));
    baseline->index_mask = slots - 1;
    for (const struct baseline *at = baseline; at != baseline->skip; at = at->parent) {
        for (uint32_t i = 0; i < at->change_count; i++) {
            const struct intervals **slot = find_slot(baseline, at->changes[i].origin);
            if (*slot == NULL)
                *slot = &at->changes[i];
        }
    }
}

const struct intervals *baseline_intervals(struct baseline *baseline, uint64_t origin)
{
    const struct intervals *found = NULL;
    for (; baseline != NULL && found == NULL; baseline = baseline->skip) {
        if (baseline->index == NULL)
            build_index(baseline);
        found = *find_slot(baseline, origin);
    }
    return found;
}
