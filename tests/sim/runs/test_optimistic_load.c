// The checks of the optimistic workload, on one member and one non-member peer.

#include "sim/runs/optimistic_load.h"
#include "testing.h"

#include <string.h>

enum { SECOND_US = 1000000, LOOKS_MAX = 120, WRITES = 20 };

static struct cluster_sim cluster;
static struct optimistic_load load;

static void run_for(uint64_t us)
{
    timeline_run_until(cluster.timeline, timeline_now_us(cluster.timeline) + us);
}

static void on_change(void *context, const struct reply *reply)
{
    enum err *error = context;
    *error = reply->error;
}

static bool settle(void)
{
    bool settled = false;
    for (int looks = 0; looks < LOOKS_MAX && !settled; looks++) {
        run_for(SECOND_US);
        settled = optimistic_load_is_kept(&load) && optimistic_load_is_settled(&load);
    }
    return settled;
}

// Writes some keys and waits until both nodes have converged.
static int set_up(void **state)
{
    static const struct net_sim_faults calm = {.delay = {.us_min = 50, .us_max = 300}};
    enum err error = ERR_COUNT;
    (void)state;
    cluster_sim_init(&cluster, 5, &calm);
    optimistic_load_init(&load, &cluster, 7, false);
    struct sim_node *member = cluster_sim_add_node(&cluster);
    run_for(5 * SECOND_US);
    const struct request request = {
        .kind = REQUEST_CHANGE,
        .change = &(struct change){.kind = CHANGE_OPTIMISTIC_CREATE, .optimistic = load.keyspace}};
    cluster_sim_request(member, &request, on_change, &error);
    cluster_sim_add_peer(&cluster, true);
    for (int looks = 0; looks < LOOKS_MAX && !optimistic_load_is_kept(&load); looks++)
        run_for(SECOND_US);
    for (int i = 0; i < WRITES; i++)
        optimistic_load_act(&load);
    return error == ERR_OK && settle() ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    cluster_sim_release(&cluster);
    optimistic_load_release(&load);
    return 0;
}

static void assert_violation(const char *what)
{
    assert_non_null(cluster.violation);
    assert_non_null(strstr(cluster.violation, what));
}

TEST_WITH(test_optimistic_load__accepts_a_correct_run, set_up, tear_down)
{
    optimistic_load_put_everywhere(&load);
    assert_true(settle());
    optimistic_load_check(&load);
    assert_null(cluster.violation);
    assert_true(load.oracle.count > 2);
}

TEST_WITH(test_optimistic_load__finds_a_peer_that_does_not_converge, set_up, tear_down)
{
    net_sim_block(cluster.net, cluster.nodes[0].store_id, cluster.nodes[1].store_id, true);
    optimistic_load_put_everywhere(&load);
    assert_false(settle());
    optimistic_load_check(&load);
    assert_violation("did not converge");
}

// Adds a write that the second node acknowledged but that no node has.
static void add_lost_write(void)
{
    struct operation operation = {
        .dot = {77, 1}, .counter = 1, .dead = true, .key = slice_of_text("k0")};
    epidemic_oracle_add(&load.oracle, &operation, 0, 1)->acknowledged = true;
}

TEST_WITH(test_optimistic_load__finds_a_write_that_is_lost, set_up, tear_down)
{
    add_lost_write();
    optimistic_load_check(&load);
    assert_violation("acknowledged but is lost");
}

TEST_WITH(test_optimistic_load__allows_the_loss_of_a_write_with_its_only_disk, set_up, tear_down)
{
    add_lost_write();
    cluster.on_loss(cluster.watch_context, &cluster.nodes[1], false);
    optimistic_load_check(&load);
    assert_null(cluster.violation);
}

TEST_WITH(test_optimistic_load__finds_a_write_lost_with_a_removed_node, set_up, tear_down)
{
    add_lost_write();
    cluster.on_loss(cluster.watch_context, &cluster.nodes[1], true);
    optimistic_load_check(&load);
    assert_violation("acknowledged but is lost");
}

TEST_WITH(test_optimistic_load__finds_durable_state_lost_in_a_restart, set_up, tear_down)
{
    struct epidemic_witness *witness = &load.witnesses[1];
    assert_int_equal(knowledge_add(&witness->known_durable, (struct dot){99, 1}), ERR_OK);
    sim_node_crash(&cluster.nodes[1]);
    assert_true(sim_node_start(&cluster.nodes[1]));
    run_for(SECOND_US);
    assert_violation("known operations has shrunk");
}
