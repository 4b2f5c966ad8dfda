// The number of cluster maps that a new node needs must not grow with its shards (rule 24).

#include "broken_rule.h"
#include "core/map/shares.h"
#include "sim/cluster/cluster_sim.h"
#include "testing.h"

#include <stdio.h>

enum { SECOND_US = 1000 * 1000, NODES = 3, KEYSPACES = 16, WAIT_SECONDS_MAX = 120 };

// One map admits the node. Others promote it, and the nodes that exchange slots meanwhile.
enum { FAST_MAPS_MAX = 5, SLOW_MAPS_MAX = 12, SLOW_SYNC_US = 50 * 1000 };

static void run_for(struct cluster_sim *cluster, uint64_t us)
{
    timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + us);
}

static void add_node_and_settle(struct cluster_sim *cluster)
{
    (void)cluster_sim_add_node(cluster);
    unsigned seconds = 0;
    do {
        assert_true(seconds++ < WAIT_SECONDS_MAX);
        run_for(cluster, SECOND_US);
    } while (cluster->newest.node_count < cluster->node_count ||
             shares_count_awaited(&cluster->newest) > 0);
    run_for(cluster, 3 * SECOND_US);
}

static void expect_success(void *context, const struct reply *reply)
{
    (void)context;
    assert_int_equal(reply->error, ERR_OK);
}

static void create_sharded_keyspace(struct cluster_sim *cluster, unsigned number)
{
    struct change change = {.kind = CHANGE_KEYSPACE_CREATE,
                            .strategy = STRATEGY_CONSISTENT,
                            .replication_factor = 2,
                            .min_in_sync = MIN_IN_SYNC_AUTO};
    snprintf(change.name, sizeof change.name, "sharded-%u", number);
    cluster_sim_request(&cluster->nodes[0],
                        &(struct request){.kind = REQUEST_CHANGE, .change = &change},
                        expect_success, NULL);
}

static uint64_t count_maps_of_new_node(uint32_t sync_us)
{
    static const struct net_sim_faults calm = {.delay = {.us_min = 50, .us_max = 300}};
    static struct cluster_sim cluster;
    cluster_sim_init(&cluster, 1, &calm);
    cluster.sync = (struct delay){.us_min = sync_us, .us_max = sync_us};
    while (cluster.node_count < NODES)
        add_node_and_settle(&cluster);
    for (unsigned i = 0; i < KEYSPACES; i++)
        create_sharded_keyspace(&cluster, i);
    run_for(&cluster, 2 * SECOND_US);
    assert_int_equal(cluster.newest.keyspace_count, 1 + KEYSPACES);
    uint64_t first_epoch = cluster.newest.epoch;
    add_node_and_settle(&cluster);
    uint64_t maps = cluster.newest.epoch - first_epoch;
    assert_null(cluster.violation);
    cluster_sim_release(&cluster);
    return maps;
}

TEST(test_catch_up_maps__are_few_on_fast_disks)
{
    assert_in_range(count_maps_of_new_node(1000), 2, FAST_MAPS_MAX);
}

static bool needs_many_maps_on_slow_disks(void)
{
    return count_maps_of_new_node(SLOW_SYNC_US) > SLOW_MAPS_MAX;
}

TEST_WITH(test_catch_up_maps__are_few_on_slow_disks, NULL, broken_rule_mend)
{
    assert_false(needs_many_maps_on_slow_disks());
    broken_rule_goes_wrong(RULE_DEFER_PROMOTIONS, needs_many_maps_on_slow_disks);
}
