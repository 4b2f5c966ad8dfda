// A command that sends several requests at once, on a simulated node with very little memory.

#include "sim/cluster/cluster_sim.h"
#include "testing.h"

enum { SECOND_US = 1000 * 1000, NODES = 3, ACCOUNT_BYTES = 31 << 10 };

static void append_reply(void *replies, struct slice bytes)
{
    buf_append_slice(replies, bytes);
}

// The first replies to the search for pending pops fill the share of unread replies.
TEST(test_parallel_requests__do_not_wait_for_the_memory_of_their_own_replies)
{
    static const struct net_sim_faults calm = {.delay = {.us_min = 50, .us_max = 300}};
    static struct cluster_sim cluster;
    struct buf replies;
    buf_init(&replies, 1024);
    cluster_sim_init(&cluster, 1, &calm);
    cluster.strategy = STRATEGY_FULL;
    cluster.primaries = PRIMARIES_SPREAD;
    cluster.has_redis = true;
    cluster.account_bytes = ACCOUNT_BYTES;
    for (unsigned node = 0; node < NODES; node++) {
        (void)cluster_sim_add_node(&cluster);
        timeline_run_until(cluster.timeline, timeline_now_us(cluster.timeline) + 5 * SECOND_US);
    }
    struct client_connection *connection =
        client_net_sim_connect(cluster.nodes[0].client_net, append_reply, &replies);
    client_connection_send(connection, slice_of_text("AUTH " SIM_NODE_TOKEN "\r\nFLUSHDB\r\n"),
                           true);
    timeline_run_until(cluster.timeline, timeline_now_us(cluster.timeline) + 2 * SECOND_US);
    assert_true(slice_equal(buf_slice(&replies), slice_of_text("+OK\r\n+OK\r\n")));
    cluster_sim_release(&cluster);
    buf_release(&replies);
}
