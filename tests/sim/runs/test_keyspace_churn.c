// The simulated operator deletes the temporary keyspace when a slot has lost all of its replicas.

#include "sim/runs/end_checks.h"
#include "sim/runs/keyspace_churn.h"
#include "testing.h"

enum { NODES = 3, SECOND_US = 1000000, WAIT_SECONDS_MAX = 20 };

static struct cluster_sim cluster;
static struct fault_plan plan;
static struct faults faults;
static struct keyspace_churn load;

static bool becomes_whole(void)
{
    for (int second = 0; second < WAIT_SECONDS_MAX; second++) {
        timeline_run_until(cluster.timeline, timeline_now_us(cluster.timeline) + SECOND_US);
        if (end_checks_is_whole(cluster_sim_map(&cluster), NODES) && end_checks_at_rest(&cluster))
            return true;
    }
    return false;
}

static void create_keyspace_with_one_replica(void)
{
    const struct change change = {.kind = CHANGE_KEYSPACE_CREATE,
                                  .name = "temporary",
                                  .strategy = STRATEGY_CONSISTENT,
                                  .replication_factor = 1,
                                  .min_in_sync = 1};
    faults_change_surely(&faults, &load.rng, &change);
}

static int set_up(void **state)
{
    static const struct net_sim_faults calm = {.delay = {.us_min = 50, .us_max = 300}};
    (void)state;
    cluster_sim_init(&cluster, 1, &calm);
    faults_init(&faults, &cluster, &plan, &calm, NODES);
    keyspace_churn_init(&load, &faults, 1);
    while (cluster.node_count < NODES)
        cluster_sim_add_node(&cluster);
    return becomes_whole() ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    cluster_sim_release(&cluster);
    return 0;
}

TEST_WITH(test_keyspace_churn__deletes_a_keyspace_that_was_placed_on_a_lost_disk, set_up, tear_down)
{
    struct sim_node *victim = &cluster.nodes[NODES - 1];
    sim_node_crash(victim);
    victim->removed = true;
    assert_true(sim_node_start(victim));
    create_keyspace_with_one_replica();
    assert_false(becomes_whole());
    keyspace_churn_delete_if_lost(&load);
    assert_true(becomes_whole());
    assert_null(cluster_map_keyspace_named(cluster_sim_map(&cluster), slice_of_text("temporary")));
    assert_null(cluster.violation);
}

TEST_WITH(test_keyspace_churn__keeps_a_keyspace_that_has_its_replicas, set_up, tear_down)
{
    create_keyspace_with_one_replica();
    assert_true(becomes_whole());
    keyspace_churn_delete_if_lost(&load);
    assert_true(becomes_whole());
    assert_non_null(
        cluster_map_keyspace_named(cluster_sim_map(&cluster), slice_of_text("temporary")));
}
