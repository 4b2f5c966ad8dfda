#include "base/score.h"

#include "base/check.h"
#include "base/integer.h"

#include <ctype.h>
#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define SCORE_SIGN_BIT (UINT64_C(1) << 63)
#define PLAIN_INTEGER_MAX 0x1p62 // Redis prints integers up to this one with all their digits
#define LOG_2 0.3010299956639812 // the logarithms are decimal
#define LOG_4_THIRDS 0.12493873660829993

enum {
    LOCAL_TEXT_BYTES = 64,
    FRACTION_BITS_MAX = 101, // needs 31 decimal places, and 5^31 times a significand fits 128 bits
    PLAIN_ZEROS_MAX = 7,
    PLAIN_FRACTION_DIGITS_MAX = 6,
    PLAIN_EXPONENT_MAX = 3
};

__extension__ typedef unsigned __int128 fixed_point;

// A positive number: digits * 10^exponent.
struct digits {
    char text[INTEGER_TEXT_BYTES_MAX];
    int count;
    int exponent;
};

static bool encode(double value, uint64_t *out)
{
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    if (isnan(value) || fpclassify(value) == FP_ZERO)
        bits = 0;
    *out = bits & SCORE_SIGN_BIT ? ~bits : bits | SCORE_SIGN_BIT;
    return !isnan(value);
}

uint64_t score_of_double(double value)
{
    uint64_t score;
    (void)encode(value, &score);
    return score;
}

double score_to_double(uint64_t score)
{
    uint64_t bits = score & SCORE_SIGN_BIT ? score & ~SCORE_SIGN_BIT : ~score;
    double value;
    memcpy(&value, &bits, sizeof value);
    return value;
}

static bool is_same(double left, double right)
{
    return !(left < right || left > right);
}

static bool parse(struct slice text, bool is_strict, uint64_t *out)
{
    int64_t integer;
    if (integer_read(text, &integer))
        return encode((double)integer, out);
    char local[LOCAL_TEXT_BYTES];
    char *copy = text.length < sizeof local ? local : memory_new(text.length + 1);
    char *end;
    if (text.length > 0)
        memcpy(copy, text.bytes, text.length);
    copy[text.length] = '\0';
    errno = 0;
    double value = strtod(copy, &end);
    bool is_out_of_range = errno == ERANGE && (isinf(value) || fpclassify(value) == FP_ZERO);
    bool is_valid = !is_strict ? *end == '\0'
                               : text.length > 0 && !isspace((unsigned char)copy[0]) &&
                                     end == copy + text.length && !is_out_of_range;
    if (copy != local)
        free(copy);
    return encode(value, out) && is_valid;
}

bool score_parse(struct slice text, uint64_t *out)
{
    return parse(text, true, out);
}

bool score_parse_bound(struct slice text, uint64_t *out)
{
    return parse(text, false, out);
}

static fixed_point power_of_five(int exponent)
{
    static const uint64_t powers[] = {1, 5, 25, 125, 625, 3125, 15625, 78125};
    static const uint64_t eighth_powers[] = {1, 390625, 152587890625, 59604644775390625};
    return (fixed_point)eighth_powers[exponent / 8] * powers[exponent % 8];
}

