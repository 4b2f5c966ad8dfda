#include "core/map/prefix_comparison.h"

#include "base/check.h"
#include "base/rule.h"

#include <stdlib.h>

// The prefixes of one slot, which are the same up to the slot `end`.
struct slot_view {
    node_set nodes; // those that have a prefix
    struct prefix of[NODES_MAX + 1];
    unsigned end;
};

struct answers {
    const struct prefix_runs *of[NODES_MAX + 1];
};

static void find_answers(const struct prefix_question *question, uint32_t keyspace,
                         struct answers *out)
{
    node_set nodes = question->compared.suspects | question->compared.admitted;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        out->of[id] = prefixes_find(question->prefixes, id, keyspace);
}

static node_set compared_in(const struct prefix_question *question, const struct replica_set *set)
{
    return ((set->in_sync | set->aside) & question->compared.suspects) |
           (set->aside & question->compared.admitted);
}

static void read_slot(const struct answers *answers, const struct replica_set *set, node_set nodes,
                      unsigned slot, struct slot_view *out)
{
    out->nodes = 0;
    out->end = SLOTS;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id)) {
        const struct prefix_run *run =
            answers->of[id] != NULL ? prefix_runs_find(answers->of[id], slot) : NULL;
        if (run != NULL && run->end < out->end)
            out->end = run->end;
        if (run == NULL || !run->prefix.exists)
            continue;
        out->nodes |= node_bit(id);
        out->of[id] = run->prefix;
        // Such a replica has replaced its lag note since, so the map keeps the limit.
        if (node_set_has(set->aside, id))
            out->of[id].lag_limit = set->aside_lag_limit;
    }
}

static bool have_same_digest(const struct prefix *a, const struct prefix *b)
{
    return a->has_digest && b->has_digest && (a->digest == b->digest || !RULE(EQUAL_COPIES));
}

// Returns whether `outer` has every write of `inner`. Replicas apply a slot's writes in the same
// order, so the greater version includes the lesser. An estimated version may be too high, and
// equal digests then show that the copies are the same.
static bool contains(const struct prefix *outer, const struct prefix *inner)
{
    return stamp_compare(inner->greatest, outer->greatest) <= 0 ||
           (inner->is_estimate && have_same_digest(outer, inner));
}

// Rule 83. A write that the replica lacks is also missing from all prefixes that it contains. If
// those are more than a lag limit allows, the write has not been committed.
static void judge_replica(const struct slot_view *view, node_id id, struct prefix_verdict *verdict)
{
    bool is_longest = true;
    unsigned intact_count = 0;
    unsigned lag_limit = NODES_MAX;
    for (node_id other = node_set_first(view->nodes); other != NODE_NONE;
         other = node_set_after(view->nodes, other)) {
        const struct prefix *prefix = &view->of[other];
        if (!contains(&view->of[id], prefix)) {
            // The mutant ignores the versions, and prefers the lowest ID.
            if (RULE(LONGEST_PREFIX) || other < id)
                is_longest = false;
        } else if (prefix->is_intact) {
            intact_count++;
            // Each of these replicas lacks that write, so the write was committed under each one's
            // lag note. Every limit is therefore a valid bound, and the lowest is the tightest.
            lag_limit = prefix->lag_limit < lag_limit ? prefix->lag_limit : lag_limit;
        }
    }
    if (is_longest)
        verdict->longest |= node_bit(id);
    if (intact_count > (RULE(PREFIX_QUORUM) ? lag_limit : 0))
        verdict->complete |= node_bit(id);
    if (view->of[id].is_intact) {
        verdict->intact |= node_bit(id);
        if (view->of[id].lag_limit > verdict->lag_limit)
            verdict->lag_limit = view->of[id].lag_limit;
    }
}

