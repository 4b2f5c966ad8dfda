#include "core/map/next_suspects.h"

#include "base/check.h"

#include <stdlib.h>

struct settlement {
    const struct slots_step *step;
    const struct map_keyspace *keyspace;
    node_set live;
    struct prefix_question question;
    struct prefix_verdict *verdicts; // by replica set
};

// Returns the replicas that continue a shard without a holder, or none if the comparison of all its
// slots names no such replica.
static node_set choose_copies(const struct settlement *settlement,
                              const struct prefix_verdict *verdict)
{
    node_set usable = settlement->question.usable;
    // A store that is not intact may have only a part of an uncommitted transaction (rule 20).
    node_set complete = verdict->complete & verdict->intact & usable;
    if (complete != 0)
        return complete;
    if (verdict->equal != 0)
        return verdict->equal;
    // These replicas may differ from each other, so only one of them stays in sync.
    node_set sufficient = (verdict->longest | verdict->complete) & usable;
    if (sufficient != 0)
        return node_bit(node_set_first(sufficient));
    // Transactions can span these slots, so all of them must continue from the same replica.
    return settlement->keyspace->keyspace.together ? node_bit(verdict->newest) : 0;
}

// Decides which replicas of one slot stay in sync. A *holder* is a live in-sync replica that has
// not restarted, and therefore has every acknowledged write.
static void settle_slot(const struct settlement *settlement, unsigned slot, struct replica_set *set)
{
    const struct slots_step *step = settlement->step;
    const struct prefix_verdict *verdict =
        &settlement->verdicts[settlement->keyspace->set_of_slot[slot]];
    node_set doubted = set->in_sync & step->suspects;
    node_set trusted = (set->in_sync | set->aside) & step->trusted & settlement->live;
    node_set holders = set->in_sync & settlement->live & step->holders & ~step->suspects;
    set->aside &= ~step->not_intact;
    if (holders != 0) {
        // The suspects catch up from a holder, unless the shard needs them and they lack nothing.
        bool may_stay = suspects_are_needed(&settlement->keyspace->keyspace, holders);
        node_set staying = may_stay ? verdict->complete & verdict->intact : 0;
        set->in_sync &= ~(doubted & ~staying);
        CHECK((holders & ~set->in_sync) == 0);
    } else if (trusted != 0) {
        // The operator has chosen this copy with --trust-store.
        set->in_sync = node_bit(node_set_first(trusted));
    } else if (verdict->can_continue) {
        node_set chosen = choose_copies(settlement, verdict);
        if (chosen == 0) // no replica is the best in all slots, so each slot takes its own best
            chosen = node_bit(
                prefix_compare_slot(&settlement->question, settlement->keyspace, slot).newest);
        set->in_sync = chosen;
    } else if (doubted != 0 && (set->in_sync & ~doubted) != 0) {
        // An absent replica may have more writes, so the shard waits for it. The suspects keep
        // their copies for that comparison, and can serve their other shards meanwhile.
        set->in_sync &= ~doubted;
        set->aside |= doubted;
        if (verdict->lag_limit > set->aside_lag_limit)
            set->aside_lag_limit = verdict->lag_limit;
    }
    // A live replica orders writes, after which the copies that were set aside are no prefixes.
    if ((set->in_sync & settlement->live) != 0)
        set->aside = 0;
    if (set->aside == 0)
        set->aside_lag_limit = 0;
}

static bool has_doubts(const struct slots_step *step, const struct map_keyspace *keyspace)
{
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if ((keyspace->sets[i].in_sync & step->suspects) != 0 || keyspace->sets[i].aside != 0)
            return true;
    return false;
}

bool next_suspects_settle(const struct slots_step *step, const struct map_keyspace *keyspace,
                          struct replica_set *slots)
{
    if (!has_doubts(step, keyspace))
        return false;
    struct settlement settlement = {.step = step,
                                    .keyspace = keyspace,
                                    .live = cluster_map_live(step->map),
                                    .question = {.prefixes = step->wants->prefixes,
                                                 .compared = step->compared,
                                                 .usable = cluster_map_live(step->map)}};
    bool has_changed = false;
    settlement.verdicts = prefix_compare_sets(&settlement.question, keyspace);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        struct replica_set before = slots[slot];
        if ((before.in_sync & step->suspects) != 0 || before.aside != 0)
            settle_slot(&settlement, slot, &slots[slot]);
        has_changed |= !replica_set_equal(&before, &slots[slot]);
    }
    free(settlement.verdicts);
    return has_changed;
}
