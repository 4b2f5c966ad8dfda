#include "model/decimal.h"

enum { FRACTION = 17, DIGITS = DECIMAL_WHOLE_MAX + FRACTION, EXPONENT_MOST = 10000 };
enum { UNITS = DECIMAL_WHOLE_MAX - 1 }; // the index of the last digit before the decimal point

struct decimal {
    bool is_negative;
    unsigned first;         // the digits before this one are zeros
    uint8_t digits[DIGITS]; // the last FRACTION digits follow the decimal point
};

static bool is_digit(struct slice text, size_t at)
{
    return at < text.length && text.bytes[at] >= '0' && text.bytes[at] <= '9';
}

// Skips an optional sign. Returns true for a minus sign.
static bool take_sign(struct slice text, size_t *at)
{
    bool is_negative = *at < text.length && text.bytes[*at] == '-';
    *at += is_negative || (*at < text.length && text.bytes[*at] == '+');
    return is_negative;
}

// Parses the optional exponent that starts at `at` and must extend to the end of the text.
static bool read_exponent(struct slice text, size_t at, int *out)
{
    *out = 0;
    if (at == text.length)
        return true;
    if (text.bytes[at] != 'e' && text.bytes[at] != 'E')
        return false;
    at++;
    bool is_negative = take_sign(text, &at);
    if (!is_digit(text, at))
        return false;
    for (; is_digit(text, at); at++)
        *out = *out < EXPONENT_MOST ? *out * 10 + (text.bytes[at] - '0') : EXPONENT_MOST;
    *out = is_negative ? -*out : *out;
    return at == text.length;
}

static bool decimal_read(struct slice text, struct decimal *out)
{
    size_t first = 0;
    int exponent = 0;
    *out = (struct decimal){.is_negative = take_sign(text, &first), .first = UNITS};
    size_t point = first;
    while (is_digit(text, point))
        point++;
    size_t end = point < text.length && text.bytes[point] == '.' ? point + 1 : point;
    while (is_digit(text, end))
        end++;
    bool has_digits = point > first || end > point + 1;
    if (!has_digits || text.length > INT32_MAX || !read_exponent(text, end, &exponent))
        return false;
    // The index in out->digits at which the text's first digit belongs. It may be out of range.
    long at = DECIMAL_WHOLE_MAX - (long)(point - first) - exponent;
    if (at < UNITS)
        out->first = at > 0 ? (unsigned)at : 0;
    for (size_t i = first; i < end; i++) {
        if (i == point)
            continue;
        if (at < 0 && text.bytes[i] != '0')
            return false;
        if (at >= 0 && at < DIGITS)
            out->digits[at] = (uint8_t)(text.bytes[i] - '0');
        at++;
    }
    return true;
}

// Adds (`sign` 1) or subtracts (`sign` -1) the magnitude of `other`. Returns false on overflow.
static bool combine(struct decimal *decimal, const struct decimal *other, int sign)
{
    int carried = 0;
    unsigned first = decimal->first < other->first ? decimal->first : other->first;
    decimal->first = first > 0 ? first - 1 : 0; // a carry can add a digit
    for (unsigned i = DIGITS; i-- > decimal->first;) {
        int digit = decimal->digits[i] + sign * other->digits[i] + carried;
        carried = digit > 9 ? 1 : digit < 0 ? -1 : 0;
        decimal->digits[i] = (uint8_t)(digit - 10 * carried);
    }
    return carried == 0;
}

static void decimal_write(const struct decimal *decimal, struct buf *out)
{
    unsigned first = decimal->first;
    unsigned end = DIGITS;
    while (first < UNITS && decimal->digits[first] == 0)
        first++;
    while (end > DECIMAL_WHOLE_MAX && decimal->digits[end - 1] == 0)
        end--;
    bool is_zero = first == UNITS && end == DECIMAL_WHOLE_MAX && decimal->digits[first] == 0;
    if (decimal->is_negative && !is_zero)
        buf_append_u8(out, '-');
    for (unsigned i = first; i < end; i++) {
        if (i == DECIMAL_WHOLE_MAX)
            buf_append_u8(out, '.');
        buf_append_u8(out, (uint8_t)('0' + decimal->digits[i]));
    }
}

bool decimal_add(struct slice left, struct slice right, struct buf *out)
{
    struct decimal sum;
    struct decimal other;
    if (!decimal_read(left, &sum) || !decimal_read(right, &other))
        return false;
    bool alike = sum.is_negative == other.is_negative;
    if (!alike && memcmp(sum.digits, other.digits, DIGITS) < 0) {
        struct decimal lesser = sum;
        sum = other;
        other = lesser;
    }
    if (!combine(&sum, &other, alike ? 1 : -1))
        return false;
    decimal_write(&sum, out);
    return true;
}
