#include "core/causal/knowledge.h"

#include "base/ascending.h"
#include "base/check.h"

#include <stdlib.h>

void knowledge_init(struct knowledge *knowledge)
{
    *knowledge = (struct knowledge){0};
}

void knowledge_clear(struct knowledge *knowledge)
{
    for (uint32_t i = 0; i < knowledge->count; i++)
        free(knowledge->origins[i].list);
    knowledge->count = 0;
    baseline_assign(&knowledge->baseline, NULL);
}

void knowledge_release(struct knowledge *knowledge)
{
    knowledge_clear(knowledge);
    free(knowledge->origins);
    knowledge_init(knowledge);
}

void knowledge_swap(struct knowledge *a, struct knowledge *b)
{
    struct knowledge was = *a;
    *a = *b;
    *b = was;
}

static void reserve_origins(struct knowledge *knowledge, uint32_t needed)
{
    if (needed <= knowledge->capacity)
        return;
    if (knowledge->capacity == 0)
        knowledge->capacity = 1;
    while (knowledge->capacity < needed)
        knowledge->capacity *= 2;
    knowledge->origins =
        memory_resize(knowledge->origins, knowledge->capacity * sizeof *knowledge->origins);
}

void knowledge_copy(struct knowledge *to, const struct knowledge *from)
{
    if (to == from)
        return;
    knowledge_clear(to);
    reserve_origins(to, from->count);
    for (uint32_t i = 0; i < from->count; i++)
        to->origins[i] = intervals_copy(&from->origins[i]);
    to->count = from->count;
    baseline_assign(&to->baseline, from->baseline);
}

// The first origin from `start` on that is not less than `origin`.
static uint32_t seek_origin(const struct knowledge *knowledge, uint32_t start, uint64_t origin)
{
    return ascending_seek(ASCENDING(struct intervals, origin), knowledge->origins, knowledge->count,
                          start, origin);
}

// What seek_origin finds from 0 on, with a look at the greatest first: sets are often filled in
// order.
static uint32_t bound_origin(const struct knowledge *knowledge, uint64_t origin)
{
    if (knowledge->count > 0 && knowledge->origins[knowledge->count - 1].origin <= origin)
        return knowledge->count - (knowledge->origins[knowledge->count - 1].origin == origin);
    return seek_origin(knowledge, 0, origin);
}

static bool has_origin_at(const struct knowledge *knowledge, uint32_t at, uint64_t origin)
{
    return at < knowledge->count && knowledge->origins[at].origin == origin;
}

static bool is_dot(struct dot dot)
{
    return dot.origin != 0 && dot.sequence >= 1 && dot.sequence <= KNOWLEDGE_SEQUENCE_MAX;
}

bool knowledge_is_empty(const struct knowledge *knowledge)
{
    return knowledge->count == 0 && knowledge->baseline == NULL;
}

// `at` is the origin's place in the list.
static const struct intervals *intervals_at(const struct knowledge *knowledge, uint32_t at,
                                            uint64_t origin)
{
    return has_origin_at(knowledge, at, origin) ? &knowledge->origins[at]
                                                : baseline_intervals(knowledge->baseline, origin);
}

const struct intervals *knowledge_of(const struct knowledge *knowledge, uint64_t origin)
{
    return intervals_at(knowledge, bound_origin(knowledge, origin), origin);
}

bool knowledge_has(const struct knowledge *knowledge, struct dot dot)
{
    const struct intervals *intervals = knowledge_of(knowledge, dot.origin);
    return intervals != NULL && intervals_have(intervals, dot.sequence);
}

bool knowledge_has_all_up_to(const struct knowledge *knowledge, struct dot dot)
{
    if (dot.sequence == 0)
        return true;
    const struct intervals *intervals = knowledge_of(knowledge, dot.origin);
    return intervals != NULL && intervals->list[0].first == 1 &&
           intervals->list[0].last >= dot.sequence;
}

uint64_t knowledge_greatest(const struct knowledge *knowledge, uint64_t origin)
{
    const struct intervals *intervals = knowledge_of(knowledge, origin);
    return intervals != NULL ? intervals->list[intervals->count - 1].last : 0;
}

