#include "core/fitness/policy.h"

#include "base/check.h"

// What a shard needs besides its number of copies.
enum {
    KEEPS_MINIMUM = 1,    // `min_in_sync` copies
    KEEPS_TARGETS = 2,    // the same, also if the member is not in sync yet
    KEEPS_LEARNERS = 4,   // the member does not catch up, which may be what fills its link
    KEEPS_FAR_ZONE = 8,   // the member is not the only copy outside one zone
    SPARES_CACHES = 16,   // nothing, if it is the only replica of a cache
    NEEDS_ONE_SHARD = 32, // the requirements hold for some shard of the member, and not for all
};

struct row {
    unsigned copies; // the live in-sync replicas that must remain
    unsigned needs;
    unsigned delay_ms; // the first one; each relapse doubles it
    unsigned doublings_max;
    unsigned memory_s; // a later return of the cause is no relapse
};

static const struct row ROWS[UNFIT_CAUSE_COUNT] = {
    [UNFIT_SILENT] = {.copies = 0, .delay_ms = 500, .doublings_max = 6, .memory_s = 60},
    // No write completes through a stuck member, so keeping it would save none of its shards.
    [UNFIT_STUCK] = {.copies = 1,
                     .needs = NEEDS_ONE_SHARD,
                     .delay_ms = 4000,
                     .doublings_max = 3,
                     .memory_s = 60},
    // Only another failover can show whether this fault has ended.
    [UNFIT_CANNOT_REPLICATE] = {.copies = 1,
                                .needs = NEEDS_ONE_SHARD,
                                .delay_ms = 15000,
                                .doublings_max = 5,
                                .memory_s = 900},
    [UNFIT_BROKEN_LINK] = {.copies = 1},
    // A slow member is still a copy, so it goes only if the shard stays redundant without it.
    [UNFIT_SLOW_DISK] = {.copies = 2,
                         .needs = KEEPS_MINIMUM | KEEPS_TARGETS,
                         .delay_ms = 10000,
                         .doublings_max = 5,
                         .memory_s = 900},
    [UNFIT_SLOW_LINK] = {.copies = 2,
                         .needs = KEEPS_MINIMUM | KEEPS_TARGETS | KEEPS_LEARNERS | KEEPS_FAR_ZONE,
                         .delay_ms = 10000,
                         .doublings_max = 5,
                         .memory_s = 900},
    [UNFIT_NO_SPACE] = {.copies = 1,
                        .needs = KEEPS_MINIMUM,
                        .delay_ms = 2000,
                        .doublings_max = 6,
                        .memory_s = 900},
    // Such a member stays a replica, and loses only the primary role.
    [UNFIT_CRASHING] = {.copies = 0, .delay_ms = 5000, .doublings_max = 5, .memory_s = 30},
    [UNFIT_REBUILDING] = {.copies = 1, .needs = KEEPS_MINIMUM | SPARES_CACHES}};

bool policy_shard_can_continue(enum unfit_cause cause, unsigned min_in_sync, node_set remaining)
{
    unsigned copies = node_set_count(remaining);
    bool breaks_minimum = (ROWS[cause].needs & KEEPS_MINIMUM) != 0 && copies < min_in_sync;
    return copies >= ROWS[cause].copies && !breaks_minimum;
}

static const char *zone_of_member(const struct cluster_map *map, node_id id)
{
    const struct map_node *member = cluster_map_node(map, id);
    CHECK(member != NULL);
    return member->zone;
}

// Returns whether `others` are all in one zone, and the member is outside it.
static bool is_only_distant_copy(const struct cluster_map *map, node_set others, node_id id)
{
    const char *zone = zone_of_member(map, node_set_first(others));
    for (node_id other = node_set_first(others); other != NODE_NONE;
         other = node_set_after(others, other))
        if (strcmp(zone_of_member(map, other), zone) != 0)
            return false;
    return zone[0] != '\0' && strcmp(zone_of_member(map, id), zone) != 0;
}

// Returns whether the member's absence matters to this shard.
static bool is_concerned(unsigned needs, const struct replica_set *set, node_id id)
{
    node_set replicas = set->in_sync;
    if ((needs & KEEPS_TARGETS) != 0)
        replicas |= set->target;
    if ((needs & (KEEPS_LEARNERS | NEEDS_ONE_SHARD)) != 0)
        replicas |= set->joining;
    return node_set_has(replicas, id);
}

static bool shard_can_spare(enum unfit_cause cause, const struct cluster_map *map,
                            const struct keyspace *keyspace, const struct replica_set *set,
                            node_id id)
{
    unsigned needs = ROWS[cause].needs;
    node_set others = set->in_sync & cluster_map_live(map) & ~node_bit(id);
    bool is_only_replica = (set->in_sync | set->target) == node_bit(id);
    bool is_cache = eviction_takes_any_key(keyspace->options.eviction);
    if ((needs & SPARES_CACHES) != 0 && is_only_replica && is_cache)
        return true;
    if (!policy_shard_can_continue(cause, cluster_map_min_in_sync(map, keyspace, set->in_sync),
                                   others))
        return false;
    if ((needs & KEEPS_LEARNERS) != 0 && node_set_has(set->joining, id))
        return false;
    return (needs & KEEPS_FAR_ZONE) == 0 || !is_only_distant_copy(map, others, id);
}

bool policy_can_spare(enum unfit_cause cause, const struct cluster_map *map, node_id id)
{
    CHECK(cause < UNFIT_CAUSE_COUNT);
    bool some_shard_can_spare = false;
    bool every_shard_can_spare = true; // also if the member has no shard
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &map->keyspaces[i];
        for (unsigned j = 0; j < keyspace->set_count; j++) {
            if (!is_concerned(ROWS[cause].needs, &keyspace->sets[j], id))
                continue;
            if (shard_can_spare(cause, map, &keyspace->keyspace, &keyspace->sets[j], id))
                some_shard_can_spare = true;
            else
                every_shard_can_spare = false;
        }
    }
    bool needs_one_shard = (ROWS[cause].needs & NEEDS_ONE_SHARD) != 0;
    return every_shard_can_spare || (needs_one_shard && some_shard_can_spare);
}

bool policy_lacks_replicas(const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            if (!cluster_map_has_min_in_sync(map, &map->keyspaces[i].keyspace,
                                             &map->keyspaces[i].sets[j]))
                return true;
    return false;
}

uint64_t policy_delay_us(enum unfit_cause cause, unsigned relapses)
{
    const struct row *row = &ROWS[cause];
    unsigned doublings = relapses < row->doublings_max ? relapses : row->doublings_max;
    return (row->delay_ms * UINT64_C(1000)) << doublings;
}

uint64_t policy_memory_us(enum unfit_cause cause)
{
    return ROWS[cause].memory_s * UINT64_C(1000000);
}

void backoff_begin(struct backoff *backoff, enum unfit_cause cause, uint64_t now_us)
{
    bool is_relapse =
        backoff->until_us != 0 && now_us < backoff->until_us + policy_memory_us(cause);
    if (!is_relapse)
        backoff->relapses = 0;
    else if (backoff->relapses < ROWS[cause].doublings_max)
        backoff->relapses++;
    backoff_extend(backoff, cause, now_us);
}

void backoff_extend(struct backoff *backoff, enum unfit_cause cause, uint64_t now_us)
{
    backoff->until_us = now_us + policy_delay_us(cause, backoff->relapses);
}
