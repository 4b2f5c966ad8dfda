#include "core/node/optimistic_scrub.h"

#include "core/gossip/recheck.h"
#include "core/strong/strong_state.h"

void optimistic_scrub_tick(struct strong *strong, struct peering *peering, struct effects *effects)
{
    struct gossip *gossip = &peering->gossip;
    struct integrity *integrity = &strong->storage.integrity;
    if (strong->scrub.awaits_optimistic && !strong->failed && recheck_step(gossip, effects))
        strong->scrub.awaits_optimistic = false;
    if (gossip->damaged_slots > 0)
        peering_repeat_catch_up(peering, effects);
    for (; gossip->damaged_slots > 0; gossip->damaged_slots--) {
        integrity_report(integrity, INTEGRITY_DISCARDED, 0, 0);
        integrity->unreplicated_discards += strong->local.agreement->map.node_count == 1;
    }
}
