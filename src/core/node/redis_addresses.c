#include "core/node/redis_addresses.h"

#include "base/check.h"

enum { TELL_INTERVAL_US_MIN = 1000 * 1000, TELL_INTERVAL_US_MAX = 8 * TELL_INTERVAL_US_MIN };

void redis_addresses_init(struct redis_addresses *addresses, const char *own)
{
    *addresses = (struct redis_addresses){0};
    if (own != NULL)
        CHECK(address_copy(addresses->own, slice_of_text(own)));
}

void redis_addresses_on_map(struct redis_addresses *addresses, struct effects *effects)
{
    if (addresses->own[0] == '\0')
        return;
    addresses->told_us = 0;
    effects_wake(effects, effects->now_us);
}

void redis_addresses_tick(struct redis_addresses *addresses, const struct agreement *agreement,
                          struct effects *effects)
{
    struct message message = {.kind = MESSAGE_ENTRANCE,
                              .entrance = {.address = slice_of_text(addresses->own)}};
    if (addresses->own[0] == '\0' || agreement->map.epoch == 0)
        return;
    if (addresses->told_us == 0 || effects->now_us >= addresses->told_us + addresses->interval_us) {
        if (addresses->told_us == 0)
            addresses->interval_us = TELL_INTERVAL_US_MIN;
        else if (addresses->interval_us < TELL_INTERVAL_US_MAX)
            addresses->interval_us *= 2;
        agreement_send_all(agreement, effects, cluster_map_live(&agreement->map), &message);
        addresses->told_us = effects->now_us;
    }
    effects_wake(effects, addresses->told_us + addresses->interval_us);
}

void redis_addresses_record(struct redis_addresses *addresses, const struct map_node *from,
                            struct slice address)
{
    struct redis_address *entry = &addresses->heard[from->id];
    if (!address_copy(entry->address, address))
        return;
    entry->store_id = from->store_id;
    entry->incarnation = from->incarnation;
}

const char *redis_addresses_find(const struct redis_addresses *addresses,
                                 const struct agreement *agreement, node_id node)
{
    const struct map_node *of = cluster_map_node(&agreement->map, node);
    if (of == NULL)
        return NULL;
    const struct redis_address *entry = &addresses->heard[node];
    bool is_own = node == agreement_self(agreement);
    bool is_known =
        is_own || (entry->store_id == of->store_id && entry->incarnation == of->incarnation);
    const char *address = is_own ? addresses->own : entry->address;
    return is_known && address[0] != '\0' ? address : NULL;
}