uint32_t knowledge_intervals_with(const struct knowledge *knowledge, struct dot dot)
{
    const struct intervals *intervals = knowledge_of(knowledge, dot.origin);
    if (intervals == NULL)
        return is_dot(dot);
    return is_dot(dot) ? intervals_count_with(intervals, dot.sequence) : intervals->count;
}

uint64_t knowledge_dots(const struct knowledge *knowledge)
{
    uint64_t dots = knowledge->baseline != NULL ? knowledge->baseline->dots : 0;
    for (uint32_t i = 0; i < knowledge->count; i++) {
        const struct intervals *old =
            baseline_intervals(knowledge->baseline, knowledge->origins[i].origin);
        uint64_t of_origin = intervals_sequences(&knowledge->origins[i]);
        of_origin -= old != NULL ? intervals_sequences(old) : 0;
        if (of_origin > UINT64_MAX - dots)
            return UINT64_MAX;
        dots += of_origin;
    }
    return dots;
}

uint32_t knowledge_origins(const struct knowledge *knowledge)
{
    uint32_t origins = knowledge->baseline != NULL ? knowledge->baseline->origins : 0;
    for (uint32_t i = 0; i < knowledge->count; i++)
        origins += baseline_intervals(knowledge->baseline, knowledge->origins[i].origin) == NULL;
    return origins;
}

// An origin that is both listed and in the baseline counts twice.
static bool has_room_for(const struct knowledge *knowledge, uint32_t origins)
{
    uint32_t unlisted = knowledge->baseline != NULL ? knowledge->baseline->origins : 0;
    return origins == 0 || unlisted + knowledge->count + origins <= KNOWLEDGE_ORIGINS_MAX;
}

// The origin's intervals, empty ones when it was not there.
static struct intervals *insert_origin(struct knowledge *knowledge, uint32_t at, uint64_t origin)
{
    reserve_origins(knowledge, knowledge->count + 1);
    struct intervals *place = knowledge->origins + at;
    memmove(place + 1, place, (knowledge->count - at) * sizeof *place);
    *place = (struct intervals){.origin = origin};
    knowledge->count++;
    return place;
}

enum err knowledge_add_interval(struct knowledge *knowledge, uint64_t origin,
                                struct interval interval)
{
    if (origin == 0 || !interval_is_valid(interval))
        return ERR_INVALID;
    uint32_t at = bound_origin(knowledge, origin);
    if (has_origin_at(knowledge, at, origin))
        return intervals_add(&knowledge->origins[at], interval);
    if (knowledge->baseline != NULL) {
        struct intervals added = {.origin = origin, .list = &interval, .count = 1};
        return knowledge_merge(knowledge, &(struct knowledge){.origins = &added, .count = 1});
    }
    if (!has_room_for(knowledge, 1))
        return ERR_TOO_LARGE;
    return intervals_add(insert_origin(knowledge, at, origin), interval);
}

enum err knowledge_add(struct knowledge *knowledge, struct dot dot)
{
    struct interval interval = {.first = dot.sequence, .last = dot.sequence};
    return knowledge_add_interval(knowledge, dot.origin, interval);
}

// Copies the origins of `from` that `to` lacks, `missing` of them, to their places: from the
// greatest down, so that each origin moves once.
static void insert_missing(struct knowledge *to, const struct knowledge *from, uint32_t missing)
{
    uint32_t old = to->count;
    uint32_t next = from->count;
    reserve_origins(to, to->count + missing);
    to->count += missing;
    for (uint32_t at = to->count; at > old;) {
        uint64_t origin = from->origins[next - 1].origin;
        if (old == 0 || to->origins[old - 1].origin < origin) {
            to->origins[--at] = intervals_copy(&from->origins[--next]);
            continue;
        }
        if (to->origins[old - 1].origin == origin)
            next--;
        to->origins[--at] = to->origins[--old];
    }
}

static enum err merge_listed(struct knowledge *to, const struct knowledge *from)
{
    uint32_t missing = 0;
    for (uint32_t i = 0, at = 0; i < from->count; i++) {
        at = seek_origin(to, at, from->origins[i].origin);
        if (!has_origin_at(to, at, from->origins[i].origin)) {
            missing++;
            continue;
        }
        enum err error = intervals_merge(&to->origins[at], &from->origins[i]);
        if (error != ERR_OK)
            return error;
    }
    if (!has_room_for(to, missing))
        return ERR_TOO_LARGE;
    if (missing > 0)
        insert_missing(to, from, missing);
    return ERR_OK;
}

