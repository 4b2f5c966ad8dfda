// The time of day by several clocks, of which some are wrong.
#include "core/gossip/clocks.h"
#include "testing.h"

#define UTC_MS UINT64_C(1700000000000)
#define HOUR_MS (UINT64_C(3600) * 1000)
#define HOUR_US (HOUR_MS * 1000)
#define SECOND_US (UINT64_C(1000) * 1000)
#define START_US (5 * SECOND_US)

// At START_US all right clocks show UTC_MS.
static uint64_t right_ms(uint64_t now_us)
{
    return UTC_MS + (now_us - START_US) / 1000;
}

// Another peer's clock, which has been `off_ms` ahead for long.
static void hear(struct clocks *clocks, uint64_t now_us, uint64_t peer, int64_t off_ms)
{
    clocks_hear(clocks, now_us, peer, false, now_us, right_ms(now_us) + (uint64_t)off_ms,
                100 * HOUR_MS);
}

TEST(test_clocks__show_nothing_before_they_are_told)
{
    struct clocks clocks = {0};
    hear(&clocks, START_US, 1, 0);
    assert_int_equal(clocks_own_ms(&clocks, START_US), 0);
    assert_int_equal(clocks_now_ms(&clocks, START_US), 0);
    assert_int_equal(clocks_begin_ms(&clocks, START_US), 0);
    assert_int_equal(clocks_passed_ms(&clocks, START_US, 0), 0);
    assert_int_equal(clocks_compare(&clocks, START_US).others, 0);
}

TEST(test_clocks__alone_go_by_the_own_one_and_count_on)
{
    struct clocks clocks = {0};
    clocks_tell(&clocks, START_US, UTC_MS);
    uint64_t later_us = START_US + 90 * SECOND_US;
    assert_int_equal(clocks_now_ms(&clocks, later_us), UTC_MS + 90000);
    assert_int_equal(clocks_begin_ms(&clocks, later_us), UTC_MS + 90000);
    assert_int_equal(clocks_steady_ms(&clocks, later_us), 90000);
}

// Forwards and back between two looks of an hour, nothing is told as past that is not.
TEST(test_clocks__a_jump_makes_nothing_pass_before_it_had_time_to_be_mended)
{
    struct clocks clocks = {0};
    clocks_tell(&clocks, START_US, UTC_MS);
    uint64_t now_us = START_US + HOUR_US - SECOND_US;
    assert_int_equal(clocks_passed_ms(&clocks, now_us, HOUR_MS), 0);
    now_us += SECOND_US;
    assert_int_equal(clocks_passed_ms(&clocks, now_us, HOUR_MS), right_ms(now_us));
    clocks_tell(&clocks, now_us, right_ms(now_us) + 3 * HOUR_MS);
    assert_int_equal(clocks_now_ms(&clocks, now_us), right_ms(now_us) + 3 * HOUR_MS);
    assert_int_equal(clocks_passed_ms(&clocks, now_us, HOUR_MS), 0);
    now_us += HOUR_US / 2;
    clocks_tell(&clocks, now_us, right_ms(now_us));
    now_us += HOUR_US - SECOND_US;
    assert_int_equal(clocks_passed_ms(&clocks, now_us, HOUR_MS), 0);
    now_us += SECOND_US;
    assert_int_equal(clocks_passed_ms(&clocks, now_us, HOUR_MS), right_ms(now_us));
}

TEST(test_clocks__small_steps_are_no_jump_but_add_up)
{
    struct clocks clocks = {0};
    clocks_tell(&clocks, START_US, UTC_MS);
    clocks_tell(&clocks, START_US, UTC_MS + CLOCKS_APART_MS);
    assert_int_equal(clocks_steady_ms(&clocks, START_US + HOUR_US), HOUR_MS);
    clocks_tell(&clocks, START_US + HOUR_US, UTC_MS + HOUR_MS + CLOCKS_APART_MS + 1);
    assert_int_equal(clocks_steady_ms(&clocks, START_US + HOUR_US), 0);
}

