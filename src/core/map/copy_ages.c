#include "core/map/copy_ages.h"

#include "base/check.h"

#include <stdlib.h>

// Expands the runs of one keyspace into `out`. Returns false if the record lacks the keyspace, is
// malformed, or is not of `epoch`.
static bool decode(struct slice record, uint64_t epoch, uint32_t keyspace, uint32_t *out)
{
    struct cursor in = cursor_of(record);
    in.failed |= cursor_varint(&in) != epoch;
    while (cursor_left(&in) > 0 && !in.failed) {
        bool is_wanted = cursor_varint(&in) == keyspace;
        for (unsigned slot = 0; slot < SLOTS && !in.failed;) {
            uint32_t age = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
            unsigned end = slot + (unsigned)cursor_varint_max(&in, SLOTS - slot);
            in.failed |= end == slot; // an empty run would never end the loop
            for (; is_wanted && slot < end; slot++)
                out[slot] = age;
            slot = end;
        }
        if (is_wanted)
            return !in.failed;
    }
    return false;
}

// Returns the age of a copy whose age was `before`, once its node has acted on a map of `epoch`.
static uint32_t age_in(const struct replica_set *set, node_id self, uint64_t epoch, uint32_t before)
{
    // A later epoch gives a greater number, so a recovery can compare complete copies by this
    // value.
    if (node_set_has(set->in_sync, self))
        return COPY_COMPLETE + (uint32_t)epoch;
    if (node_set_has(set->joining, self))
        return COPY_INCOMPLETE;
    // A node deletes the slots that are no longer assigned to it.
    return node_set_has(set->target | set->replaced | set->aside, self) ? before : COPY_NONE;
}

void copy_ages_read(struct slice record, const struct cluster_map *map, uint64_t store_id,
                    uint32_t keyspace, uint32_t *out)
{
    const struct map_keyspace *placement = cluster_map_keyspace(map, keyspace);
    const struct map_node *self = cluster_map_node_of_store(map, store_id);
    if (placement == NULL || self == NULL)
        memset(out, 0, SLOTS * sizeof *out);
    else if (!decode(record, map->epoch, keyspace, out))
        for (unsigned slot = 0; slot < SLOTS; slot++)
            out[slot] = age_in(map_keyspace_slot(placement, (uint16_t)slot), self->id, map->epoch,
                               COPY_UNKNOWN);
}

static void encode(struct buf *out, uint32_t keyspace, const uint32_t *ages)
{
    buf_append_varint(out, keyspace);
    for (unsigned slot = 0, end = 0; slot < SLOTS; slot = end) {
        while (end < SLOTS && ages[end] == ages[slot])
            end++;
        buf_append_varint(out, ages[slot]);
        buf_append_varint(out, end - slot);
    }
}

bool copy_ages_advance(struct buf *record, const struct cluster_map *before,
                       const struct cluster_map *next, const struct identity *identity)
{
    const struct map_node *self = cluster_map_node_of_store(next, identity->store_id);
    // A process that the map has not admitted neither serves nor copies, so its ages stay the same.
    bool acts = self != NULL && self->incarnation == identity->incarnation;
    bool overwrites = false;
    uint32_t *ages = memory_new(SLOTS * sizeof *ages);
    struct buf updated;
    buf_init(&updated, record->max);
    buf_append_varint(&updated, next->epoch);
    for (unsigned i = 0; self != NULL && i < next->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &next->keyspaces[i];
        if (acts && keyspace->set_count == 1 && node_set_has(keyspace->sets[0].in_sync, self->id)) {
            // The usual case needs no pass over the slots.
            buf_append_varint(&updated, keyspace->keyspace.id);
            buf_append_varint(&updated, COPY_COMPLETE + next->epoch);
            buf_append_varint(&updated, SLOTS);
            continue;
        }
        copy_ages_read(buf_slice(record), before, identity->store_id, keyspace->keyspace.id, ages);
        for (unsigned slot = 0; acts && slot < SLOTS; slot++) {
            uint32_t age = age_in(map_keyspace_slot(keyspace, (uint16_t)slot), self->id,
                                  next->epoch, ages[slot]);
            // The caller must then sync the record before the catch-up begins, or a recovery could
            // take the partly overwritten copy for a complete one.
            overwrites |= ages[slot] >= COPY_COMPLETE && age == COPY_INCOMPLETE;
            ages[slot] = age;
        }
        encode(&updated, keyspace->keyspace.id, ages);
    }
    free(ages);
    buf_release(record);
    *record = updated;
    return overwrites;
}
