#include "core/map/suspects.h"

#include "base/rule.h"

#include <stdlib.h>

static node_id started_again(const struct cluster_map *map, const struct want_admit *admit)
{
    const struct map_node *node = cluster_map_node_of_store(map, admit->store_id);
    return node != NULL && admit->incarnation > node->incarnation ? node->id : NODE_NONE;
}

node_set suspects_holders(const struct cluster_map *map, const struct wants *wants,
                          node_set unheard)
{
    node_set holders = cluster_map_live(map) & ~unheard;
    for (unsigned i = 0; i < wants->admit_count; i++) {
        node_id id = started_again(map, &wants->admits[i]);
        holders &= id != NODE_NONE ? ~node_bit(id) : ~UINT64_C(0);
    }
    return holders;
}

node_id suspects_who_asks(const struct cluster_map *map, const struct want_admit *admit)
{
    return claim_is_suspect(admit->claim) && admit->level >= map->level ? started_again(map, admit)
                                                                        : NODE_NONE;
}

node_set suspects_of(const struct cluster_map *map, const struct wants *wants)
{
    node_set suspects = 0;
    for (unsigned i = 0; i < wants->admit_count; i++) {
        node_id id = suspects_who_asks(map, &wants->admits[i]);
        suspects |= id != NODE_NONE ? node_bit(id) : 0;
    }
    return suspects;
}

struct compared suspects_compared(const struct cluster_map *map, const struct wants *wants,
                                  node_set suspects, node_set holders)
{
    struct compared compared = {0};
    if (wants->prefixes == NULL)
        return compared;
    for (unsigned i = 0; i < wants->admit_count; i++) {
        node_id id = started_again(map, &wants->admits[i]);
        if (id != NODE_NONE && prefixes_has_told(wants->prefixes, id, wants->admits[i].incarnation))
            compared.suspects |= node_bit(id);
    }
    compared.suspects &= suspects & ~(wants->missing & cluster_map_quorum_users(map));
    for (const struct map_node *node = map->nodes; node < map->nodes + map->node_count; node++)
        if (node_set_has(holders, node->id) &&
            prefixes_has_told(wants->prefixes, node->id, node->incarnation))
            compared.admitted |= node_bit(node->id);
    return compared;
}

static node_set needed_in(const struct map_keyspace *keyspace, node_set holders)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (suspects_are_needed(&keyspace->keyspace, keyspace->sets[i].in_sync & holders))
            nodes |= keyspace->sets[i].in_sync | keyspace->sets[i].aside;
    return nodes;
}

node_set suspects_to_compare(const struct cluster_map *map, const struct wants *wants,
                             node_set holders)
{
    node_set suspects = suspects_of(map, wants);
    node_set needed = 0;
    for (unsigned i = 0; i < map->keyspace_count && suspects != 0; i++)
        needed |= needed_in(&map->keyspaces[i], holders);
    return suspects & needed;
}

// One attempt to admit `group` as a whole.
struct attempt {
    const struct cluster_map *map;
    const struct wants *wants;
    node_set holders;
    node_set absent;
    node_set live;
    node_set group;
    struct prefix_question question;
    node_set refused;
    node_set serving; // those that have a shard that can continue
    node_set aside;   // those that have one that cannot
};

// Returns the suspects that may turn out to have every committed write.
static node_set intact_suspects(const struct cluster_map *map, const struct wants *wants)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < wants->admit_count; i++)
        if (wants->admits[i].claim == CLAIM_SYNCED)
            nodes |= node_bit(started_again(map, &wants->admits[i]));
    return nodes;
}

static void judge_beside_holder(struct attempt *attempt, const struct keyspace *keyspace,
                                const struct replica_set *set)
{
    const struct wants *wants = attempt->wants;
    // Two intact suspects can prove each other complete, so they are admitted together.
    node_set awaited = (wants->answering & intact_suspects(attempt->map, wants)) | wants->starting;
    bool awaits_answer = suspects_are_needed(keyspace, set->in_sync & attempt->holders) &&
                         (set->in_sync & awaited) != 0;
    if (awaits_answer || (set->in_sync & wants->unconfirmed & cluster_map_live(attempt->map)) != 0)
        attempt->refused |= set->in_sync;
    attempt->serving |= set->in_sync;
}

static bool can_set_aside(const struct attempt *attempt, const struct replica_set *set,
                          const struct prefix_verdict *verdict)
{
    node_set others = set->in_sync & ~attempt->group;
    return RULE(SET_ASIDE) && others != 0 && (others & attempt->live) == 0 &&
           (set->in_sync & attempt->group & ~verdict->intact) == 0;
}

static void judge_without_holder(struct attempt *attempt, const struct replica_set *set,
                                 const struct prefix_verdict *verdict)
{
    node_set unanswered = set->in_sync & ~attempt->question.compared.suspects;
    bool awaits_answer = (unanswered & ~attempt->absent) != 0 ||
                         ((set->in_sync | set->aside) & attempt->wants->answering) != 0;
    if (!awaits_answer && verdict->can_continue)
        attempt->serving |= set->in_sync;
    else if (!awaits_answer && can_set_aside(attempt, set, verdict))
        attempt->aside |= set->in_sync;
    else
        attempt->refused |= set->in_sync;
}

static void judge_keyspace(struct attempt *attempt, const struct map_keyspace *keyspace)
{
    struct prefix_verdict *verdicts = NULL;
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        const struct replica_set *set = &keyspace->sets[i];
        if ((set->in_sync & attempt->group) == 0)
            continue;
        if ((set->in_sync & attempt->holders) != 0) {
            judge_beside_holder(attempt, &keyspace->keyspace, set);
            continue;
        }
        if (verdicts == NULL)
            verdicts = prefix_compare_sets(&attempt->question, keyspace);
        judge_without_holder(attempt, set, &verdicts[i]);
    }
    free(verdicts);
}

// Refusing one suspect can take a prefix away that another one needs.
static node_set admissible_among(const struct cluster_map *map, const struct wants *wants,
                                 node_set holders, node_set live)
{
    node_set group = suspects_of(map, wants);
    for (node_set refused = group; group != 0 && refused != 0; group &= ~refused) {
        struct attempt attempt = {
            .map = map,
            .wants = wants,
            .holders = holders,
            .absent = wants->lapsed | wants->unresponsive | ~live,
            .live = live,
            .group = group,
            .question = {.prefixes = wants->prefixes,
                         .compared = suspects_compared(map, wants, group, holders),
                         .usable = ~cluster_map_in_state(map, NODE_FAILED)}};
        for (unsigned i = 0; i < map->keyspace_count; i++)
            judge_keyspace(&attempt, &map->keyspaces[i]);
        refused = (attempt.refused | (attempt.aside & ~attempt.serving)) & group;
    }
    return group;
}

node_set suspects_admissible(const struct cluster_map *map, const struct wants *wants,
                             node_set holders)
{
    return admissible_among(map, wants, holders, cluster_map_live(map));
}

node_set suspects_blockers(const struct cluster_map *map, const struct wants *wants,
                           node_set holders)
{
    node_set missing = wants->missing & cluster_map_live(map) & ~holders;
    if (missing == 0 || suspects_of(map, wants) == 0)
        return 0;
    node_set without = admissible_among(map, wants, holders, cluster_map_live(map) & ~missing);
    return (without & ~suspects_admissible(map, wants, holders)) != 0 ? missing : 0;
}