TEST(test_clocks__one_that_most_others_contradict_counts_for_nothing)
{
    static const int64_t wrong_ms[] = {3 * (int64_t)HOUR_MS, -3 * (int64_t)HOUR_MS, -1600000000000};
    for (unsigned i = 0; i < sizeof wrong_ms / sizeof *wrong_ms; i++) {
        struct clocks clocks = {0};
        clocks_tell(&clocks, START_US, UTC_MS + (uint64_t)wrong_ms[i]);
        hear(&clocks, START_US, 1, 10);
        hear(&clocks, START_US, 2, 10);
        assert_int_equal(clocks_now_ms(&clocks, START_US), UTC_MS + 10);
        assert_int_equal(clocks_begin_ms(&clocks, START_US), UTC_MS + 10);
        assert_int_equal(clocks_passed_ms(&clocks, START_US, HOUR_MS), UTC_MS + 10);
        struct clocks_view view = clocks_compare(&clocks, START_US);
        assert_true(view.ahead_ms == wrong_ms[i] - 10 && view.is_outvoted && view.others == 2);
    }
}

TEST(test_clocks__a_right_one_is_not_moved_by_a_wrong_one)
{
    struct clocks clocks = {0};
    int64_t ahead_ms = 0;
    clocks_tell(&clocks, START_US, UTC_MS);
    hear(&clocks, START_US, 1, 3 * (int64_t)HOUR_MS);
    hear(&clocks, START_US, 2, 20000);
    assert_int_equal(clocks_now_ms(&clocks, START_US), UTC_MS);
    assert_int_equal(clocks_begin_ms(&clocks, START_US), UTC_MS);
    assert_int_equal(clocks_compare(&clocks, START_US).ahead_ms, 0);
    assert_true(clocks_ahead_of_own(&clocks, START_US, 1, &ahead_ms));
    assert_int_equal(ahead_ms, 3 * HOUR_MS);
    assert_false(clocks_ahead_of_own(&clocks, START_US, 3, &ahead_ms));
}

// Nobody can tell which of two is wrong: what one of them calls future is not past, and what is
// written now lives by the later one.
TEST(test_clocks__two_that_disagree_lose_nothing)
{
    for (int64_t off_ms = -(int64_t)HOUR_MS; off_ms <= (int64_t)HOUR_MS;
         off_ms += 2 * (int64_t)HOUR_MS) {
        struct clocks clocks = {0};
        clocks_tell(&clocks, START_US, UTC_MS);
        hear(&clocks, START_US, 1, off_ms);
        uint64_t now_us = START_US + HOUR_US;
        uint64_t other_ms = right_ms(now_us) + (uint64_t)off_ms;
        assert_int_equal(clocks_passed_ms(&clocks, now_us, HOUR_MS),
                         off_ms < 0 ? other_ms : right_ms(now_us));
        assert_int_equal(clocks_begin_ms(&clocks, now_us),
                         off_ms > 0 ? other_ms : right_ms(now_us));
        assert_int_equal(clocks_now_ms(&clocks, now_us), right_ms(now_us));
        struct clocks_view view = clocks_compare(&clocks, now_us);
        assert_true(view.ahead_ms == -off_ms && !view.is_outvoted && view.others == 1);
    }
}

// One that began or jumped just now has no vote for what is past, but one against; nor has it
// later, as long as it says no more.
TEST(test_clocks__new_ones_vote_against_only)
{
    struct clocks clocks = {0};
    clocks_tell(&clocks, START_US, UTC_MS);
    clocks_hear(&clocks, START_US, 1, false, START_US, UTC_MS + HOUR_MS, 0);
    clocks_hear(&clocks, START_US, 2, false, START_US, UTC_MS + HOUR_MS, 0);
    assert_int_equal(clocks_passed_ms(&clocks, START_US, HOUR_MS), 0);
    hear(&clocks, START_US, 3, 2 * (int64_t)HOUR_MS);
    assert_int_equal(clocks_passed_ms(&clocks, START_US, HOUR_MS), UTC_MS + HOUR_MS);
    uint64_t now_us = START_US + 2 * HOUR_US;
    assert_int_equal(clocks_passed_ms(&clocks, now_us, HOUR_MS), right_ms(now_us));
}

