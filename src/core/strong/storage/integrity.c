#include "core/strong/storage/integrity.h"

void integrity_report(struct integrity *integrity, enum integrity_event_kind kind,
                      uint32_t keyspace, unsigned slot)
{
    integrity->counts[kind]++;
    integrity->events[integrity->event_count++ % INTEGRITY_EVENTS_MAX] =
        (struct integrity_event){kind, keyspace, (uint16_t)slot};
}

void integrity_set_lost(struct integrity *integrity, struct slice name, bool is_lost)
{
    unsigned at = 0;
    while (at < integrity->lost_count &&
           !slice_equal(store_key_slice(&integrity->lost[at].name), name))
        at++;
    if (!is_lost && at < integrity->lost_count) {
        integrity->lost[at] = integrity->lost[--integrity->lost_count];
    } else if (is_lost && at == integrity->lost_count && at < INTEGRITY_LOST_MAX) {
        store_key_copy(&integrity->lost[at].name, name);
        store_key_copy(&integrity->lost[at].key, name);
        integrity->lost_count++;
    }
}

void integrity_on_map(struct integrity *integrity, const struct cluster_map *map)
{
    for (unsigned at = integrity->lost_count; at-- > 0;) {
        uint32_t keyspace = store_key_keyspace(store_key_slice(&integrity->lost[at].name));
        if (cluster_map_keyspace(map, keyspace) == NULL)
            integrity->lost[at] = integrity->lost[--integrity->lost_count];
    }
}

struct damage_report integrity_summary(const struct integrity *integrity)
{
    const uint64_t *counts = integrity->counts;
    return (struct damage_report){
        .slots = integrity->damaged_slots,
        .lost_records = integrity->lost_count,
        .metadata = integrity->unrepaired_pairs,
        .repairs = counts[INTEGRITY_REPAIRED] + counts[INTEGRITY_REWRITTEN] +
                   counts[INTEGRITY_DISCARDED] - integrity->unreplicated_discards,
        .unverified_slots = counts[INTEGRITY_UNVERIFIED] + integrity->unreplicated_discards};
}
