#include "host/request_stats.h"
#include "testing.h"

TEST(test_request_stats__counts_by_kind_outcome_and_time)
{
    struct request_stats stats = {0};
    request_stats_count(&stats, REQUEST_READ, ERR_OK, 0);
    request_stats_count(&stats, REQUEST_READ, ERR_OK, 100); // a bound holds what is as long
    request_stats_count(&stats, REQUEST_READ, ERR_NOT_FOUND, 101);
    request_stats_count(&stats, REQUEST_PUT, ERR_BUSY, UINT64_C(6000000));
    assert_true(stats.outcomes[REQUEST_READ][ERR_OK] == 2);
    assert_true(stats.outcomes[REQUEST_READ][ERR_NOT_FOUND] == 1);
    assert_true(stats.within[REQUEST_READ][0] == 2);
    assert_true(stats.within[REQUEST_READ][1] == 1);
    assert_true(stats.within[REQUEST_PUT][REQUEST_STATS_BOUNDS] == 1);
    assert_true(stats.total_us[REQUEST_READ] == 201);
}

TEST(test_request_stats__count_payloads_of_the_executor_as_runs)
{
    struct request_stats stats = {0};
    request_stats_count(&stats, REQUEST_CONDITIONAL, ERR_OK, 1);
    assert_true(stats.outcomes[REQUEST_RUN][ERR_OK] == 1);
}
