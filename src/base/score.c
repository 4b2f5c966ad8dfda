#include "base/score.h"

#include "base/check.h"
#include "base/integer.h"

#include <ctype.h>
#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define SIGN_BIT (UINT64_C(1) << 63)
#define EXACT_INTEGER_MAX 0x1p53 // a double represents every integer up to this one exactly
#define PLAIN_INTEGER_MAX 0x1p62 // Redis prints integers up to this one with all their digits

enum {
    LOCAL_TEXT_BYTES = 64,
    FRACTION_DIGITS_MAX = 9, // the fast formatting path handles at most this many decimal places
    PLAIN_ZEROS_MAX = 7,
    PLAIN_FRACTION_DIGITS_MAX = 6,
    PLAIN_EXPONENT_MAX = 3
};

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
    *out = bits & SIGN_BIT ? ~bits : bits | SIGN_BIT;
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
    uint64_t bits = score & SIGN_BIT ? score & ~SIGN_BIT : ~score;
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

// Fast path that finds the decimal digits of a number with a short fraction, such as a price or a
// timestamp. Returns false for other numbers. It checks a candidate by dividing it by a power of
// ten, which rounds in the same way as parsing the decimal text.
static bool find_digits_quickly(double value, struct digits *out)
{
    double scale = 1;
    for (int places = 1; places <= FRACTION_DIGITS_MAX; places++) {
        scale *= 10;
        if (value * scale >= EXACT_INTEGER_MAX / 4)
            return false;
        int64_t scaled = (int64_t)(value * scale + 0.5);
        if (is_same((double)scaled / scale, value)) {
            out->count = (int)integer_write(scaled, out->text);
            out->exponent = -places;
            return true;
        }
    }
    return false;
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

static int write_digits(const struct digits *digits, char *out, size_t size)
{
    static const char zeros[] = "0000000";
    const char *text = digits->text;
    int count = digits->count;
    int whole = count + digits->exponent; // the number of digits before the decimal point
    if (digits->exponent >= 0 && digits->exponent <= PLAIN_ZEROS_MAX)
        return snprintf(out, size, "%.*s%.*s", count, text, digits->exponent, zeros);
    if (digits->exponent >= 0 ||
        (-digits->exponent > PLAIN_FRACTION_DIGITS_MAX && abs(whole - 1) > PLAIN_EXPONENT_MAX))
        return snprintf(out, size, "%c%s%.*se%+d", text[0], count > 1 ? "." : "", count - 1,
                        text + 1, whole - 1);
    if (whole <= 0)
        return snprintf(out, size, "0.%.*s%.*s", -whole, zeros, count, text);
    return snprintf(out, size, "%.*s.%.*s", whole, text, count - whole, text + whole);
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
    return sign + (size_t)write_digits(&digits, out + sign, SCORE_TEXT_BYTES_MAX - sign);
}

bool score_add(uint64_t left, uint64_t right, uint64_t *out)
{
    return encode(score_to_double(left) + score_to_double(right), out);
}

bool score_multiply(uint64_t left, uint64_t right, uint64_t *out)
{
    return encode(score_to_double(left) * score_to_double(right), out);
}
