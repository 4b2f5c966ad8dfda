// Looking for others at addresses of which it is not known who is there, or where somebody else is.

#include "net_testbed.h"
#include "testing.h"

#include <stdio.h>
#include <unistd.h>

enum { ID_SEEKER = 55, METS_MAX = 64 };

// A node that is told whom it meets.
struct seeker {
    struct net_tcp *net;
    struct net port;
    uint64_t received;
    uint64_t met[METS_MAX];
    char met_at[METS_MAX][64];
    unsigned met_count;
};

static void on_receive(void *context, uint64_t peer, struct slice message)
{
    struct seeker *seeker = context;
    (void)peer;
    (void)message;
    seeker->received++;
}

static void on_met(void *context, uint64_t peer, const char *address)
{
    struct seeker *seeker = context;
    assert_true(seeker->met_count < METS_MAX);
    seeker->met[seeker->met_count] = peer;
    snprintf(seeker->met_at[seeker->met_count++], sizeof seeker->met_at[0], "%s", address);
}

static bool has_met(const struct seeker *seeker, uint64_t peer, uint16_t port)
{
    char address[64];
    snprintf(address, sizeof address, "127.0.0.1:%u", (unsigned)port);
    for (unsigned i = 0; i < seeker->met_count; i++)
        if (seeker->met[i] == peer && strcmp(seeker->met_at[i], address) == 0)
            return true;
    return false;
}

static void start(struct testbed *bed, struct seeker *seeker)
{
    struct errmsg detail;
    struct net_tcp_config config = {.loop = &bed->loop,
                                    .listen_address = "127.0.0.1:0",
                                    .store_id = ID_SEEKER,
                                    .key = slice_of_text(TESTBED_KEY),
                                    .receive = on_receive,
                                    .met = on_met,
                                    .context = seeker};
    *seeker = (struct seeker){.received = 0};
    assert_int_equal(net_tcp_open(&config, &seeker->net, &detail), ERR_OK);
    seeker->port = net_tcp_port_ops(seeker->net);
}

static void say(struct seeker *seeker, uint64_t peer)
{
    net_send(&seeker->port, peer, NET_LANE_URGENT, slice_of_text("?"));
    seeker->port.ops->flush(seeker->port.self);
}

static uint16_t dead_port(void)
{
    uint16_t port;
    close(raw_listen(&port));
    return port;
}

TEST(test_net_seeds__all_who_answer_are_asked)
{
    struct testbed bed;
    struct testbed_node a;
    struct testbed_node b;
    struct seeker seeker;
    char addresses[256];
    testbed_start_pair(&bed, &a, &b);
    start(&bed, &seeker);
    snprintf(addresses, sizeof addresses,
             "127.0.0.1:%u,127.0.0.1:%u,nonsense,127.0.0.1:%u,localhost:0,127.0.0.1:%u",
             (unsigned)dead_port(), (unsigned)testbed_port(&a), (unsigned)net_tcp_port(seeker.net),
             (unsigned)testbed_port(&b));
    seeker.port.ops->route(seeker.port.self, PEER_SEED, addresses);
    TESTBED_UNTIL(
        &bed, (say(&seeker, PEER_SEED), a.received > 0 && b.received > 0 && seeker.met_count == 3));
    assert_true(has_met(&seeker, ID_A, testbed_port(&a)));
    assert_true(has_met(&seeker, ID_B, testbed_port(&b)));
    assert_true(has_met(&seeker, PEER_SEED, net_tcp_port(seeker.net)));
    assert_int_equal(seeker.met_count, 3);
    assert_int_equal(seeker.received, 0);
    // The same text again changes nothing; none ends it.
    seeker.port.ops->route(seeker.port.self, PEER_SEED, addresses);
    assert_int_equal(net_tcp_counters(seeker.net).connected, 2);
    seeker.port.ops->route(seeker.port.self, PEER_SEED, NULL);
    assert_int_equal(net_tcp_counters(seeker.net).connected, 0);
    net_tcp_close(seeker.net, NULL, NULL);
    testbed_stop_pair(&bed, &a, &b);
}

// Two connections in one lane would take turns at replacing each other at the peer.
TEST(test_net_seeds__who_is_connected_has_one_connection)
{
    struct testbed bed;
    struct testbed_node a;
    struct testbed_node b;
    struct seeker seeker;
    char address[64];
    testbed_start_pair(&bed, &a, &b);
    start(&bed, &seeker);
    snprintf(address, sizeof address, "127.0.0.1:%u", (unsigned)testbed_port(&a));
    seeker.port.ops->route(seeker.port.self, PEER_SEED, address);
    TESTBED_UNTIL(&bed, (say(&seeker, PEER_SEED), a.received > 0));
    seeker.port.ops->route(seeker.port.self, ID_A, address);
    TESTBED_UNTIL(&bed, (say(&seeker, ID_A), a.received >= 10));
    uint64_t before = a.received;
    for (unsigned i = 0; i < 50; i++) {
        say(&seeker, ID_A);
        say(&seeker, PEER_SEED);
        testbed_turn(&bed);
    }
    TESTBED_UNTIL(&bed, a.received >= before + 90);
    assert_int_equal(net_tcp_counters(seeker.net).connected, 1);
    net_tcp_close(seeker.net, NULL, NULL);
    testbed_stop_pair(&bed, &a, &b);
}

// Each of the two is where the other one was.
TEST(test_net_seeds__who_is_at_another_ones_address_is_found)
{
    struct testbed bed;
    struct testbed_node a;
    struct testbed_node b;
    struct testbed_node c;
    testbed_start_pair(&bed, &a, &b);
    testbed_start(&bed, &c, ID_C, TESTBED_KEY, 0);
    testbed_route(&c, ID_A, testbed_port(&b));
    testbed_route(&c, ID_B, testbed_port(&a));
    TESTBED_UNTIL(&bed, (testbed_send_text(&c, ID_A, "a"), testbed_send_text(&c, ID_B, "b"),
                         a.received > 0 && b.received > 0));
    assert_true(testbed_last_is(&a, "a"));
    assert_true(testbed_last_is(&b, "b"));
    // Told what it knows already, it keeps the connection.
    testbed_route(&c, ID_A, testbed_port(&a));
    assert_int_equal(testbed_counters(&c).connected, 2);
    testbed_stop(&c);
    testbed_stop_pair(&bed, &a, &b);
}

// An address that leads nowhere does not make a node forget the one where the peer was.
TEST(test_net_seeds__who_went_nowhere_is_where_it_was)
{
    struct testbed bed;
    struct testbed_node a;
    struct testbed_node b;
    testbed_start_pair(&bed, &a, &b);
    testbed_send_text(&a, ID_B, "1");
    TESTBED_UNTIL(&bed, b.received == 1);
    testbed_route(&a, ID_B, dead_port());
    TESTBED_UNTIL(&bed, (testbed_send_text(&a, ID_B, "2"), testbed_last_is(&b, "2")));
    testbed_stop_pair(&bed, &a, &b);
}
