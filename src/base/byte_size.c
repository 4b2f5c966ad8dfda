#include "base/byte_size.h"

#include "base/text.h"

#include <inttypes.h>
#include <stdio.h>

static bool is_word(struct slice text, const char *word)
{
    return text.length == strlen(word) && text_begins(text, word);
}

// Returns 0 for an unknown unit.
static uint64_t bytes_of_unit(struct slice unit)
{
    if (unit.length == 0 || is_word(unit, "b"))
        return 1;
    struct slice suffix = slice_of(unit.bytes + 1, unit.length - 1);
    if (suffix.length > 0 && !is_word(suffix, "b") && !is_word(suffix, "ib"))
        return 0;
    uint64_t bytes = 1;
    for (const char *prefix = "kmgt"; *prefix != '\0'; prefix++) {
        bytes *= suffix.length == 0 ? 1000 : 1024;
        if (text_lower(unit.bytes[0]) == (uint8_t)*prefix)
            return bytes;
    }
    return 0;
}

bool byte_size_parse(struct slice text, uint64_t *out)
{
    uint64_t count = 0;
    size_t digits = 0;
    for (; digits < text.length && text_is_digit(text.bytes[digits]); digits++)
        if (__builtin_mul_overflow(count, 10, &count) ||
            __builtin_add_overflow(count, text.bytes[digits] - '0', &count))
            return false;
    if (digits == 0)
        return false;
    uint64_t unit = bytes_of_unit(slice_of(text.bytes + digits, text.length - digits));
    return unit != 0 && !__builtin_mul_overflow(count, unit, out);
}

void byte_size_format(uint64_t bytes, char text[BYTE_SIZE_TEXT_BYTES])
{
    static const char *const names[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    size_t index = 0;
    uint64_t unit = 1;
    for (; index + 1 < sizeof names / sizeof *names && bytes / unit >= 1024; index++)
        unit *= 1024;
    unsigned tenths = (unsigned)(bytes % unit * 10 / unit % 10);
    if (tenths == 0)
        snprintf(text, BYTE_SIZE_TEXT_BYTES, "%" PRIu64 " %s", bytes / unit, names[index]);
    else
        snprintf(text, BYTE_SIZE_TEXT_BYTES, "%" PRIu64 ".%u %s", bytes / unit, tenths,
                 names[index]);
}
