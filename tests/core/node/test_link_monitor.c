#include "core/node/health/link_monitor.h"
#include "testing.h"

enum { SECOND_US = 1000 * 1000, FAST_US = 500, SLOW_US = 400 * 1000 };

static struct cluster_map map;
static struct link_monitor monitor;
static uint64_t now_us;
static bool is_busy;

static void begin(void)
{
    map = (struct cluster_map){.node_count = 1,
                               .nodes = {{.id = 2, .store_id = 7, .incarnation = 1}}};
    monitor = (struct link_monitor){0};
    now_us = SECOND_US;
    is_busy = false;
}

// Measures one round trip per second, and returns whether the link then counts as slow.
static bool is_slow_after(unsigned seconds, uint64_t round_trip_us)
{
    for (unsigned i = 0; i < seconds; i++) {
        const struct message_health_report echo = {.echo_us = now_us,
                                                   .held_us = SECOND_US - round_trip_us};
        now_us += SECOND_US;
        link_monitor_on_message(&monitor, &map.nodes[0], &echo, is_busy ? now_us : 0, now_us);
    }
    return link_monitor_slow(&monitor, &map, 1) == node_bit(2);
}

TEST(test_link_monitor__reports_a_lasting_delay_until_the_link_has_been_fast_for_a_while)
{
    begin();
    assert_false(is_slow_after(1, FAST_US));
    assert_false(is_slow_after(5, SLOW_US));
    assert_false(is_slow_after(1, FAST_US));
    assert_false(is_slow_after(5, SLOW_US));
    assert_true(is_slow_after(1, SLOW_US));
    map.nodes[0].state = NODE_DOWN;
    assert_true(is_slow_after(9, FAST_US));
    assert_false(is_slow_after(1, FAST_US));
}

TEST(test_link_monitor__does_not_report_a_recovered_link_between_live_nodes)
{
    begin();
    assert_false(is_slow_after(1, FAST_US));
    assert_true(is_slow_after(6, SLOW_US));
    assert_true(is_slow_after(1, FAST_US));
    assert_false(is_slow_after(1, FAST_US));
    assert_true(is_slow_after(1, SLOW_US));
}

TEST(test_link_monitor__accepts_the_distance_at_which_a_process_starts)
{
    begin();
    assert_false(is_slow_after(60, SLOW_US));
    assert_false(is_slow_after(1, FAST_US));
    assert_true(is_slow_after(60, SLOW_US));
    map.nodes[0].incarnation++;
    assert_false(is_slow_after(0, SLOW_US));
    assert_false(is_slow_after(60, SLOW_US));
}

TEST(test_link_monitor__allows_for_clock_drift_in_an_echo_that_a_partition_has_delayed)
{
    enum { PARTITION_US = 20 * SECOND_US, CLOCK_GAIN_US = PARTITION_US / 50 };
    begin();
    assert_false(is_slow_after(1, SLOW_US));
    const struct message_health_report echo = {.echo_us = now_us,
                                               .held_us = PARTITION_US + CLOCK_GAIN_US};
    now_us += PARTITION_US + SLOW_US;
    link_monitor_on_message(&monitor, &map.nodes[0], &echo, 0, now_us);
    assert_false(is_slow_after(60, SLOW_US));
}

TEST(test_link_monitor__ignores_slow_round_trips_that_include_a_long_turn)
{
    begin();
    assert_false(is_slow_after(1, FAST_US));
    is_busy = true;
    assert_false(is_slow_after(60, SLOW_US));
}

TEST(test_link_monitor__does_not_add_up_isolated_delays_between_long_turns)
{
    begin();
    assert_false(is_slow_after(1, FAST_US));
    for (unsigned i = 0; i < 2 * LINK_SLOW_SAMPLES; i++) {
        is_busy = false;
        assert_false(is_slow_after(1, SLOW_US));
        is_busy = true;
        assert_false(is_slow_after(10, FAST_US));
    }
}
