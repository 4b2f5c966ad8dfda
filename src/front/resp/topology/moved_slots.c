#include "front/resp/topology/moved_slots.h"

// Three of Redisson's topology scans.
enum { FORWARDING_S = 15, US_PER_S = 1000 * 1000 };

static uint32_t uptime_s(const struct resp *resp)
{
    return (uint32_t)((resp->run_us - resp->began_us) / US_PER_S);
}

void moved_slots_on_map(struct resp *resp)
{
    struct moved_slots *moved = resp->moved_slots;
    const struct map_keyspace *keyspace = cluster_map_keyspace(host_map(resp->host), 0);
    node_id self = resp_live_id(resp);
    if (!resp->ports[PORT_CLUSTER].is_open || keyspace == NULL)
        return;
    if (self == NODE_NONE) {
        memset(moved, 0, sizeof *moved);
        return;
    }
    // An operator who spreads the primaries wants the clients to leave this node.
    if (moved->had_one_primary && !keyspace->keyspace.together)
        memset(moved, 0, sizeof *moved);
    moved->had_one_primary = keyspace->keyspace.together;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        bool owns = map_keyspace_slot(keyspace, (uint16_t)slot)->primary == self;
        if (!owns && slot_set_has(&moved->owned, slot))
            moved->forwarded_until_s[slot] = uptime_s(resp) + FORWARDING_S;
        slot_set_put(&moved->owned, slot, owns);
    }
}

bool moved_slots_include(const struct resp *resp, uint16_t slot)
{
    return uptime_s(resp) < resp->moved_slots->forwarded_until_s[slot];
}
