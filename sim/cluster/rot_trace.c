#include "sim/cluster/rot_trace.h"

#include "sim/cluster/cluster_sim.h"

#include <inttypes.h>
#include <stdio.h>

static struct stamp version_on_disk(const struct sim_node *node, struct slice name)
{
    const struct pair *pair = pairs_find(store_sim_durable(node->data, STORE_RECORDS), name);
    struct record record;
    if (pair == NULL || record_decode(pair->value, &record) != ERR_OK)
        return (struct stamp){.id = pair != NULL};
    return record.stamp;
}

void rot_trace(const struct sim_node *node)
{
    struct ledger *ledger = &node->cluster->ledger;
    for (unsigned i = 0; i < ledger->rotten_count; i++) {
        struct rotten_record *rotten = &ledger->rotten[i];
        struct stamp version = version_on_disk(node, store_key_slice(&rotten->name));
        if (stamp_compare(version, rotten->traced[node->index]) == 0)
            continue;
        rotten->traced[node->index] = version;
        printf("%12" PRIu64 " node %u: rotten record %u in slot %u has the version %" PRIx64
               ".%" PRIx64 "\n",
               timeline_now_us(node->cluster->timeline), node->index + 1, i, rotten->slot,
               version.counter, version.id);
    }
}
