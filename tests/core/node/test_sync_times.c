#include "core/node/sync_times.h"
#include "testing.h"

static uint64_t median_after(struct sync_times *times, unsigned samples, uint64_t sync_us)
{
    for (unsigned i = 0; i < samples; i++)
        sync_times_sample(times, times->syncs + 3, times->total_us + 3 * sync_us,
                          times->sampled_ms + 500);
    return sync_times_median_us(times);
}

TEST(test_sync_times__follows_only_a_lasting_change)
{
    struct sync_times times = {0};
    assert_int_equal(median_after(&times, SYNC_TIMES_SAMPLES_MIN - 1, 2000), 0);
    assert_int_equal(median_after(&times, SYNC_TIMES_SAMPLES_MAX, 2000), 2000);
    assert_int_equal(median_after(&times, SYNC_TIMES_SAMPLES_MAX / 3, 90000), 2000);
    assert_int_equal(median_after(&times, SYNC_TIMES_SAMPLES_MAX / 3, 90000), 90000);
    assert_int_equal(median_after(&times, SYNC_TIMES_SAMPLES_MAX, 2000), 2000);
}

TEST(test_sync_times__forgets_the_samples_of_an_idle_disk)
{
    struct sync_times times = {0};
    assert_int_equal(median_after(&times, SYNC_TIMES_SAMPLES_MIN, 2000), 2000);
    uint64_t idle_ms = times.sampled_ms + SYNC_TIMES_IDLE_MS;
    sync_times_sample(&times, times.syncs, times.total_us, idle_ms - 1);
    assert_int_equal(sync_times_median_us(&times), 2000);
    sync_times_sample(&times, times.syncs, times.total_us, idle_ms);
    assert_int_equal(sync_times_median_us(&times), 0);
}
