#include "sim/gossip/guest_run.h"

#include "testing.h"

TEST(test_guest_run__a_run_with_a_faulty_guest_converges)
{
    struct guest_run_result result;
    guest_run(1, false, &result);
    assert_string_equal(result.violation, "");
    assert_true(result.writes > 30 && result.forgeries > 30);
}

TEST(test_guest_run__guests_recover_a_member_that_was_rolled_back)
{
    struct guest_run_result result;
    guest_run(2, false, &result);
    assert_string_equal(result.violation, "");
}
