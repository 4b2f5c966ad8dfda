// Tests the time series of a node's metrics: samples, gaps and the HTTP response.
#include "front/status/time_series.h"
#include "http_testbed.h"
#include "testing.h"

#include <jansson.h>
#include <math.h>

#define STEP_US (TIME_SERIES_STEP_S * UINT64_C(1000000))

struct bench {
    struct time_series time_series;
    struct request_stats stats;
    struct time_series_state state;
    uint64_t now_us;
};

static struct bench begin(void)
{
    struct bench bench = {.state = {.serves = true, .room_bytes = 1e9, .rumors = 3},
                          .now_us = 7 * STEP_US};
    time_series_begin(&bench.time_series, &bench.stats, bench.now_us);
    return bench;
}

static void pass(struct bench *bench, unsigned steps)
{
    bench->now_us += steps * STEP_US;
    assert_true(bench->now_us >= time_series_due_us(&bench->time_series));
    bench->state.stats = &bench->stats;
    time_series_record(&bench->time_series, &bench->state, bench->now_us);
}

static void answer(struct bench *bench, enum request_kind kind, enum err outcome, unsigned times)
{
    for (unsigned i = 0; i < times; i++)
        request_stats_count_operation(&bench->stats, request_class(&(struct request){.kind = kind}),
                                      outcome, 2000);
}

static void expect(const struct bench *bench, enum time_series_metric metric, unsigned ago,
                   double expected)
{
    double found = time_series_sample(&bench->time_series, metric, ago);
    if (isnan(expected) ? !isnan(found) : !(fabs(found - expected) < 1e-9))
        fail_msg("series %u, %u ago: %g, not %g", metric, ago, found, expected);
}

TEST(test_time_series__reports_rates_per_second)
{
    struct bench bench = begin();
    answer(&bench, REQUEST_READ, ERR_OK, 30);
    answer(&bench, REQUEST_READ, ERR_NOT_FOUND, 15);
    answer(&bench, REQUEST_PUT, ERR_OK, 15);
    answer(&bench, REQUEST_PUT, ERR_TIMEOUT, 30);
    pass(&bench, 1);
    answer(&bench, REQUEST_DELETE, ERR_OK, 60);
    pass(&bench, 1);
    expect(&bench, METRIC_READS, 1, 3);
    expect(&bench, METRIC_WRITES, 1, 1);
    expect(&bench, METRIC_FAILURES, 1, 2);
    expect(&bench, METRIC_ROOM, 1, 1e9);
    expect(&bench, METRIC_RUMORS, 1, 3);
    expect(&bench, METRIC_READS, 0, 0);
    expect(&bench, METRIC_WRITES, 0, 4);
    expect(&bench, METRIC_READS, 2, NAN);
    expect(&bench, METRIC_READS, TIME_SERIES_STEPS - 1, NAN);
}

// The latency lies in the bucket of the 99th percentile, and is missing without requests.
TEST(test_time_series__reports_the_99th_percentile)
{
    struct bench bench = begin();
    answer(&bench, REQUEST_READ, ERR_OK, 100);
    for (unsigned i = 0; i < 2; i++)
        request_stats_count_operation(&bench.stats, CLASS_WRITE, ERR_OK, 60000000);
    pass(&bench, 1);
    expect(&bench, METRIC_READ_TIME, 0, 0.001 + 0.99 * 0.0015);
    expect(&bench, METRIC_WRITE_TIME, 0, request_stats_bounds_s[REQUEST_STATS_BOUNDS - 1]);
    pass(&bench, 1);
    expect(&bench, METRIC_READ_TIME, 0, NAN);
}

// Requests that were counted across a pause are not attributed to any step.
TEST(test_time_series__has_gaps)
{
    struct bench bench = begin();
    answer(&bench, REQUEST_READ, ERR_OK, 15);
    pass(&bench, 1);
    answer(&bench, REQUEST_READ, ERR_OK, 15);
    pass(&bench, 3);
    answer(&bench, REQUEST_READ, ERR_OK, 30);
    pass(&bench, 1);
    static const double expected[] = {2, NAN, NAN, NAN, 1, NAN};
    for (unsigned ago = 0; ago < sizeof expected / sizeof *expected; ago++)
        expect(&bench, METRIC_READS, ago, expected[ago]);
    pass(&bench, 1000 * TIME_SERIES_STEPS);
    for (unsigned ago = 0; ago < TIME_SERIES_STEPS; ago++)
        expect(&bench, METRIC_ROOM, ago, NAN);
}

TEST(test_time_series__has_gaps_where_the_node_did_not_serve)
{
    struct bench bench = begin();
    bench.state.serves = false;
    answer(&bench, REQUEST_READ, ERR_UNAVAILABLE, 15);
    pass(&bench, 1);
    expect(&bench, METRIC_READS, 0, NAN);
    expect(&bench, METRIC_WRITES, 0, NAN);
    expect(&bench, METRIC_FAILURES, 0, 1);
    // A node that is not serving can still complete requests to optimistic keyspaces.
    answer(&bench, REQUEST_READ, ERR_OK, 15);
    pass(&bench, 1);
    expect(&bench, METRIC_READS, 0, 1);
    expect(&bench, METRIC_WRITES, 0, NAN);
}

TEST(test_time_series__forgets_after_an_hour)
{
    struct bench bench = begin();
    for (unsigned i = 0; i < TIME_SERIES_STEPS + 5; i++) {
        bench.state.rumors = i;
        pass(&bench, 1);
    }
    double newest = bench.state.rumors;
    expect(&bench, METRIC_RUMORS, 0, newest);
    expect(&bench, METRIC_RUMORS, TIME_SERIES_STEPS - 1, 5);
}

TEST_WITH(test_time_series__is_served_over_http, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_in_range(http_server_timeout_ms(t->server), 1, TIME_SERIES_STEP_S * 1000);
    t->host.now_us += STEP_US;
    t->host.wall_ms += TIME_SERIES_STEP_S * 1000;
    http_server_run(t->server);
    testbed_connect(t);
    assert_int_equal(testbed_ask(t, "GET /v1/history", "", NULL), 200);
    json_t *told = json_loads(t->body, 0, NULL);
    json_t *series = json_object_get(told, "series");
    assert_int_equal(json_object_size(series), METRIC_COUNT);
    assert_int_equal(json_integer_value(json_object_get(told, "step_seconds")), TIME_SERIES_STEP_S);
    json_t *room = json_object_get(series, "room_bytes");
    json_t *failures = json_object_get(series, "failures_per_second");
    assert_int_equal(json_array_size(failures), TIME_SERIES_STEPS);
    assert_true(json_is_null(json_array_get(failures, 0)));
    assert_true(json_number_value(json_array_get(failures, TIME_SERIES_STEPS - 1)) == 0);
    assert_true(json_is_null(json_array_get(room, TIME_SERIES_STEPS - 1)));
    json_decref(told);
}
