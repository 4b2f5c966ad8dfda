#include "model/cluster_map.h"

#include "base/check.h"
#include "base/rule.h"
#include "base/hash.h"
#include "model/database.h"
#include "model/stamp.h"

#include <stdlib.h>

void cluster_map_init(struct cluster_map *map)
{
    memset(map, 0, sizeof *map);
}

void cluster_map_release(struct cluster_map *map)
{
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        free(map->keyspaces[i].sets);
        free(map->keyspaces[i].set_of_slot);
    }
    cluster_map_init(map);
}

void cluster_map_copy(struct cluster_map *to, const struct cluster_map *from)
{
    *to = *from;
    for (unsigned i = 0; i < from->keyspace_count; i++) {
        const struct map_keyspace *source = &from->keyspaces[i];
        struct map_keyspace *copy = &to->keyspaces[i];
        copy->sets = memory_copy(source->sets, source->set_count * sizeof *source->sets);
        copy->set_of_slot = memory_copy(source->set_of_slot, SLOTS * sizeof *source->set_of_slot);
    }
}

const struct map_node *cluster_map_node(const struct cluster_map *map, node_id id)
{
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].id == id)
            return &map->nodes[i];
    return NULL;
}

const struct map_node *cluster_map_node_of_store(const struct cluster_map *map, uint64_t store_id)
{
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].store_id == store_id)
            return &map->nodes[i];
    return NULL;
}

const struct map_keyspace *cluster_map_keyspace(const struct cluster_map *map, uint32_t id)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (map->keyspaces[i].keyspace.id == id)
            return &map->keyspaces[i];
    return NULL;
}

const struct map_keyspace *cluster_map_keyspace_from(const struct cluster_map *map, uint64_t least)
{
    const struct map_keyspace *found = NULL;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        uint32_t id = map->keyspaces[i].keyspace.id;
        if (id >= least && (found == NULL || id < found->keyspace.id))
            found = &map->keyspaces[i];
    }
    return found;
}

const struct map_keyspace *cluster_map_keyspace_named(const struct cluster_map *map,
                                                      struct slice name)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (slice_equal(slice_of_text(map->keyspaces[i].keyspace.name), name))
            return &map->keyspaces[i];
    return NULL;
}

const struct optimistic_keyspace *cluster_map_optimistic(const struct cluster_map *map, uint32_t id)
{
    for (unsigned i = 0; i < map->optimistic_count; i++)
        if (map->optimistic[i].id == id)
            return &map->optimistic[i];
    return NULL;
}

const struct optimistic_keyspace *cluster_map_optimistic_named(const struct cluster_map *map,
                                                               struct slice name)
{
    for (unsigned i = 0; i < map->optimistic_count; i++)
        if (slice_equal(slice_of_text(map->optimistic[i].name), name))
            return &map->optimistic[i];
    return NULL;
}

const char *cluster_map_keyspace_name(const struct cluster_map *map, uint32_t id)
{
    const struct map_keyspace *strong = cluster_map_keyspace(map, id);
    const struct optimistic_keyspace *optimistic = cluster_map_optimistic(map, id);
    return strong != NULL ? strong->keyspace.name : optimistic != NULL ? optimistic->name : NULL;
}

const struct permit *cluster_map_permit_named(const struct cluster_map *map, struct slice name)
{
    for (unsigned i = 0; i < map->permit_count; i++)
        if (slice_equal(slice_of_text(map->permits[i].name), name))
            return &map->permits[i];
    return NULL;
}

node_set cluster_map_members(const struct cluster_map *map)
{
    node_set members = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        members |= node_bit(map->nodes[i].id);
    return members;
}

node_set cluster_map_settlers(const struct cluster_map *map)
{
    node_set settlers = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (!map->nodes[i].leaving && !map->nodes[i].replaced && !map->nodes[i].awaits_zone)
            settlers |= node_bit(map->nodes[i].id);
    return settlers;
}

node_set cluster_map_in_state(const struct cluster_map *map, enum node_state state)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].state == state)
            nodes |= node_bit(map->nodes[i].id);
    return nodes;
}

node_set cluster_map_faulty(const struct cluster_map *map)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].state == NODE_DOWN && map->nodes[i].down_reason != DOWN_STOPPED)
            nodes |= node_bit(map->nodes[i].id);
    return nodes;
}

node_set cluster_map_quorum_users(const struct cluster_map *map)
{
    node_set users = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        users |= map->nodes[i].uses_quorum ? node_bit(map->nodes[i].id) : 0;
    return users;
}

node_set cluster_map_set_aside(const struct cluster_map *map)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            nodes |= map->keyspaces[i].sets[j].aside;
    return nodes;
}

node_set cluster_map_counted_members(const struct cluster_map *map)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (!map->nodes[i].leaving && map->nodes[i].state != NODE_FAILED)
            nodes |= node_bit(map->nodes[i].id);
    return nodes;
}

