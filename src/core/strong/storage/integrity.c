#include "core/strong/storage/integrity.h"

void integrity_report(struct integrity *integrity, enum integrity_event_kind kind,
                      uint32_t keyspace, unsigned slot)
{
    integrity->counts[kind]++;
    integrity->events[integrity->event_count++ % INTEGRITY_EVENTS_MAX] =
        (struct integrity_event){kind, keyspace, (uint16_t)slot};
}

struct damage_report integrity_summary(const struct integrity *integrity)
{
    const uint64_t *counts = integrity->counts;
    return (struct damage_report){
        .slots = integrity->damaged_slots,
        .lost_records = integrity->lost.count,
        .metadata = integrity->unrepaired_pairs,
        .repairs = counts[INTEGRITY_REPAIRED] + counts[INTEGRITY_REWRITTEN] +
                   counts[INTEGRITY_DISCARDED] - integrity->unreplicated_discards,
        .unverified_slots = counts[INTEGRITY_UNVERIFIED] + integrity->unreplicated_discards};
}
