#include "base/option_spec.h"
#include "testing.h"

#include <stdbool.h>
#include <string.h>

TEST(test_option_spec__takes_durations)
{
    static const struct {
        const char *text;
        uint64_t ms; // 0: none
    } cases[] = {{"500ms", 500},
                 {"10s", 10000},
                 {"5m", 300000},
                 {"12h", 43200000},
                 {"7d", 604800000},
                 {"3660d", 316224000000},
                 {"007s", 7000},
                 {"3661d", 0},
                 {"5", 0},
                 {"", 0},
                 {"s", 0},
                 {"-5s", 0},
                 {"5 s", 0},
                 {"5sec", 0},
                 {"1.5h", 0},
                 {"4ms", 0},
                 {"5S", 0},
                 {"18446744073709551615d", 0},
                 {"99999999999999999999999999999s", 0}};
    static const struct option_spec spec = {.name = "t",
                                            .kind = OPTION_KIND_DURATION,
                                            .value_name = "TIME",
                                            .least = 5,
                                            .most = 316224000000};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint64_t ms = 0;
        struct errmsg detail = {""};
        bool good = option_spec_take(&spec, cases[i].text, &ms, &detail) == ERR_OK;
        if (good != (cases[i].ms > 0) || (good && ms != cases[i].ms))
            fail_msg("'%s' is read as %llu", cases[i].text, (unsigned long long)ms);
        assert_true(good || strstr(detail.text, "--t") != NULL);
    }
}

TEST(test_option_spec__keeps_the_unit_of_a_bare_number)
{
    static const struct option_spec seconds = SPEC_SECONDS("ttl", 1, 86400, "");
    static const struct option_spec milliseconds = SPEC_MILLISECONDS("lease", 200, 60000, "");
    static const struct {
        const struct option_spec *spec;
        const char *text;
        uint64_t value; // 0: rejected
    } cases[] = {{&seconds, "90", 90},        {&seconds, "1h", 3600},      {&seconds, "2000ms", 2},
                 {&seconds, "1500ms", 0},     {&seconds, "0", 0},          {&seconds, "25h", 0},
                 {&milliseconds, "500", 500}, {&milliseconds, "3s", 3000}, {&milliseconds, "3", 0}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint64_t value = 0;
        struct errmsg detail = {""};
        enum err e = option_spec_take(cases[i].spec, cases[i].text, &value, &detail);
        assert_int_equal(e, cases[i].value > 0 ? ERR_OK : ERR_INVALID);
        assert_int_equal(value, cases[i].value);
        const char *range = cases[i].spec == &seconds ? "from 1s to 1d" : "from 200ms to 1m";
        assert_true(e == ERR_OK || strstr(detail.text, range) != NULL);
    }
}

TEST(test_option_spec__tells_choices_by_number)
{
    static const struct option_spec spec = {.name = "c",
                                            .kind = OPTION_KIND_CHOICE,
                                            .value_name = "one|two|three",
                                            .least = 0,
                                            .most = 0};
    static const char *const good[] = {"one", "two", "three"};
    static const char *const bad[] = {"", "on", "ones", "one|two", "|", "four"};
    struct errmsg detail = {""};
    uint64_t number;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        assert_int_equal(option_spec_take(&spec, good[i], &number, &detail), ERR_OK);
        assert_int_equal(number, i);
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(option_spec_take(&spec, bad[i], &number, &detail), ERR_INVALID);
    assert_non_null(strstr(detail.text, "one|two|three"));
}

TEST(test_option_spec__takes_numbers_in_range)
{
    static const struct option_spec spec = {
        .name = "n", .kind = OPTION_KIND_NUMBER, .value_name = "N", .least = 5, .most = 7};
    static const char *const bad[] = {"4", "8", "", "6x", "-6"};
    struct errmsg detail = {""};
    uint64_t number;
    assert_int_equal(option_spec_take(&spec, "7", &number, &detail), ERR_OK);
    assert_int_equal(number, 7);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(option_spec_take(&spec, bad[i], &number, &detail), ERR_INVALID);
    assert_non_null(strstr(detail.text, "from 5 to 7, not '-6'"));
}