// Merges `from` into a set that keeps its baseline.
static enum err merge_above_baseline(struct knowledge *to, const struct knowledge *from)
{
    struct knowledge room = {0};
    struct knowledge grown = {0};
    const struct knowledge listed =
        knowledge_since(from, baseline_common(from->baseline, to->baseline), &room);
    enum err error = ERR_OK;
    for (uint32_t i = 0; i < listed.count && error == ERR_OK; i++) {
        const struct intervals *more = &listed.origins[i];
        const struct intervals *old = knowledge_of(to, more->origin);
        if (old != NULL && intervals_contain(old, more))
            continue;
        struct intervals *both = insert_origin(&grown, grown.count, more->origin);
        *both = intervals_copy(more);
        error = old != NULL ? intervals_merge(both, old) : ERR_OK;
    }
    if (error == ERR_OK)
        error = merge_listed(to, &grown);
    knowledge_release(&grown);
    knowledge_release(&room);
    return error;
}

enum err knowledge_merge(struct knowledge *to, const struct knowledge *from)
{
    if (baseline_equal(to->baseline, from->baseline))
        return merge_listed(to, from);
    if (baseline_depth(to->baseline) >= baseline_depth(from->baseline))
        return merge_above_baseline(to, from);
    struct knowledge both = {0};
    knowledge_copy(&both, from);
    enum err error = merge_above_baseline(&both, to);
    if (error == ERR_OK)
        knowledge_swap(to, &both);
    knowledge_release(&both);
    return error;
}

static bool contains_origins(const struct knowledge *set, const struct intervals *origins,
                             uint32_t count)
{
    for (uint32_t i = 0, at = 0; i < count; i++) {
        at = seek_origin(set, at, origins[i].origin);
        const struct intervals *own = intervals_at(set, at, origins[i].origin);
        if (own == NULL || !intervals_contain(own, &origins[i]))
            return false;
    }
    return true;
}

bool knowledge_contains(const struct knowledge *a, const struct knowledge *b)
{
    const struct baseline *common = baseline_common(b->baseline, a->baseline);
    for (const struct baseline *at = b->baseline; at != common; at = at->parent)
        if (!contains_origins(a, at->changes, at->change_count))
            return false;
    return contains_origins(a, b->origins, b->count);
}

bool knowledge_equal(const struct knowledge *a, const struct knowledge *b)
{
    if (!baseline_equal(a->baseline, b->baseline))
        return knowledge_contains(a, b) && knowledge_contains(b, a);
    if (a->count != b->count)
        return false;
    for (uint32_t i = 0; i < a->count; i++) {
        if (a->origins[i].origin != b->origins[i].origin ||
            !intervals_equal(&a->origins[i], &b->origins[i]))
            return false;
    }
    return true;
}

void knowledge_missing(const struct knowledge *a, const struct knowledge *b, struct knowledge *out)
{
    struct knowledge result = {0};
    struct knowledge room = {0};
    const struct knowledge listed =
        knowledge_since(a, baseline_common(a->baseline, b->baseline), &room);
    for (uint32_t i = 0, at = 0; i < listed.count; i++) {
        struct intervals left = {.origin = listed.origins[i].origin};
        at = seek_origin(b, at, left.origin);
        const struct intervals *other = intervals_at(b, at, left.origin);
        if (other != NULL)
            intervals_subtract(&listed.origins[i], other, &left);
        else
            left = intervals_copy(&listed.origins[i]);
        if (left.count == 0)
            continue;
        reserve_origins(&result, result.count + 1);
        result.origins[result.count++] = left;
    }
    knowledge_swap(out, &result);
    knowledge_release(&result);
    knowledge_release(&room);
}

// --- baselines

static int compare_origins(const void *left, const void *right)
{
    uint64_t a = ((const struct intervals *)left)->origin;
    uint64_t b = ((const struct intervals *)right)->origin;
    return (a > b) - (a < b);
}

// Appends those of `origins` that no newer entry of the set replaces.
static void append_current(struct knowledge *out, const struct knowledge *set,
                           const struct intervals *origins, uint32_t count)
{
    reserve_origins(out, out->count + count);
    for (uint32_t i = 0; i < count; i++)
        if (knowledge_of(set, origins[i].origin) == &origins[i])
            out->origins[out->count++] = intervals_copy(&origins[i]);
}

