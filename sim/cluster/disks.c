#include "sim/cluster/disks.h"

#include "core/map/voter_store.h"
#include "core/strong/storage/lost_table.h"
#include "sim/cluster/cluster_sim.h"

static enum err get_pair(void *pairs, enum store_table table, struct slice key, struct slice *out,
                         const struct store_mode *mode)
{
    const struct pair *pair = pairs_find(pairs, key);
    (void)table;
    (void)mode;
    if (pair == NULL)
        return ERR_NOT_FOUND;
    *out = pair->value;
    return ERR_OK;
}

struct store disks_metadata_store(struct pairs *meta)
{
    static const struct store_ops ops = {.get = get_pair};
    return (struct store){.ops = &ops, .self = meta};
}

struct watermark disks_watermark(struct pairs meta)
{
    struct store store = disks_metadata_store(&meta);
    struct watermarks watermarks;
    watermarks_init(&watermarks, &store);
    return watermarks.own;
}

uint64_t disks_incarnation(const struct sim_node *node)
{
    struct pairs meta = *store_sim_durable(node->voter, STORE_META);
    struct store store = disks_metadata_store(&meta);
    struct identity identity;
    return voter_store_identity(&store, &identity) == ERR_OK ? identity.incarnation : 0;
}

bool disks_map(const struct sim_node *node, struct cluster_map *map)
{
    struct pairs meta = *store_sim_durable(node->voter, STORE_META);
    struct store store = disks_metadata_store(&meta);
    return voter_store_map(&store, map) == ERR_OK;
}

uint64_t disks_epoch(const struct sim_node *node)
{
    struct cluster_map map;
    cluster_map_init(&map);
    uint64_t epoch = disks_map(node, &map) ? map.epoch : 0;
    cluster_map_release(&map);
    return epoch;
}

struct acceptor_state disks_last_vote(const struct sim_node *node)
{
    struct pairs meta = *store_sim_durable(node->voter, STORE_META);
    struct store store = disks_metadata_store(&meta);
    struct acceptor_state vote;
    return voter_store_acceptor(&store, &vote) == ERR_OK ? vote : (struct acceptor_state){0};
}

struct acceptor_state disks_vote(const struct sim_node *node)
{
    struct acceptor_state vote = disks_last_vote(node);
    return vote.base_epoch == node->cluster->newest.epoch ? vote : (struct acceptor_state){0};
}

struct ballot disks_promised(const struct cluster_sim *cluster, unsigned count)
{
    struct ballot promises[NODES_MAX];
    struct ballot highest = {0};
    for (unsigned i = 0; i < cluster->node_count; i++)
        promises[i] = disks_vote(&cluster->nodes[i]).promised;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        unsigned disks = 0;
        for (unsigned j = 0; j < cluster->node_count; j++)
            disks += ballot_compare(&promises[j], &promises[i]) >= 0;
        if (disks >= count && ballot_compare(&promises[i], &highest) > 0)
            highest = promises[i];
    }
    return highest;
}

bool disks_is_unreadable(const struct pair *pair)
{
    struct record record;
    return store_sim_is_corrupt(pair) ||
           (record_decode(pair->value, &record) == ERR_OK && version_is_lost(record.stamp));
}

bool disks_has_bit_rot(const struct sim_node *node)
{
    const struct pairs *records = store_sim_durable(node->data, STORE_RECORDS);
    for (size_t i = 0; node->cluster->has_bit_rot && i < records->count; i++)
        if (disks_is_unreadable(records->items[i]))
            return true;
    return false;
}