// Returns a group of the `longest` replicas that have the same digest. Damage can make them differ.
// Any group will do, because the others only have to catch up, so the first digest defines it.
static node_set find_equal(const struct slot_view *view, node_set longest)
{
    const struct prefix *first = NULL;
    node_set equal = 0;
    for (node_id id = node_set_first(longest); id != NODE_NONE; id = node_set_after(longest, id)) {
        if (first == NULL && view->of[id].has_digest)
            first = &view->of[id];
        if (first != NULL && have_same_digest(first, &view->of[id]))
            equal |= node_bit(id);
    }
    return equal;
}

// Returns the first of `nodes` with the greatest version.
static node_id find_newest(const struct slot_view *view, node_set nodes)
{
    node_id newest = node_set_first(nodes);
    for (node_id id = newest; id != NODE_NONE && RULE(LONGEST_PREFIX);
         id = node_set_after(nodes, id))
        if (stamp_compare(view->of[id].greatest, view->of[newest].greatest) > 0)
            newest = id;
    return newest;
}

static struct prefix_verdict judge(const struct prefix_question *question,
                                   const struct replica_set *set, const struct slot_view *view)
{
    struct prefix_verdict verdict = {.newest = find_newest(view, view->nodes & question->usable)};
    for (node_id id = node_set_first(view->nodes); id != NODE_NONE;
         id = node_set_after(view->nodes, id))
        judge_replica(view, id, &verdict);
    bool has_all = compared_in(question, set) == (set->in_sync | set->aside);
    verdict.equal = find_equal(view, verdict.longest & question->usable);
    // A complete replica is good enough even if another is longer, because the further writes were
    // never committed. Otherwise the longest is, but only if no absent replica could be longer.
    node_set sufficient = verdict.complete | (has_all ? verdict.longest : 0);
    verdict.can_continue = (sufficient & question->usable) != 0;
    return verdict;
}

struct prefix_verdict prefix_compare_slot(const struct prefix_question *question,
                                          const struct map_keyspace *keyspace, unsigned slot)
{
    const struct replica_set *set = map_keyspace_slot(keyspace, (uint16_t)slot);
    struct answers answers;
    struct slot_view view;
    find_answers(question, keyspace->keyspace.id, &answers);
    read_slot(&answers, set, compared_in(question, set), slot, &view);
    return judge(question, set, &view);
}

// The part of a set's verdict that depends on the slots seen so far.
struct total {
    bool has_slots;
    struct stamp newest;
};

static void add_slot(const struct prefix_verdict *slot, const struct slot_view *view,
                     struct total *total, struct prefix_verdict *set)
{
    if (!total->has_slots)
        *set = *slot;
    total->has_slots = true;
    set->complete &= slot->complete;
    set->longest &= slot->longest;
    set->equal &= slot->equal;
    set->intact &= slot->intact;
    set->can_continue &= slot->can_continue;
    if (slot->lag_limit > set->lag_limit)
        set->lag_limit = slot->lag_limit;
    if (slot->newest != NODE_NONE &&
        stamp_compare(view->of[slot->newest].greatest, total->newest) > 0) {
        set->newest = slot->newest;
        total->newest = view->of[slot->newest].greatest;
    }
}

struct prefix_verdict *prefix_compare_sets(const struct prefix_question *question,
                                           const struct map_keyspace *keyspace)
{
    struct prefix_verdict *verdicts = memory_zeroed(keyspace->set_count, sizeof *verdicts);
    struct total *totals = memory_zeroed(keyspace->set_count, sizeof *totals);
    struct answers answers;
    struct slot_view view;
    find_answers(question, keyspace->keyspace.id, &answers);
    for (unsigned slot = 0; slot < SLOTS;) {
        unsigned index = keyspace->set_of_slot[slot];
        const struct replica_set *set = &keyspace->sets[index];
        read_slot(&answers, set, compared_in(question, set), slot, &view);
        struct prefix_verdict verdict = judge(question, set, &view);
        add_slot(&verdict, &view, &totals[index], &verdicts[index]);
        // The following slots have the same verdict until a run or the replica set ends.
        while (slot < view.end && keyspace->set_of_slot[slot] == index)
            slot++;
    }
    free(totals);
    return verdicts;
}