// Finds the fewest digits that read back as `value`, with Giulietti's Schubfach method in exact
// fixed-point arithmetic. Returns false unless the value is between 2^-49 and 2^52. Debian's
// libraries for this task are all written in C++.
static bool find_digits_quickly(double value, struct digits *out)
{
    int exponent;
    uint64_t significand = (uint64_t)(frexp(value, &exponent) * 0x1p53);
    int bits = DBL_MANT_DIG - exponent;                            // after the binary point
    bool is_power_of_two = (significand & (significand - 1)) == 0; // its lower neighbor is closer
    if (bits <= 0 || bits > FRACTION_BITS_MAX)
        return false;
    // With this many decimal places, one to ten numbers read back as the value.
    int places = (int)(bits * LOG_2 + (is_power_of_two ? LOG_4_THIRDS : 0)) + 1;
    int shift = bits + 2 - places;
    fixed_point quarter_bit = power_of_five(places);
    fixed_point exact = 4 * significand * quarter_bit;
    uint64_t lowest = (uint64_t)((exact - (is_power_of_two ? 1 : 2) * quarter_bit) >> shift) + 1;
    uint64_t highest = (uint64_t)((exact + 2 * quarter_bit) >> shift);
    uint64_t digits = highest / 10 * 10;
    if (digits < lowest) {
        fixed_point half = (fixed_point)1 << (shift - 1);
        digits = (uint64_t)((exact + half - 1 + (exact >> shift & 1)) >> shift); // ties go to even
        digits += digits < lowest;
    }
    for (out->exponent = -places; digits % 10000 == 0; out->exponent += 4)
        digits /= 10000;
    for (; digits % 10 == 0; out->exponent++)
        digits /= 10;
    out->count = (int)integer_write((int64_t)digits, out->text);
    return true;
}

static void find_digits(double value, struct digits *out)
{
    char text[SCORE_TEXT_BYTES_MAX];
    int count = value < DBL_MIN ? 0 : DBL_DIG - 1;
    do
        (void)snprintf(text, sizeof text, "%#.*e", count++, value);
    while (count < DBL_DECIMAL_DIG && !is_same(strtod(text, NULL), value));
    out->text[0] = text[0];
    memcpy(out->text + 1, text + 2, (size_t)count - 1);
    int exponent = (int)strtol(text + count + 2, NULL, 10);
    while (count > 1 && out->text[count - 1] == '0')
        count--;
    out->count = count;
    out->exponent = exponent - count + 1;
}

static char *append(char *out, const char *text, int count)
{
    return mempcpy(out, text, (size_t)count);
}

// Inserts a decimal point after `whole` digits, if more follow. Like the next function, it returns
// the end of the text.
static char *write_with_point(const struct digits *digits, int whole, char *out)
{
    out = append(out, digits->text, whole);
    out = append(out, ".", digits->count > whole);
    return append(out, digits->text + whole, digits->count - whole);
}

static char *write_digits(const struct digits *digits, char *out)
{
    int whole = digits->count + digits->exponent; // the number of digits before the decimal point
    if (digits->exponent >= 0 && digits->exponent <= PLAIN_ZEROS_MAX)
        return append(append(out, digits->text, digits->count), "0000000", digits->exponent);
    if (digits->exponent >= 0 ||
        (-digits->exponent > PLAIN_FRACTION_DIGITS_MAX && abs(whole - 1) > PLAIN_EXPONENT_MAX)) {
        char exponent[INTEGER_TEXT_BYTES_MAX];
        out = append(write_with_point(digits, 1, out), whole > 0 ? "e+" : "e-", 2);
        return append(out, exponent, (int)integer_write(abs(whole - 1), exponent));
    }
    if (whole <= 0)
        return append(append(out, "0.00000", 2 - whole), digits->text, digits->count);
    return write_with_point(digits, whole, out);
}

size_t score_format(uint64_t score, char out[SCORE_TEXT_BYTES_MAX])
{
    double value = score_to_double(score);
    struct digits digits;
    size_t sign = value < 0;
    if (!isfinite(value))
        return (size_t)snprintf(out, SCORE_TEXT_BYTES_MAX, "%s", sign ? "-inf" : "inf");
    if (fabs(value) <= PLAIN_INTEGER_MAX && is_same((double)(int64_t)value, value))
        return integer_write((int64_t)value, out);
    if (!find_digits_quickly(fabs(value), &digits))
        find_digits(fabs(value), &digits);
    out[0] = '-';
    return (size_t)(write_digits(&digits, out + sign) - out);
}

bool score_add(uint64_t left, uint64_t right, uint64_t *out)
{
    return encode(score_to_double(left) + score_to_double(right), out);
}

bool score_multiply(uint64_t left, uint64_t right, uint64_t *out)
{
    return encode(score_to_double(left) * score_to_double(right), out);
}
