#include "front/http/admin/replica_counts.h"

#include "json/members.h"

// The replica counts of a keyspace. Each count is the minimum over all its slots.
struct replica_counts {
    unsigned wanted; // the desired replicas, capped by the cluster's size
    unsigned held;   // the in-sync replicas
};

static struct replica_counts count_replicas(const struct map_keyspace *keyspace)
{
    struct replica_counts counts = {.wanted = NODES_MAX, .held = NODES_MAX};
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        unsigned wanted = node_set_count(keyspace->sets[i].target);
        unsigned held = node_set_count(keyspace->sets[i].in_sync);
        counts.wanted = wanted < counts.wanted ? wanted : counts.wanted;
        counts.held = held < counts.held ? held : counts.held;
    }
    return counts;
}

uint8_t replica_counts_factor_default(const struct cluster_map *map,
                                      const struct keyspace *keyspace)
{
    unsigned now = keyspace->strategy == STRATEGY_FULL ? node_set_count(cluster_map_settlers(map))
                                                       : keyspace->replication_factor;
    return (uint8_t)(now > REPLICATION_FACTOR_DEFAULT ? now : REPLICATION_FACTOR_DEFAULT);
}

void replica_counts_put(json_t *object, const struct map_keyspace *keyspace)
{
    struct replica_counts counts = count_replicas(keyspace);
    members_put_number(object, "copies", counts.wanted);
    members_put_number(object, "copies_held", counts.held);
}

void replica_counts_append_text(struct buf *out, const struct map_keyspace *keyspace)
{
    struct replica_counts counts = count_replicas(keyspace);
    const char *plural = counts.wanted == 1 ? "y" : "ies";
    if (counts.held < counts.wanted)
        buf_append_format(out, "each key will have %u cop%s (the current minimum is %u)",
                          counts.wanted, plural, counts.held);
    else
        buf_append_format(out, "each key has %u cop%s", counts.wanted, plural);
    if (counts.wanted == 1)
        buf_append_format(out, ", so a disk failure loses data");
}
