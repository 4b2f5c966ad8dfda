// Scenes of write groups (rules 37, 100 and 101) on a simulated cluster, at moments that the random
// faults rarely or never hit. Those pause a node only between two turns.

#include "broken_rule.h"
#include "front/resp/server.h"
#include "sim/cluster/cluster_sim.h"
#include "testing.h"

enum { SECOND_US = 1000 * 1000, NODES = 3 };
enum { LINK_US = 50 * 1000, HANG_UP_STEP_US = LINK_US, HANG_UP_STEPS_MAX = 40 };

struct caller_end {
    struct client_connection *connection; // NULL after the server has closed it
    char reply[512];
};

static struct cluster_sim cluster;
static struct sim_node *primary;
static struct caller_end first;
static struct caller_end second;
static const struct client_net_ops *plain_ops;
static struct client_net_ops pausing_ops;
static uint64_t pause_us; // of the next read from `second`

static void run_for(uint64_t us)
{
    timeline_run_until(cluster.timeline, timeline_now_us(cluster.timeline) + us);
}

static struct socket_transfer receive_after_pause(void *socket, void *into, size_t room)
{
    if (socket == second.connection && pause_us != 0) {
        run_for(pause_us);
        pause_us = 0;
    }
    return plain_ops->receive(socket, into, room);
}

static void keep_reply(void *context, struct slice bytes)
{
    struct caller_end *end = context;
    size_t length = strlen(end->reply);
    assert_true(length + bytes.length < sizeof end->reply);
    if (bytes.length == 0)
        end->connection = NULL;
    else
        memcpy(end->reply + length, bytes.bytes, bytes.length);
}

static void send_command(struct caller_end *end, const char *command)
{
    assert_non_null(end->connection);
    memset(end->reply, 0, sizeof end->reply);
    client_connection_send(end->connection, slice_of_text(command), true);
    client_connection_arrive_now(end->connection);
}

static const char *call(struct caller_end *end, const char *command)
{
    send_command(end, command);
    run_for(SECOND_US);
    return end->reply;
}

static void install_pausing_sockets(void)
{
    struct resp_server_config config = {.listen_address = primary->peer_address,
                                        .token = SIM_NODE_TOKEN,
                                        .host = primary->host,
                                        .clock = clock_sim_port(primary->clock),
                                        .net = client_net_sim_port(primary->client_net),
                                        .clients_max = RESP_CLIENTS_DEFAULT};
    plain_ops = config.net.ops;
    pausing_ops = *plain_ops;
    pausing_ops.receive = receive_after_pause;
    config.net.ops = &pausing_ops;
    resp_server_close(primary->redis);
    assert_int_equal(resp_server_open(&config, &primary->redis, NULL), ERR_OK);
}

static void log_in(struct caller_end *end)
{
    end->connection = client_net_sim_connect(primary->client_net, keep_reply, end);
    assert_string_equal(call(end, "AUTH " SIM_NODE_TOKEN "\r\n"), "+OK\r\n");
}

static int start(void **state)
{
    static const struct net_sim_faults calm = {.delay = {.us_min = 50, .us_max = 300}};
    (void)state;
    cluster_sim_init(&cluster, 1, &calm);
    cluster.strategy = STRATEGY_FULL;
    cluster.primaries = PRIMARIES_ONE;
    cluster.has_redis = true;
    for (unsigned node = 0; node < NODES; node++) {
        (void)cluster_sim_add_node(&cluster);
        run_for(5 * SECOND_US);
    }
    primary = cluster_sim_first_primary(&cluster);
    install_pausing_sockets();
    log_in(&first);
    log_in(&second);
    return 0;
}

static int finish(void **state)
{
    (void)state;
    cluster_sim_release(&cluster);
    return 0;
}

// The primary takes the first client's write, and is paused while it reads from the second client.
static void write_before_pause(uint64_t duration_us)
{
    send_command(&first, "incr a\r\n");
    send_command(&second, "ping\r\n");
    pause_us = duration_us;
    sim_node_stop(primary); // so that it gets no events during that turn
    resp_server_run(primary->redis);
    assert_int_equal(pause_us, 0);
    sim_node_continue(primary);
    run_for(10 * SECOND_US);
}

TEST_WITH(test_write_group__runs_after_a_short_pause, start, finish)
{
    write_before_pause(SECOND_US / 100);
    assert_string_equal(first.reply, ":1\r\n");
    assert_string_equal(call(&second, "exists a\r\n"), ":1\r\n");
}

static bool (*scene)(void);

static bool scene_goes_wrong(void)
{
    start(NULL);
    bool goes_wrong = scene();
    cluster_sim_release(&cluster);
    return goes_wrong;
}

// The scene must go wrong exactly if the rule is broken.
static void expect_rule_to_matter(enum rule rule, bool (*goes_wrong)(void))
{
    scene = goes_wrong;
    assert_false(scene_goes_wrong());
    broken_rule_goes_wrong(rule, scene_goes_wrong);
}