unsigned cluster_map_min_in_sync(const struct cluster_map *map, const struct keyspace *keyspace,
                                 node_set in_sync)
{
    bool may_rise = keyspace->has_auto_minimum && keyspace->min_in_sync < 2 &&
                    (keyspace->strategy == STRATEGY_FULL || keyspace->replication_factor > 1) &&
                    cluster_map_speaks(map, LEVEL_0_8) && RULE(AUTO_MINIMUM);
    if (may_rise && node_set_count(in_sync & cluster_map_counted_members(map)) >= 2)
        return 2;
    return keyspace->min_in_sync;
}

bool cluster_map_has_min_in_sync(const struct cluster_map *map, const struct keyspace *keyspace,
                                 const struct replica_set *set)
{
    return node_set_count(set->in_sync & cluster_map_live(map)) >=
           cluster_map_min_in_sync(map, keyspace, set->in_sync);
}

uint8_t cluster_map_lag_limit(const struct cluster_map *map, const struct map_keyspace *keyspace,
                              const struct replica_set *set)
{
    node_set able = cluster_map_quorum_users(map) & cluster_map_live(map);
    unsigned count = node_set_count(set->in_sync);
    unsigned needed = majority_of(count);
    if (needed < keyspace->keyspace.min_in_sync)
        needed = keyspace->keyspace.min_in_sync;
    return ((set->in_sync | set->joining) & ~able) == 0 && count > needed
               ? (uint8_t)(count - needed)
               : 0;
}

struct store_set cluster_map_voter_stores(const struct cluster_map *map)
{
    _Static_assert(STORE_SET_MAX >= VOTERS_MAX, "a store set can hold all voters");
    struct store_set voters = {0};
    for (unsigned i = 0; i < map->node_count && voters.count < STORE_SET_MAX; i++)
        if (node_set_has(map->voters, map->nodes[i].id))
            voters.ids[voters.count++] = map->nodes[i].store_id;
    return voters;
}

node_set cluster_map_live(const struct cluster_map *map)
{
    return cluster_map_in_state(map, NODE_UP);
}

void map_keyspace_expand(const struct map_keyspace *keyspace, struct replica_set *out)
{
    for (unsigned slot = 0; slot < SLOTS; slot++)
        out[slot] = keyspace->sets[keyspace->set_of_slot[slot]];
}

bool address_copy(char to[ADDRESS_BYTES_MAX + 1], struct slice from)
{
    if (from.length > ADDRESS_BYTES_MAX ||
        (from.length > 0 && memchr(from.bytes, 0, from.length) != NULL))
        return false;
    if (from.length > 0)
        memcpy(to, from.bytes, from.length);
    to[from.length] = '\0';
    return true;
}

bool replica_set_equal(const struct replica_set *a, const struct replica_set *b)
{
    return a->in_sync == b->in_sync && a->joining == b->joining && a->target == b->target &&
           a->join_epoch == b->join_epoch && a->primary == b->primary &&
           a->target_primary == b->target_primary && a->replaced == b->replaced &&
           a->stand_ins == b->stand_ins && a->aside == b->aside &&
           a->aside_lag_limit == b->aside_lag_limit;
}

static uint64_t replica_set_hash(const struct replica_set *set)
{
    uint64_t words[] = {set->in_sync,    set->joining,
                        set->target,     set->replaced,
                        set->stand_ins,  set->aside,
                        set->join_epoch, (uint64_t)set->primary << 8 | set->target_primary};
    return hash64(slice_of(words, sizeof words), 0);
}

// Sets while they are numbered: a hash table with open addressing over set numbers + 1.
enum { INTERN_BUCKETS = 2 * SLOTS, INTERN_SETS_FIRST = 64 };

struct interning {
    uint16_t *buckets;
    struct replica_set *sets;
    unsigned count;
    unsigned capacity;
};

static void interning_init(struct interning *interning)
{
    *interning = (struct interning){.buckets = memory_zeroed(INTERN_BUCKETS, sizeof(uint16_t))};
}

// The number of a set; a new one gets the next. At most SLOTS distinct ones.
static uint16_t intern_one(struct interning *interning, const struct replica_set *set)
{
    uint64_t at = replica_set_hash(set) % INTERN_BUCKETS;
    for (; interning->buckets[at] != 0; at = (at + 1) % INTERN_BUCKETS)
        if (replica_set_equal(&interning->sets[interning->buckets[at] - 1], set))
            return (uint16_t)(interning->buckets[at] - 1);
    CHECK(interning->count < SLOTS);
    if (interning->count == interning->capacity) {
        interning->capacity = interning->capacity > 0 ? interning->capacity * 2 : INTERN_SETS_FIRST;
        interning->sets =
            memory_resize(interning->sets, interning->capacity * sizeof *interning->sets);
    }
    interning->sets[interning->count] = *set;
    interning->sets[interning->count++].unchanged_since = 0;
    interning->buckets[at] = (uint16_t)interning->count;
    return (uint16_t)(interning->count - 1);
}

