#include "adapter/net/net_link.h"

#include "net_testbed.h"
#include "testing.h"

#include <sys/socket.h>
#include <unistd.h>

TEST(test_net_link__bounds_the_urgent_queue)
{
    enum { MESSAGES = 100, LENGTH = 1 << 20 };
    static uint8_t bytes[LENGTH];
    struct testbed bed;
    struct testbed_node a;
    int listener;
    int bulk = testbed_start_with_raw_acceptor(&bed, &a, &listener);
    testbed_send_urgent_text(&a, ID_RAW, "first");
    int urgent = raw_accept(&bed, listener);
    assert_true(raw_handshake(&bed, urgent, NET_ACCEPTOR, ID_RAW, TESTBED_KEY));
    TESTBED_UNTIL(&bed, testbed_counters(&a).connected == 2);
    for (uint64_t i = 0; i < MESSAGES; i++) {
        net_send(&a.port, ID_RAW, NET_LANE_URGENT, slice_of(bytes, LENGTH));
        testbed_flush(&a);
        testbed_turn(&bed);
        assert_true(testbed_counters(&a).bytes_queued <= NET_QUEUE_URGENT_BYTES_MAX);
    }
    assert_true(testbed_counters(&a).messages_dropped > 0);
    close(urgent);
    close(bulk);
    close(listener);
    testbed_stop(&a);
    testbed_release(&bed);
}

// Fills the way to a reader, which then takes `bytes` at each turn, until it is cut off.
static void outlast_a_reader(size_t bytes)
{
    enum { MESSAGES = 40, LENGTH = 1 << 20 };
    struct testbed bed;
    struct testbed_node a;
    int listener;
    static uint8_t taken[1024];
    testbed_init(&bed);
    testbed_start_limited(&bed, &a, ID_A, (struct testbed_limits){.unread_ms = 100});
    int raw = testbed_route_to_raw_acceptor(&bed, &a, &listener);
    for (uint64_t i = 0; i < MESSAGES; i++)
        testbed_send_numbered(&a, ID_RAW, i, LENGTH);
    testbed_flush(&a);
    TESTBED_UNTIL(&bed, ((void)recv(raw, taken, bytes, 0), testbed_counters(&a).connected == 0));
    // With it went what was queued.
    assert_int_equal(testbed_counters(&a).bytes_queued, 0);
    assert_int_equal(testbed_counters(&a).messages_dropped, MESSAGES);
    close(raw);
    testbed_send_text(&a, ID_RAW, "again");
    raw = raw_accept(&bed, listener);
    assert_true(raw_handshake(&bed, raw, NET_ACCEPTOR, ID_RAW, TESTBED_KEY));
    close(raw);
    close(listener);
    testbed_stop(&a);
    testbed_release(&bed);
}

TEST(test_net_link__ends_a_connection_that_is_not_read)
{
    outlast_a_reader(0);
}

TEST(test_net_link__ends_a_connection_that_is_read_byte_by_byte)
{
    outlast_a_reader(1);
}

TEST(test_net_link__keeps_an_unread_connection_only_while_it_is_excused)
{
    enum { MESSAGES = 40, LENGTH = 1 << 20, UNREAD_MS = 500 };
    struct testbed bed;
    struct testbed_node a;
    int listener;
    testbed_init(&bed);
    testbed_start_limited(&bed, &a, ID_A, (struct testbed_limits){.unread_ms = UNREAD_MS});
    int raw = testbed_route_to_raw_acceptor(&bed, &a, &listener);
    for (uint64_t i = 0; i < MESSAGES; i++)
        testbed_send_numbered(&a, ID_RAW, i, LENGTH);
    a.port.ops->excuse(a.port.self, ID_RAW);
    testbed_flush(&a);
    for (uint64_t end_ms = uv_now(&bed.loop) + UINT64_C(4) * UNREAD_MS;
         uv_now(&bed.loop) < end_ms;) {
        a.port.ops->excuse(a.port.self, ID_RAW);
        testbed_turn(&bed);
        assert_int_equal(testbed_counters(&a).connected, 1);
    }
    TESTBED_UNTIL(&bed, testbed_counters(&a).connected == 0);
    close(raw);
    close(listener);
    testbed_stop(&a);
    testbed_release(&bed);
}

enum { OUTLETS = 2, OTHERS = 3 };

// Sends one message and waits for it.
static void expect_sent(struct testbed *bed, struct testbed_node *from, struct testbed_node *to)
{
    uint64_t before = to->received;
    testbed_send_text(from, to->id, "!");
    TESTBED_UNTIL(bed, to->received == before + 1);
    assert_in_range(testbed_counters(from).connected, 1, OUTLETS);
}

TEST(test_net_link__gives_way_when_it_wrote_longest_ago)
{
    struct testbed bed;
    struct testbed_node a;
    struct testbed_node others[OTHERS];
    testbed_init(&bed);
    testbed_start_small(&bed, &a, ID_A, OUTLETS);
    for (unsigned i = 0; i < OTHERS; i++) {
        testbed_start(&bed, &others[i], ID_B + i, TESTBED_KEY, 0);
        testbed_route(&a, ID_B + i, testbed_port(&others[i]));
    }
    expect_sent(&bed, &a, &others[0]);
    expect_sent(&bed, &a, &others[1]);
    expect_sent(&bed, &a, &others[0]);
    expect_sent(&bed, &a, &others[2]);
    TESTBED_UNTIL(&bed, testbed_counters(&others[1]).accepted == 0);
    assert_int_equal(testbed_counters(&others[0]).accepted, 1);
    // It comes back when it is needed, and another one gives way.
    expect_sent(&bed, &a, &others[1]);
    TESTBED_UNTIL(&bed, testbed_counters(&others[0]).accepted == 0);
    assert_int_equal(testbed_counters(&others[2]).accepted, 1);
    assert_int_equal(testbed_counters(&a).messages_dropped, 0);
    testbed_stop(&a);
    for (unsigned i = 0; i < OTHERS; i++)
        testbed_stop(&others[i]);
    testbed_release(&bed);
}

// More at once than there may be connections: what does not arrive is counted.
TEST(test_net_link__counts_what_it_drops_when_it_gives_way)
{
    struct testbed bed;
    struct testbed_node a;
    struct testbed_node others[OTHERS];
    uint64_t received = 0;
    testbed_init(&bed);
    testbed_start_small(&bed, &a, ID_A, OUTLETS);
    for (unsigned i = 0; i < OTHERS; i++) {
        testbed_start(&bed, &others[i], ID_B + i, TESTBED_KEY, 0);
        testbed_route(&a, ID_B + i, testbed_port(&others[i]));
        net_send(&a.port, ID_B + i, NET_LANE_BULK, slice_of_text("!"));
    }
    testbed_flush(&a);
    assert_int_equal(testbed_counters(&a).messages_dropped, OTHERS - OUTLETS);
    for (unsigned i = OTHERS - OUTLETS; i < OTHERS; i++)
        TESTBED_UNTIL(&bed, others[i].received == 1);
    for (unsigned i = 0; i < OTHERS; i++)
        received += others[i].received;
    assert_int_equal(received, OUTLETS);
    assert_int_equal(testbed_counters(&a).bytes_queued, 0);
    testbed_stop(&a);
    for (unsigned i = 0; i < OTHERS; i++)
        testbed_stop(&others[i]);
    testbed_release(&bed);
}
