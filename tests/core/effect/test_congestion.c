#include "core/effect/congestion.h"
#include "testing.h"

enum { WAY_US = 1000, ANSWERS = 2000 };

// A line of so many bytes a second: answers to a full window, one after the other.
static struct congestion after_answers(uint64_t bytes_per_s, uint64_t *longest_us)
{
    struct congestion congestion;
    uint64_t now_us = 1;
    congestion_init(&congestion);
    congestion_on_ack(&congestion, now_us, WAY_US, false);
    *longest_us = 0;
    for (unsigned i = 0; i < ANSWERS; i++) {
        uint64_t delay_us = congestion.window * 1000000 / bytes_per_s;
        delay_us = delay_us > WAY_US ? delay_us : WAY_US;
        now_us += delay_us;
        congestion_on_ack(&congestion, now_us, delay_us, true);
        if (i > ANSWERS / 2 && delay_us > *longest_us)
            *longest_us = delay_us;
    }
    return congestion;
}

TEST(test_congestion__keeps_the_queue_short_and_the_line_full)
{
    static const uint64_t rates[] = {12500000, 125000000, 1250000000};
    for (unsigned i = 0; i < 3; i++) {
        uint64_t longest_us;
        struct congestion congestion = after_answers(rates[i], &longest_us);
        uint64_t least_us = WAY_US + CONGESTION_WINDOW_MIN * UINT64_C(1000000) / rates[i];
        assert_in_range(longest_us, WAY_US, least_us + CONGESTION_QUEUE_US);
        assert_true(congestion.window >= rates[i] / 1000000 * WAY_US / 2 ||
                    congestion.window == CONGESTION_WINDOW_MAX);
    }
}

TEST(test_congestion__begins_with_the_least_after_silence)
{
    struct congestion congestion;
    congestion_init(&congestion);
    congestion_on_timeout(&congestion);
    assert_int_equal(congestion.window, CONGESTION_WINDOW_MIN);
}

// A traffic shaper lets a small burst pass at once, which says nothing about a larger one.
TEST(test_congestion__enlarges_pieces_only_as_far_as_the_link_has_proved)
{
    struct congestion congestion;
    congestion_init(&congestion);
    congestion_on_delivery(&congestion, 5000, 1);
    assert_int_equal(congestion.piece_bytes, CONGESTION_PIECE_MIN);
    congestion_on_delivery(&congestion, 100000, CONGESTION_PIECE_US);
    assert_int_equal(congestion.piece_bytes, 200000);
    congestion_on_delivery(&congestion, 5000, 1);
    assert_int_equal(congestion.piece_bytes, 200000);
    congestion_on_delivery(&congestion, 200000, 4 * CONGESTION_PIECE_US);
    assert_int_equal(congestion.piece_bytes, 50000);
    congestion_on_delivery(&congestion, CONGESTION_WINDOW_MAX, 1);
    assert_int_equal(congestion.piece_bytes, CONGESTION_PIECE_MAX);
    congestion_on_timeout(&congestion);
    assert_int_equal(congestion.piece_bytes, CONGESTION_PIECE_MIN);
}
