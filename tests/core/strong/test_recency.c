#include "core/strong/cleanup/cutoff.h"
#include "core/strong/execution/recency.h"
#include "testing.h"

TEST(test_recency__a_full_bucket_drops_its_least_recently_used_key)
{
    struct recency recency;
    recency_init(&recency, RECENCY_BUCKET_BYTES);
    for (uint64_t key = 1; key <= RECENCY_BUCKET_KEYS; key++)
        assert_int_equal(recency_use(&recency, key), 0);
    assert_int_equal(recency_use(&recency, 1), 1);
    (void)recency_use(&recency, 100);
    assert_int_equal(recency_last_use(&recency, 1), RECENCY_BUCKET_KEYS + 1);
    assert_int_equal(recency_last_use(&recency, 2), 0);
    recency_forget(&recency, 7);
    (void)recency_use(&recency, 101);
    assert_int_equal(recency_last_use(&recency, 7), 0);
    assert_int_equal(recency_last_use(&recency, 3), 3);
    recency_release(&recency);
}

TEST(test_recency__keeps_the_order_when_the_time_passes_32_bits)
{
    struct recency recency;
    recency_init(&recency, RECENCY_BUCKET_BYTES);
    recency.time = UINT32_MAX - 2;
    for (uint64_t key = 1; key <= 5; key++)
        (void)recency_use(&recency, key);
    for (uint64_t key = 1; key <= 5; key++)
        assert_int_equal(recency_last_use(&recency, key), UINT32_MAX - 2 + key);
    recency_release(&recency);
}

TEST(test_recency__the_cutoff_is_a_quantile_of_the_keys_that_remain)
{
    enum { KEYS = 80000 };
    struct cutoff cutoff = {0};
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned round = 0; round < 4; round++) {
        uint64_t taken = cutoff.rank;
        uint64_t step = (KEYS - taken) / CUTOFF_DIVISOR;
        for (uint64_t rank = KEYS; rank > 0; rank--)
            cutoff_visit(&cutoff, &rng, rank);
        cutoff_end_round(&cutoff, true);
        assert_in_range(cutoff.rank, taken + step / 2, taken + step * 3 / 2);
    }
}

TEST(test_recency__a_frequency_grows_logarithmically_and_decays_by_the_minute)
{
    struct recency recency;
    recency_init(&recency, RECENCY_BUCKET_BYTES);
    recency.keeps_frequent = true;
    recency_set_minute(&recency, 1000);
    for (unsigned i = 0; i < 1000; i++)
        (void)recency_use(&recency, 1);
    for (uint64_t key = 2; key <= 100; key++)
        recency_touch(&recency, key);
    unsigned frequency = recency_frequency(&recency, 1);
    assert_in_range(frequency, 14, 25);
    assert_int_equal(recency_frequency(&recency, 100), 5);
    recency_set_minute(&recency, 1004);
    assert_int_equal(recency_frequency(&recency, 1), frequency - 3);
    recency_set_minute(&recency, 5000);
    assert_int_equal(recency_frequency(&recency, 1), 0);
    recency_release(&recency);
}
