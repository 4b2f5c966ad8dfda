#include "base/integer.h"

bool integer_read(struct slice text, int64_t *out)
{
    enum { SAFE_DIGITS = 18 }; // cannot overflow
    bool negative = text.length > 0 && text.bytes[0] == '-';
    uint64_t most = negative ? (uint64_t)INT64_MAX + 1 : INT64_MAX;
    uint64_t value = 0;
    size_t at = negative ? 1 : 0;
    if (text.length == at || text.length > INTEGER_TEXT_BYTES_MAX ||
        (text.bytes[at] == '0' && text.length > 1))
        return false;
    for (; at < text.length; at++) {
        uint64_t digit = (uint64_t)text.bytes[at] - '0';
        if (digit > 9 || (at >= SAFE_DIGITS && value > (most - digit) / 10))
            return false;
        value = value * 10 + digit;
    }
    *out = negative ? (int64_t)(0 - value) : (int64_t)value;
    return true;
}

// If GCC inlines this function and unrolls its last loop, it warns about a 21st digit.
__attribute__((noinline)) size_t integer_write(int64_t value, char out[INTEGER_TEXT_BYTES_MAX])
{
    uint64_t magnitude = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    size_t sign_bytes = value < 0 ? 1 : 0;
    size_t length = sign_bytes + 1;
    // The bound cannot overflow, because the magnitude is below 10^19.
    for (uint64_t bound = 10; magnitude >= bound && length < INTEGER_TEXT_BYTES_MAX; bound *= 10)
        length++;
    out[0] = '-';
    char *digit = out + length;
    do
        *--digit = (char)('0' + magnitude % 10);
    while ((magnitude /= 10) != 0);
    return length;
}

bool integer_read_unsigned(struct slice text, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < text.length; i++) {
        unsigned digit = text.bytes[i] - (unsigned)'0';
        if (digit > 9 || *out > (UINT64_MAX - digit) / 10)
            return false;
        *out = *out * 10 + digit;
    }
    return text.length > 0;
}
