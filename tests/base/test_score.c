#include "base/random.h"
#include "base/score.h"
#include "testing.h"

#include <math.h>
#include <stdio.h>

static uint64_t score_of(const char *text)
{
    uint64_t score;
    assert_true(score_parse(slice_of_text(text), &score));
    return score;
}

static const char *text_of(uint64_t score)
{
    static char text[SCORE_TEXT_BYTES_MAX + 1];
    text[score_format(score, text)] = '\0';
    return text;
}

TEST(test_score__sorts_as_an_integer_and_prints_like_redis)
{
    static const char *const ascending[] = {"-inf",
                                            "-1.7976931348623157e+308",
                                            "-4611686018427387904",
                                            "-2.5",
                                            "-5e-324",
                                            "0",
                                            "5e-324",
                                            "1e-7",
                                            "0.000001",
                                            "1.2345e-4",
                                            "0.001234567",
                                            "0.1",
                                            "0.30000000000000004",
                                            "1",
                                            "3.141592653589793",
                                            "1234.5678901",
                                            "1798160000.123",
                                            "1.7981600001234567e+9",
                                            "7365263360503809",
                                            "9223372036854776000",
                                            "1e+19",
                                            "1e+100",
                                            "inf"};
    for (size_t i = 0; i < sizeof ascending / sizeof *ascending; i++) {
        assert_string_equal(text_of(score_of(ascending[i])), ascending[i]);
        assert_true(i == 0 || score_of(ascending[i - 1]) < score_of(ascending[i]));
    }
    assert_int_equal(score_of("-inf"), SCORE_MINUS_INFINITY);
    assert_int_equal(score_of("-0"), SCORE_ZERO);
    assert_int_equal(score_of("0x1"), SCORE_ONE);
    assert_int_equal(score_of("+Infinity"), SCORE_INFINITY);
}

TEST(test_score__every_score_reads_back)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned i = 0; i < 20000; i++) {
        // Every other score is between 1 and 2^64 and has few significant bits.
        uint64_t modest = SCORE_ONE + (rng_u64(&rng) >> 6 & UINT64_MAX << i % 52);
        uint64_t score = i % 2 == 0 ? rng_u64(&rng) : modest;
        if (score_is_valid(score))
            assert_int_equal(score_of(text_of(score)), score);
    }
}

static uint64_t significant_digits(const char *text)
{
    uint64_t digits = 0;
    for (; *text != '\0' && *text != 'e'; text++)
        digits = *text == '.' ? digits : digits * 10 + (uint64_t)(*text - '0');
    while (digits % 10 == 0)
        digits /= 10;
    return digits;
}

static uint64_t shortest_rounding(double value)
{
    char text[SCORE_TEXT_BYTES_MAX];
    int precision = 0;
    do
        (void)snprintf(text, sizeof text, "%.*e", precision++, value);
    while (score_of(text) != score_of_double(value));
    return significant_digits(text);
}

TEST(test_score__prints_the_fewest_digits)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (int i = 0; i < 20000; i++) {
        double fraction = ldexp((double)(rng_u64(&rng) >> (11 + i % 50) | 3), -(i % 127));
        double price = (double)(1 + rng_below(&rng, 1000000)) / pow(10, i % 23);
        double value = i % 3 == 0 ? price : fraction;
        assert_int_equal(significant_digits(text_of(score_of_double(value))),
                         shortest_rounding(value));
    }
    for (int exponent = -80; exponent < 0; exponent++) {
        uint64_t power = score_of_double(ldexp(1, exponent));
        for (uint64_t score = power - 1; score <= power + 1; score++)
            assert_int_equal(score_of(text_of(score)), score);
    }
}

TEST(test_score__bounds_are_more_lenient_than_scores)
{
    static const char *const only_bounds[] = {"", " 1", "1e999", "1e-999"};
    static const char *const neither[] = {"nan", "1 ", "1x", "(1", "--1"};
    uint64_t score;
    for (size_t i = 0; i < sizeof only_bounds / sizeof *only_bounds; i++) {
        assert_false(score_parse(slice_of_text(only_bounds[i]), &score));
        assert_true(score_parse_bound(slice_of_text(only_bounds[i]), &score));
    }
    for (size_t i = 0; i < sizeof neither / sizeof *neither; i++) {
        assert_false(score_parse(slice_of_text(neither[i]), &score));
        assert_false(score_parse_bound(slice_of_text(neither[i]), &score));
    }
}

TEST(test_score__arithmetic_reports_nan)
{
    uint64_t result;
    assert_true(score_add(score_of("0.1"), score_of("0.2"), &result));
    assert_string_equal(text_of(result), "0.30000000000000004");
    assert_true(score_multiply(score_of("-1"), SCORE_ZERO, &result));
    assert_int_equal(result, SCORE_ZERO);
    assert_false(score_add(SCORE_INFINITY, SCORE_MINUS_INFINITY, &result));
    assert_false(score_multiply(SCORE_INFINITY, SCORE_ZERO, &result));
    assert_int_equal(result, SCORE_ZERO);
}
