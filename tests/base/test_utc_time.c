#include "base/random.h"
#include "base/utc_time.h"
#include "testing.h"

#include <stdio.h>
#include <time.h>

// The C library's calendar is the naive twin.
static void expect_as_library(uint64_t time_ms)
{
    char expected[64];
    struct buf text;
    struct tm parts;
    uint64_t back = 0;
    time_t seconds = (time_t)(time_ms / 1000);
    assert_non_null(gmtime_r(&seconds, &parts));
    size_t length = strftime(expected, sizeof expected, "%Y-%m-%dT%H:%M:%S", &parts);
    snprintf(expected + length, sizeof expected - length, ".%03uZ", (unsigned)(time_ms % 1000));
    buf_init(&text, 64);
    utc_time_append(&text, time_ms);
    if (!slice_equal(buf_slice(&text), slice_of_text(expected)))
        fail_msg("%.*s instead of %s", (int)text.length, (const char *)text.bytes, expected);
    assert_int_equal(utc_time_parse(buf_slice(&text), &back), ERR_OK);
    assert_true(back == time_ms);
    buf_release(&text);
}

TEST(test_utc_time__is_the_calendar_of_the_library)
{
    struct rng rng;
    rng_init(&rng, 5);
    expect_as_library(0);
    expect_as_library(UTC_TIME_MS_MAX);
    // Each day until 2102 (a century that is no leap year), its first and last millisecond.
    for (uint64_t day = 0; day < 48300; day++) {
        expect_as_library(day * 86400000);
        expect_as_library(day * 86400000 + 86399999);
    }
    for (int i = 0; i < 20000; i++)
        expect_as_library(rng_below(&rng, UTC_TIME_MS_MAX + 1));
}

TEST(test_utc_time__takes_shorter_fractions)
{
    static const struct {
        const char *text;
        uint64_t time_ms;
    } cases[] = {{"1970-01-01T00:00:00Z", 0},
                 {"1970-01-01T00:00:01.2Z", 1200},
                 {"1970-01-01T00:00:01.02Z", 1020},
                 {"1970-01-01T00:01:00.002Z", 60002},
                 {"2000-02-29T00:00:00Z", 951782400000},
                 {"2024-02-29T23:59:59.999Z", 1709251199999}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t time_ms = 1;
        assert_int_equal(utc_time_parse(slice_of_text(cases[i].text), &time_ms), ERR_OK);
        assert_true(time_ms == cases[i].time_ms);
    }
}

TEST(test_utc_time__refuses_other_texts)
{
    static const char *const bad[] = {"",
                                      "2024",
                                      "2024-01-01",
                                      "2024-01-01T00:00:00",
                                      "2024-01-01T00:00:00z",
                                      "2024-01-01t00:00:00Z",
                                      "2024-01-01 00:00:00Z",
                                      "2024-01-01T00:00Z",
                                      "2024-01-01T00:00:00.Z",
                                      "2024-01-01T00:00:00,1Z",
                                      "2024-01-01T00:00:00.1234Z",
                                      "2024-01-01T00:00:00+00:00",
                                      "2024-01-01T00:00:00ZZ",
                                      " 2024-01-01T00:00:00Z",
                                      "1969-12-31T23:59:59Z",
                                      "0000-01-01T00:00:00Z",
                                      "10000-01-01T00:00:00Z",
                                      "2024-00-01T00:00:00Z",
                                      "2024-13-01T00:00:00Z",
                                      "2024-01-00T00:00:00Z",
                                      "2024-01-32T00:00:00Z",
                                      "2024-04-31T00:00:00Z",
                                      "2023-02-29T00:00:00Z",
                                      "2100-02-29T00:00:00Z",
                                      "2024-01-01T24:00:00Z",
                                      "2024-01-01T00:60:00Z",
                                      "2024-01-01T00:00:60Z",
                                      "2024-1-01T00:00:00Z",
                                      "+024-01-01T00:00:00Z",
                                      "2024-01-01T00:00:0xZ"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        uint64_t time_ms;
        if (utc_time_parse(slice_of_text(bad[i]), &time_ms) != ERR_INVALID)
            fail_msg("%s: taken", bad[i]);
    }
}

TEST(test_utc_time__parses_any_rfc3339_time)
{
    static const char *const good[] = {
        "2017-01-01T00:00:00.25Z",        "2017-01-01t00:00:00.250999999z",
        "2016-12-31T23:59:60.250Z",       "2017-01-01T05:30:00.250+05:30",
        "2016-12-31 16:00:00.250-08",     "2017-01-01 01:00:00.25 +0100",
        "2017-01-01 00:00:00.250000 UTC",
    };
    static const char *const bad[] = {
        "",
        "2017-01-01",
        "2017-01-01T00:00:00",
        "2017-02-29T00:00:00Z",
        "2017-00-10T00:00:00Z",
        "2017-01-00T00:00:00Z",
        "2017-01-01T24:00:00Z",
        "2017-01-01T00:00:00.Z",
        "2017-01-01T00:00:00+01:",
        "2017-01-01T00:00:00Z ",
        "2017-01-01T00:00:00+24:00",
        "2017-01-01T00:00:00+01:60",
        "2017-01-01T00:00:00+1",
        "0017-01-01T00:00:00Z",
        "1970-01-01T00:00:00+01:00",
        "9999-12-31T23:59:59-01:00",
    };
    uint64_t time_ms = 0;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        assert_int_equal(utc_time_parse_rfc3339(slice_of_text(good[i]), &time_ms), ERR_OK);
        assert_int_equal(time_ms, UINT64_C(1483228800250));
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        if (utc_time_parse_rfc3339(slice_of_text(bad[i]), &time_ms) != ERR_INVALID)
            fail_msg("accepted \"%s\"", bad[i]);
}
