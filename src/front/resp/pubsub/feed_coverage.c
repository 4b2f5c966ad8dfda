#include "front/resp/pubsub/feed_coverage.h"

#include "base/check.h"

#include <stdlib.h>

static const struct slot_set *slots_of(const struct feed_coverage *coverage, uint32_t keyspace)
{
    static const struct slot_set none;
    for (unsigned i = 0; i < coverage->count; i++)
        if (coverage->keyspaces[i].id == keyspace)
            return &coverage->keyspaces[i].slots;
    return &none;
}

static void find_covered(const struct map_keyspace *keyspace, node_id self,
                         struct covered_keyspace *out)
{
    out->id = keyspace->keyspace.id;
    if (keyspace->set_count == 1 && node_set_has(keyspace->sets[0].in_sync, self))
        slot_set_fill(&out->slots);
    for (unsigned slot = 0; keyspace->set_count > 1 && slot < SLOTS; slot++)
        if (node_set_has(map_keyspace_slot(keyspace, (uint16_t)slot)->in_sync, self))
            slot_set_add(&out->slots, slot);
}

bool feed_coverage_update(struct feed_coverage *coverage, const struct resp *resp,
                          struct slot_set *lost)
{
    const struct cluster_map *map = host_map(resp->host);
    node_id self = resp_live_id(resp);
    bool has_lease = self != NODE_NONE && lease_is_held(&host_agreement(resp->host)->lease);
    struct feed_coverage next = {.epoch = has_lease ? map->epoch : 0,
                                 .updates = coverage->updates + 1,
                                 .count = has_lease ? map->keyspace_count : 0};
    if (next.epoch == coverage->epoch)
        return false;
    next.keyspaces = memory_zeroed(next.count + 1, sizeof *next.keyspaces);
    for (unsigned i = 0; i < next.count; i++)
        find_covered(&map->keyspaces[i], self, &next.keyspaces[i]);
    slot_set_clear(lost);
    for (unsigned i = 0; i < coverage->count; i++) {
        struct covered_keyspace *former = &coverage->keyspaces[i];
        slot_set_subtract(&former->slots, slots_of(&next, former->id));
        slot_set_unite(lost, &former->slots);
    }
    free(coverage->keyspaces);
    *coverage = next;
    return !slot_set_is_empty(lost);
}

bool feed_coverage_includes(const struct feed_coverage *coverage, uint32_t keyspace, uint16_t slot)
{
    return slot_set_has(slots_of(coverage, keyspace), slot);
}