static bool runs_after_long_pause(void)
{
    write_before_pause(3 * SECOND_US);
    return strcmp(call(&second, "exists a\r\n"), ":0\r\n") != 0 || first.connection != NULL;
}

TEST_WITH(test_write_group__does_not_run_after_a_pause_that_outlasts_the_lease, NULL,
          broken_rule_mend)
{
    expect_rule_to_matter(RULE_GROUP_PAUSE, runs_after_long_pause);
}

static void expect_success(void *context, const struct reply *reply)
{
    (void)context;
    assert_int_equal(reply->error, ERR_OK);
}

// The group runs, and the failure of a required replica then makes its outcome unknown.
static bool runs_twice(void)
{
    const struct change change = {.kind = CHANGE_MIN_IN_SYNC,
                                  .keyspace = cluster.newest.keyspaces[0].keyspace.id,
                                  .min_in_sync = NODES};
    struct sim_node *follower = &cluster.nodes[(primary->index + 1) % NODES];
    cluster_sim_request(primary, &(struct request){.kind = REQUEST_CHANGE, .change = &change},
                        expect_success, NULL);
    run_for(SECOND_US);
    sim_node_stop(follower);
    send_command(&first, "incr a\r\n");
    send_command(&second, "incr b\r\n");
    run_for(2 * SECOND_US);
    sim_node_continue(follower);
    run_for(10 * SECOND_US);
    static struct caller_end reader;
    log_in(&reader);
    return strcmp(call(&reader, "mget a b\r\n"), "*2\r\n$1\r\n1\r\n$1\r\n1\r\n") != 0;
}

TEST_WITH(test_write_group__is_not_repeated_after_an_unknown_outcome, NULL, broken_rule_mend)
{
    expect_rule_to_matter(RULE_GROUP_ONCE, runs_twice);
}

static bool mixes_protocols(void)
{
    assert_int_equal(call(&second, "hello 3\r\n")[0], '%');
    send_command(&first, "getdel a\r\n");
    send_command(&second, "getdel b\r\n");
    run_for(SECOND_US);
    return strcmp(first.reply, "$-1\r\n") != 0 || strcmp(second.reply, "_\r\n") != 0;
}

TEST_WITH(test_write_group__members_keep_their_protocol_versions, NULL, broken_rule_mend)
{
    expect_rule_to_matter(RULE_GROUP_HEADER, mixes_protocols);
}

// The field begins at the last valid bit and ends beyond it, which fails the shared transaction.
static bool fails_with_neighbor(void)
{
    send_command(&first, "append a x\r\n");
    send_command(&second, "bitfield a set i64 4294967295 1\r\n");
    run_for(SECOND_US);
    return strcmp(first.reply, ":1\r\n") != 0 || second.reply[0] != '-';
}

TEST_WITH(test_write_group__a_failing_write_to_the_same_key_fails_alone, NULL, broken_rule_mend)
{
    expect_rule_to_matter(RULE_RERUN_COMBINED, fails_with_neighbor);
}

// Returns whether a member loses its reply if another one hangs up while a silent follower is being
// removed. `step` counts from the map that marks it as down. Sets `*is_last` if the group was
// answered before the hang-up.
static bool hang_up_harms_member(unsigned step, bool *is_last)
{
    static const struct net_sim_faults slow = {.delay = {.us_min = LINK_US, .us_max = LINK_US}};
    struct sim_node *follower = &cluster.nodes[(primary->index + 1) % NODES];
    uint64_t epoch = cluster.newest.epoch;
    assert_string_equal(call(&second, "set b 0\r\n"), "+OK\r\n");
    net_sim_set_faults(cluster.net, &slow);
    sim_node_stop(follower);
    send_command(&first, "incr a\r\n");
    send_command(&second, "incr b\r\n");
    while (cluster.newest.epoch == epoch)
        assert_true(timeline_step(cluster.timeline));
    run_for((uint64_t)step * HANG_UP_STEP_US);
    *is_last = second.reply[0] != '\0';
    client_connection_close(first.connection);
    run_for(2 * SECOND_US);
    return strcmp(second.reply, ":1\r\n") != 0;
}

static bool some_hang_up_harms_member(void)
{
    bool is_last = false;
    bool harms = false;
    for (unsigned step = 0; !is_last && !harms; step++) {
        assert_true(step < HANG_UP_STEPS_MAX);
        start(NULL);
        harms = hang_up_harms_member(step, &is_last);
        assert_null(cluster.violation);
        cluster_sim_release(&cluster);
    }
    return harms;
}

TEST_WITH(test_write_group__a_hang_up_leaves_the_others_their_replies, NULL, broken_rule_mend)
{
    assert_false(some_hang_up_harms_member());
    broken_rule_goes_wrong(RULE_GROUP_OUTCOME, some_hang_up_harms_member);
}
