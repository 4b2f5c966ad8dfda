#include "core/node/bootstrap.h"

#include "base/check.h"
#include "core/map/next_map.h"

void bootstrap_init(struct bootstrap *bootstrap, const struct node_config *config)
{
    *bootstrap = (struct bootstrap){.is_wanted = config->init && config->join_address != NULL,
                                    .strategy = config->strategy,
                                    .replication_factor = config->replication_factor,
                                    .primaries = config->primaries,
                                    .min_in_sync = node_config_min_in_sync(config),
                                    .lease_ms = config->lease_ms};
    const char *text = config->init && config->join_address != NULL ? config->join_address : "";
    while (*text != '\0' && bootstrap->seed_count < JOIN_ADDRESSES_MAX) {
        struct slice address = slice_of(text, strcspn(text, ","));
        bool is_own = slice_equal(address, slice_of_text(config->peer_address));
        if (!is_own && address_copy(bootstrap->seeds[bootstrap->seed_count].address, address))
            bootstrap->seed_count++;
        text += address.length;
        text += *text == ',';
    }
}

static void record_answers(struct bootstrap *bootstrap, struct slice address,
                           const uint64_t *store_ids, unsigned count, bool is_answered,
                           bool is_shared)
{
    CHECK(count <= NET_SEED_ADDRESSES_MAX);
    for (unsigned i = 0; i < bootstrap->seed_count; i++) {
        struct bootstrap_seed *seed = &bootstrap->seeds[i];
        if (!slice_equal(address, slice_of_text(seed->address)))
            continue;
        seed->is_answered = is_answered;
        seed->is_shared = is_shared;
        seed->store_id_count = count;
        memcpy(seed->store_ids, store_ids, count * sizeof *store_ids);
    }
}

void bootstrap_on_met(struct bootstrap *bootstrap, uint64_t store_id, struct slice address)
{
    record_answers(bootstrap, address, &store_id, store_id == PEER_SEED ? 0 : 1, true, false);
}

void bootstrap_on_survey(struct bootstrap *bootstrap, const struct net_survey *survey)
{
    record_answers(bootstrap, slice_of_text(survey->name), survey->peers, survey->peer_count,
                   survey->is_complete, survey->has_self && !survey->is_loopback);
}

// Returns whether the node `store_id` is currently asking to join this node. While this node has no
// cluster map, such a request proves that the sender belongs to no cluster.
static bool is_free(const struct membership *membership, uint64_t store_id, uint64_t now_us)
{
    for (unsigned i = 0; i < membership->candidate_count; i++)
        if (membership->candidates[i].admit.store_id == store_id)
            return membership_is_asking(&membership->candidates[i], now_us);
    return false;
}

static bool has_only_free_nodes(const struct bootstrap_seed *seed,
                                const struct membership *membership, uint64_t now_us)
{
    for (unsigned i = 0; i < seed->store_id_count; i++)
        if (!is_free(membership, seed->store_ids[i], now_us))
            return false;
    return seed->is_answered;
}

static bool has_enough_nodes(const struct bootstrap *bootstrap)
{
    _Static_assert(BOOTSTRAP_NODES_MIN == 3, "this node and two different others");
    const uint64_t *other = NULL;
    for (unsigned i = 0; i < bootstrap->seed_count; i++) {
        const struct bootstrap_seed *seed = &bootstrap->seeds[i];
        if (!seed->is_shared)
            return true;
        for (unsigned j = 0; j < seed->store_id_count; j++) {
            if (other != NULL && *other != seed->store_ids[j])
                return true;
            other = &seed->store_ids[j];
        }
    }
    return bootstrap->seed_count == 0;
}

bool bootstrap_creates_cluster(const struct bootstrap *bootstrap,
                               const struct membership *membership, struct rng *rng,
                               uint64_t now_us, struct cluster_map *out)
{
    if (!bootstrap->is_wanted || membership->agreement->map.epoch > 0 ||
        !has_enough_nodes(bootstrap))
        return false;
    for (unsigned i = 0; i < bootstrap->seed_count; i++)
        if (!has_only_free_nodes(&bootstrap->seeds[i], membership, now_us))
            return false;
    for (unsigned i = 0; i < membership->candidate_count; i++)
        if (membership->candidates[i].begins &&
            membership->candidates[i].admit.store_id < membership->self.store_id)
            return false;
    struct cluster_id cluster = {.high = rng_u64(rng), .low = rng_u64(rng)};
    cluster_map_init(out);
    next_map_first(cluster, &membership->self, bootstrap->strategy, bootstrap->replication_factor,
                   bootstrap->primaries, bootstrap->lease_ms, out);
    keyspace_set_minimum(&out->keyspaces[0].keyspace, bootstrap->min_in_sync);
    return true;
}