TEST(test_clocks__an_answer_that_took_long_says_nothing)
{
    struct clocks clocks = {0};
    int64_t ahead_ms = 0;
    clocks_tell(&clocks, START_US, UTC_MS);
    uint64_t now_us = START_US + CLOCKS_ANSWER_US_MAX;
    clocks_hear(&clocks, now_us + 1, 1, false, START_US, UTC_MS, HOUR_MS);
    clocks_hear(&clocks, now_us, 1, false, 0, UTC_MS, HOUR_MS);
    clocks_hear(&clocks, now_us, 1, false, START_US, 0, HOUR_MS);
    clocks_hear(&clocks, now_us, 1, false, START_US, UINT64_MAX, HOUR_MS);
    assert_false(clocks_ahead_of_own(&clocks, now_us, 1, &ahead_ms));
    clocks_hear(&clocks, now_us, 1, false, START_US, UTC_MS + CLOCKS_ANSWER_US_MAX / 2000, HOUR_MS);
    assert_true(clocks_ahead_of_own(&clocks, now_us, 1, &ahead_ms));
    assert_int_equal(ahead_ms, 0);
}

TEST(test_clocks__the_latest_others_are_kept)
{
    struct clocks clocks = {0};
    int64_t ahead_ms = 0;
    clocks_tell(&clocks, START_US, UTC_MS);
    for (unsigned peer = 1; peer <= CLOCKS_OTHERS_MAX + 1; peer++)
        hear(&clocks, START_US + peer, peer, 0);
    hear(&clocks, START_US + 100, 3, 7);
    uint64_t now_us = START_US + 100;
    assert_int_equal(clocks_compare(&clocks, now_us).others, CLOCKS_OTHERS_MAX);
    assert_false(clocks_ahead_of_own(&clocks, now_us, 1, &ahead_ms));
    assert_true(clocks_ahead_of_own(&clocks, now_us, 3, &ahead_ms));
    assert_int_equal(ahead_ms, 7);
    assert_int_equal(clocks_compare(&clocks, now_us + CLOCKS_HEARD_US_MAX).others, 0);
}

static void hear_wrong_fleet(struct clocks *clocks, uint64_t now_us)
{
    for (uint64_t peer = 100; peer < 100 + 2 * CLOCKS_OTHERS_MAX; peer++)
        hear(clocks, now_us, peer, 2 * HOUR_MS);
}

TEST(test_clocks__a_member_uses_the_cluster_time_and_ignores_roaming_peers)
{
    struct clocks clocks = {0};
    uint64_t now_us = START_US + SECOND_US;
    clocks_tell(&clocks, START_US, UTC_MS + 5000);
    clocks_set_cluster_time(&clocks, START_US,
                            &(struct cluster_time){.now_ms = UTC_MS, .doubt_ms = 2000});
    hear_wrong_fleet(&clocks, now_us);
    assert_int_equal(clocks_now_ms(&clocks, now_us), right_ms(now_us));
    assert_int_equal(clocks_begin_ms(&clocks, now_us), right_ms(now_us) + 2000);
    assert_int_equal(clocks_passed_ms(&clocks, now_us, 0), right_ms(now_us));
    assert_int_equal(clocks_passed_ms(&clocks, now_us, HOUR_MS), 0);
    assert_int_equal(clocks_compare(&clocks, now_us).ahead_ms, 0);
}

TEST(test_clocks__a_member_without_the_cluster_time_reads_but_deletes_nothing)
{
    struct clocks clocks = {0};
    clocks_tell(&clocks, START_US, UTC_MS);
    clocks_set_cluster_time(&clocks, START_US, &(struct cluster_time){.is_pending = true});
    hear_wrong_fleet(&clocks, START_US);
    assert_int_equal(clocks_now_ms(&clocks, START_US), UTC_MS);
    assert_int_equal(clocks_passed_ms(&clocks, START_US, 0), 0);
}

TEST(test_clocks__two_members_correct_a_roaming_peer_of_a_wrong_fleet)
{
    struct clocks clocks = {0};
    uint64_t now_us = START_US + SECOND_US;
    clocks_tell(&clocks, START_US, UTC_MS + 2 * HOUR_MS);
    hear_wrong_fleet(&clocks, START_US);
    assert_false(clocks_need_reading(&clocks, START_US, 3, false));
    for (uint64_t member = 1; member <= 2; member++) {
        assert_true(clocks_need_reading(&clocks, START_US, member, true));
        clocks_hear(&clocks, START_US, member, true, START_US, UTC_MS, HOUR_MS);
    }
    hear_wrong_fleet(&clocks, now_us);
    assert_int_equal(clocks_now_ms(&clocks, now_us), right_ms(now_us));
}
