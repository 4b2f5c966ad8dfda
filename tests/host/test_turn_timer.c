#include "host/turn_timer.h"

#include "testing.h"

enum { MS = 1000, START_US = 5000 * MS };

static const struct cluster_map map = {.lease_ms = LEASE_MS_DEFAULT, .level = LEVEL_OLDEST};

// Reports progress every 10 ms in the given range, and returns how often BUSY was due.
static unsigned work(struct turn_timer *timer, uint64_t from_ms, uint64_t to_ms)
{
    unsigned count = 0;
    for (uint64_t ms = from_ms; ms <= to_ms; ms += 10)
        count += turn_timer_report(timer, &map, START_US + ms * MS);
    return count;
}

TEST(test_turn_timer__sends_busy_only_in_a_long_turn)
{
    struct turn_timer timer = {0};
    assert_int_equal(work(&timer, 0, 90), 0);
    turn_timer_end_turn(&timer);
    assert_int_equal(work(&timer, 3000, 3550), 5);
    turn_timer_end_turn(&timer);
    assert_int_equal(turn_timer_take_busy_us(&timer), START_US + 3500 * MS);
    assert_int_equal(timer.long_turns.count, 1);
    assert_int_equal(timer.progress.work_us, 640 * MS);
}

TEST(test_turn_timer__a_freeze_in_a_long_turn_is_a_pause_and_not_work)
{
    struct turn_timer timer = {0};
    (void)work(&timer, 0, 500);
    (void)work(&timer, 5000, 5500);
    assert_int_equal(turn_timer_take_busy_us(&timer), 0);
    assert_int_equal(timer.progress.work_us, 1100 * MS);
}

TEST(test_turn_timer__an_endless_turn_stops_sending_busy)
{
    struct turn_timer timer = {0};
    assert_true(work(&timer, 0, 49990) > 0);
    assert_int_equal(work(&timer, 50000, 60000), 0);
}

TEST(test_turn_timer__requests_get_a_share_of_each_turn)
{
    struct turn_timer timer = {0};
    (void)work(&timer, 0, 50);
    assert_false(progress_has_used_share(&timer.progress));
    (void)work(&timer, 60, 60);
    assert_true(progress_has_used_share(&timer.progress));
    turn_timer_end_turn(&timer);
    assert_false(progress_has_used_share(&timer.progress));
}