struct knowledge knowledge_since(const struct knowledge *set, const struct baseline *ancestor,
                                 struct knowledge *room)
{
    uint32_t depth = baseline_depth(ancestor);
    if (baseline_depth(set->baseline) == depth)
        return (struct knowledge){.origins = set->origins, .count = set->count};
    CHECK(knowledge_is_empty(room));
    append_current(room, set, set->origins, set->count);
    for (const struct baseline *at = set->baseline; baseline_depth(at) > depth; at = at->parent)
        append_current(room, set, at->changes, at->change_count);
    CHECK(room->origins != NULL);
    qsort(room->origins, room->count, sizeof *room->origins, compare_origins);
    return *room;
}

static bool exceeds_baseline(const struct intervals *intervals, struct baseline *baseline)
{
    const struct intervals *old = baseline_intervals(baseline, intervals->origin);
    return old == NULL || (intervals_contain(intervals, old) && !intervals_equal(intervals, old));
}

bool knowledge_attach(struct knowledge *listed, struct baseline *baseline)
{
    CHECK(listed->baseline == NULL);
    for (uint32_t i = 0; i < listed->count; i++)
        if (!exceeds_baseline(&listed->origins[i], baseline))
            return false;
    baseline_assign(&listed->baseline, baseline);
    return true;
}

// Makes `set` the union of the baseline and of `listed`, whose origins each contain the baseline's.
// Both may borrow from `set`.
static void compose(struct knowledge *set, struct baseline *baseline,
                    const struct knowledge *listed)
{
    struct knowledge result = {0};
    baseline_assign(&result.baseline, baseline);
    for (uint32_t i = 0; i < listed->count; i++) {
        const struct intervals *intervals = &listed->origins[i];
        if (exceeds_baseline(intervals, baseline))
            *insert_origin(&result, result.count, intervals->origin) = intervals_copy(intervals);
    }
    knowledge_swap(set, &result);
    knowledge_release(&result);
}

void knowledge_rebase(struct knowledge *set, struct baseline *chain)
{
    struct baseline *common = baseline_common(chain, set->baseline);
    struct baseline *newest = common;
    while (newest != chain) {
        struct baseline *next = baseline_ancestor(chain, baseline_depth(newest) + 1);
        if (!contains_origins(set, next->changes, next->change_count))
            break;
        newest = next;
    }
    if (newest == set->baseline)
        return;
    struct knowledge room = {0};
    const struct knowledge listed = knowledge_since(set, common, &room);
    compose(set, newest, &listed);
    knowledge_release(&room);
}

static bool overlaps_baseline(const struct intervals *intervals, struct baseline *baseline)
{
    const struct intervals *old = baseline_intervals(baseline, intervals->origin);
    struct intervals left = {.origin = intervals->origin};
    if (old == NULL)
        return false;
    intervals_subtract(intervals, old, &left);
    bool overlaps = !intervals_equal(intervals, &left);
    free(left.list);
    return overlaps;
}

void knowledge_subtract(struct knowledge *set, const struct knowledge *less)
{
    struct baseline *kept = less->baseline == NULL ? set->baseline : NULL;
    for (uint32_t i = 0; i < less->count; i++)
        while (kept != NULL && overlaps_baseline(&less->origins[i], kept))
            kept = kept->parent;
    struct knowledge rest = {0};
    const struct knowledge listed = knowledge_since(set, kept, &rest);
    knowledge_missing(&listed, less, &rest);
    compose(set, kept, &rest);
    knowledge_release(&rest);
}

void knowledge_invariants(const struct knowledge *knowledge)
{
    uint64_t previous = 0;
    CHECK(knowledge->count <= KNOWLEDGE_ORIGINS_MAX && knowledge->count <= knowledge->capacity);
    for (uint32_t i = 0; i < knowledge->count; i++) {
        CHECK(knowledge->origins[i].origin > previous);
        previous = knowledge->origins[i].origin;
        CHECK(knowledge->origins[i].count >= 1);
        intervals_invariants(&knowledge->origins[i]);
        CHECK(exceeds_baseline(&knowledge->origins[i], knowledge->baseline));
    }
}
