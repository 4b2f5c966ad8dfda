// What a node did in the last hour: samples, gaps, and how they are told.
#include "front/status/history.h"
#include "http_testbed.h"
#include "testing.h"

#include <jansson.h>
#include <math.h>

#define STEP_US (HISTORY_STEP_S * UINT64_C(1000000))

struct bench {
    struct history history;
    struct request_stats stats;
    struct history_state state;
    uint64_t now_us;
};

static struct bench begin(void)
{
    struct bench bench = {.state = {.serves = true, .room_bytes = 1e9, .rumors = 3},
                          .now_us = 7 * STEP_US};
    history_begin(&bench.history, &bench.stats, bench.now_us);
    return bench;
}

static void pass(struct bench *bench, unsigned steps)
{
    bench->now_us += steps * STEP_US;
    assert_true(bench->now_us >= history_due_us(&bench->history));
    bench->state.stats = &bench->stats;
    history_look(&bench->history, &bench->state, bench->now_us);
}

static void answer(struct bench *bench, enum request_kind kind, enum err outcome, unsigned times)
{
    for (unsigned i = 0; i < times; i++)
        request_stats_count(&bench->stats, kind, outcome, 2000);
}

static void expect(const struct bench *bench, enum history_series series, unsigned ago,
                   double expected)
{
    double found = history_sample(&bench->history, series, ago);
    if (isnan(expected) ? !isnan(found) : !(fabs(found - expected) < 1e-9))
        fail_msg("series %u, %u ago: %g, not %g", series, ago, found, expected);
}

TEST(test_history__counts_by_the_second)
{
    struct bench bench = begin();
    answer(&bench, REQUEST_READ, ERR_OK, 30);
    answer(&bench, REQUEST_READ, ERR_NOT_FOUND, 15);
    answer(&bench, REQUEST_PUT, ERR_OK, 15);
    answer(&bench, REQUEST_PUT, ERR_TIMEOUT, 30);
    pass(&bench, 1);
    answer(&bench, REQUEST_DELETE, ERR_OK, 60);
    pass(&bench, 1);
    expect(&bench, HISTORY_READS, 1, 3);
    expect(&bench, HISTORY_WRITES, 1, 1);
    expect(&bench, HISTORY_FAILURES, 1, 2);
    expect(&bench, HISTORY_ROOM, 1, 1e9);
    expect(&bench, HISTORY_RUMORS, 1, 3);
    expect(&bench, HISTORY_READS, 0, 0);
    expect(&bench, HISTORY_WRITES, 0, 4);
    expect(&bench, HISTORY_READS, 2, NAN);
    expect(&bench, HISTORY_READS, HISTORY_STEPS - 1, NAN);
}

// Within the bounds between which the 99th of 100 lies, and none where nobody asked.
TEST(test_history__says_how_long_the_slowest_took)
{
    struct bench bench = begin();
    answer(&bench, REQUEST_READ, ERR_OK, 100);
    for (unsigned i = 0; i < 2; i++)
        request_stats_count(&bench.stats, REQUEST_PUT, ERR_OK, 60000000);
    pass(&bench, 1);
    expect(&bench, HISTORY_READ_TIME, 0, 0.001 + 0.99 * 0.0015);
    expect(&bench, HISTORY_WRITE_TIME, 0, request_stats_bounds_s[REQUEST_STATS_BOUNDS - 1]);
    pass(&bench, 1);
    expect(&bench, HISTORY_READ_TIME, 0, NAN);
}

// What was counted over a pause belongs to no step of the hour.
TEST(test_history__has_gaps)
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
        expect(&bench, HISTORY_READS, ago, expected[ago]);
    pass(&bench, 1000 * HISTORY_STEPS);
    for (unsigned ago = 0; ago < HISTORY_STEPS; ago++)
        expect(&bench, HISTORY_ROOM, ago, NAN);
}

TEST(test_history__has_gaps_where_the_node_did_not_serve)
{
    struct bench bench = begin();
    bench.state.serves = false;
    answer(&bench, REQUEST_READ, ERR_UNAVAILABLE, 15);
    pass(&bench, 1);
    expect(&bench, HISTORY_READS, 0, NAN);
    expect(&bench, HISTORY_WRITES, 0, NAN);
    expect(&bench, HISTORY_FAILURES, 0, 1);
    // Of what is optimistic it may answer all the same.
    answer(&bench, REQUEST_READ, ERR_OK, 15);
    pass(&bench, 1);
    expect(&bench, HISTORY_READS, 0, 1);
    expect(&bench, HISTORY_WRITES, 0, NAN);
}

TEST(test_history__forgets_after_an_hour)
{
    struct bench bench = begin();
    for (unsigned i = 0; i < HISTORY_STEPS + 5; i++) {
        bench.state.rumors = i;
        pass(&bench, 1);
    }
    double newest = bench.state.rumors;
    expect(&bench, HISTORY_RUMORS, 0, newest);
    expect(&bench, HISTORY_RUMORS, HISTORY_STEPS - 1, 5);
}

TEST_WITH(test_history__is_told_over_http, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_in_range(http_server_timeout_ms(t->server), 1, HISTORY_STEP_S * 1000);
    t->host.now_us += STEP_US;
    t->host.wall_ms += HISTORY_STEP_S * 1000;
    http_server_run(t->server);
    testbed_connect(t);
    assert_int_equal(testbed_ask(t, "GET /v1/history", "", NULL), 200);
    json_t *told = json_loads(t->body, 0, NULL);
    json_t *series = json_object_get(told, "series");
    assert_int_equal(json_object_size(series), HISTORY_SERIES_COUNT);
    assert_int_equal(json_integer_value(json_object_get(told, "step_seconds")), HISTORY_STEP_S);
    json_t *room = json_object_get(series, "room_bytes");
    json_t *failures = json_object_get(series, "failures_per_second");
    assert_int_equal(json_array_size(failures), HISTORY_STEPS);
    assert_true(json_is_null(json_array_get(failures, 0)));
    assert_true(json_number_value(json_array_get(failures, HISTORY_STEPS - 1)) == 0);
    assert_true(json_is_null(json_array_get(room, HISTORY_STEPS - 1)));
    json_decref(told);
}
