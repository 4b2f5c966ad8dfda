#include "core/node/founding.h"

#include "core/map/next_map.h"

void founding_init(struct founding *founding, const struct node_config *config)
{
    *founding = (struct founding){.is_wanted = config->init && config->join_address != NULL,
                                  .strategy = config->strategy,
                                  .replication_factor = config->replication_factor,
                                  .primaries = config->primaries,
                                  .lease_ms = config->lease_ms};
    const char *text = config->init && config->join_address != NULL ? config->join_address : "";
    while (*text != '\0' && founding->place_count < JOIN_ADDRESSES_MAX) {
        struct slice address = slice_of(text, strcspn(text, ","));
        bool is_own = slice_equal(address, slice_of_text(config->peer_address));
        if (!is_own && address_copy(founding->places[founding->place_count].address, address))
            founding->place_count++;
        text += address.length;
        text += *text == ',';
    }
}

void founding_on_met(struct founding *founding, uint64_t store_id, struct slice address)
{
    for (unsigned i = 0; i < founding->place_count; i++) {
        struct founding_place *place = &founding->places[i];
        if (!slice_equal(address, slice_of_text(place->address)))
            continue;
        place->store_id = store_id;
        place->is_self = store_id == PEER_SEED;
    }
}

// While this node knows no map, only those in no cluster are candidates.
static bool is_free(const struct membership *membership, uint64_t store_id, uint64_t now_us)
{
    for (unsigned i = 0; i < membership->candidate_count; i++)
        if (membership->candidates[i].admit.store_id == store_id)
            return membership_is_asking(&membership->candidates[i], now_us);
    return false;
}

bool founding_begins(const struct founding *founding, const struct membership *membership,
                     struct rng *rng, uint64_t now_us, struct cluster_map *out)
{
    if (!founding->is_wanted || membership->agreement->map.epoch > 0)
        return false;
    for (unsigned i = 0; i < founding->place_count; i++)
        if (!founding->places[i].is_self &&
            !is_free(membership, founding->places[i].store_id, now_us))
            return false;
    for (unsigned i = 0; i < membership->candidate_count; i++)
        if (membership->candidates[i].begins &&
            membership->candidates[i].admit.store_id < membership->self.store_id)
            return false;
    struct cluster_id cluster = {.high = rng_u64(rng), .low = rng_u64(rng)};
    cluster_map_init(out);
    next_map_first(cluster, &membership->self, founding->strategy, founding->replication_factor,
                   founding->primaries, founding->lease_ms, out);
    return true;
}
