#include "sim/gossip/guest_run.h"

#include "testing.h"

TEST(test_guest_run__a_run_with_a_faulty_guest_converges)
{
    struct guest_run_result result;
    guest_run(1, false, &result);
    assert_string_equal(result.violation, "");
    assert_true(result.writes > 30 && result.forgeries > 30);
}