void map_keyspace_intern(struct map_keyspace *keyspace, const struct replica_set *slots)
{
    struct interning interning;
    interning_init(&interning);
    if (keyspace->set_of_slot == NULL)
        keyspace->set_of_slot = memory_zeroed(SLOTS, sizeof *keyspace->set_of_slot);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        bool repeats = slot > 0 && replica_set_equal(&slots[slot], &slots[slot - 1]);
        keyspace->set_of_slot[slot] =
            repeats ? keyspace->set_of_slot[slot - 1] : intern_one(&interning, &slots[slot]);
    }
    free(keyspace->sets);
    free(interning.buckets);
    keyspace->sets = interning.sets;
    keyspace->set_count = (uint16_t)interning.count;
}

bool map_keyspace_sets_are_distinct(const struct map_keyspace *keyspace)
{
    struct interning interning;
    interning_init(&interning);
    for (unsigned i = 0; i < keyspace->set_count; i++)
        intern_one(&interning, &keyspace->sets[i]);
    bool distinct = interning.count == keyspace->set_count;
    free(interning.buckets);
    free(interning.sets);
    return distinct;
}

static bool nodes_are_valid(const struct cluster_map *map)
{
    node_id last = NODE_NONE;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        if (node->id <= last || node->id > NODES_MAX || node->store_id == 0 ||
            (unsigned)node->state >= NODE_STATE_COUNT || node->level < map->level)
            return false;
        for (unsigned j = 0; j < i; j++)
            if (map->nodes[j].store_id == node->store_id)
                return false;
        last = node->id;
    }
    return true;
}

static bool set_is_valid(const struct cluster_map *map, const struct replica_set *set,
                         node_set members, node_set live)
{
    node_set named = set->in_sync | set->joining | set->target | node_bit(set->target_primary);
    node_set serving = set->in_sync & live;
    bool primary_fits =
        set->primary == NODE_NONE ? serving == 0 : node_set_has(serving, set->primary);
    bool aside_fits =
        set->aside == 0
            ? set->aside_lag_limit == 0
            : serving == 0 && (set->aside & (set->in_sync | set->joining | ~members)) == 0;
    return aside_fits && set->in_sync != 0 && (named & ~members) == 0 &&
           (set->in_sync & set->joining) == 0 && (set->joining == 0) == (set->join_epoch == 0) &&
           set->join_epoch <= map->epoch && set->target_primary <= NODES_MAX && primary_fits &&
           (set->stand_ins & ~set->target) == 0 &&
           (set->replaced & (set->target | ~members)) == 0 && set->unchanged_since < map->epoch;
}

static bool keyspace_is_valid(const struct cluster_map *map, unsigned index, node_set members,
                              node_set live)
{
    const struct map_keyspace *keyspace = &map->keyspaces[index];
    if (keyspace->keyspace.id >= map->next_keyspace_id ||
        (keyspace->keyspace.together && keyspace->set_count != 1))
        return false;
    for (unsigned i = 0; i < index; i++) {
        const struct keyspace *other = &map->keyspaces[i].keyspace;
        if (other->id == keyspace->keyspace.id || strcmp(other->name, keyspace->keyspace.name) == 0)
            return false;
    }
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (!set_is_valid(map, &keyspace->sets[i], members, live))
            return false;
    return true;
}

static bool optimistic_fits(const struct cluster_map *map, unsigned index, node_set members)
{
    const struct optimistic_keyspace *optimistic = &map->optimistic[index];
    struct slice name = slice_of_text(optimistic->name);
    return optimistic_keyspace_is_valid(optimistic) && optimistic->id < map->next_keyspace_id &&
           (node_bit(optimistic->primary) & ~members) == 0 &&
           optimistic->primary_epoch <= map->epoch &&
           cluster_map_keyspace(map, optimistic->id) == NULL &&
           cluster_map_keyspace_named(map, name) == NULL &&
           cluster_map_optimistic(map, optimistic->id) == optimistic &&
           cluster_map_optimistic_named(map, name) == optimistic;
}

static bool permit_fits(const struct cluster_map *map, unsigned index)
{
    const struct permit *permit = &map->permits[index];
    bool fits = permit_is_valid(permit);
    for (unsigned i = 0; i < index; i++)
        fits = fits && !permit_collides(&map->permits[i], permit);
    return fits;
}

enum err cluster_map_check(const struct cluster_map *map)
{
    node_set members = cluster_map_members(map);
    node_set live = cluster_map_live(map);
    bool valid = nodes_are_valid(map) && map->epoch >= 1 && map->epoch <= STAMP_EPOCH_MAX &&
                 map->voters != 0 && (map->voters & ~members) == 0 &&
                 node_set_count(map->voters) <= VOTERS_MAX;
    for (unsigned i = 0; valid && i < map->keyspace_count; i++)
        valid = keyspace_is_valid(map, i, members, live);
    for (unsigned i = 0; valid && i < map->optimistic_count; i++)
        valid = optimistic_fits(map, i, members);
    for (unsigned i = 0; valid && i < map->permit_count; i++)
        valid = permit_fits(map, i);
    return valid && database_numbers_are_unique(map) ? ERR_OK : ERR_INVALID;
}
