#include "base/utf8.h"

#include <unistr.h>

enum { SEQUENCE_BYTES_MAX = 4 };

size_t utf8_read(struct slice text, uint32_t *point)
{
    ucs4_t read;
    if (text.length > 0 && text.bytes[0] < 0x80) {
        *point = text.bytes[0];
        return 1;
    }
    int length = text.length > 0 ? u8_mbtoucr(&read, text.bytes, text.length) : 0;
    if (length <= 0)
        return 0;
    *point = read;
    return (size_t)length;
}

static struct slice rest_of(struct slice text, size_t start)
{
    return slice_of(text.bytes + start, text.length - start);
}

void utf8_append(struct buf *out, uint32_t point)
{
    uint8_t bytes[SEQUENCE_BYTES_MAX];
    buf_append(out, bytes, (size_t)u8_uctomb(bytes, point, sizeof bytes));
}

bool utf8_is_valid(struct slice text)
{
    // The library checks one byte at a time, so a prefix in ASCII is skipped in words.
    size_t ascii = 0;
    for (uint64_t word; text.length - ascii >= sizeof word; ascii += sizeof word) {
        memcpy(&word, text.bytes + ascii, sizeof word);
        if ((word & UINT64_C(0x8080808080808080)) != 0)
            break;
    }
    return ascii == text.length || u8_check(text.bytes + ascii, text.length - ascii) == NULL;
}

size_t utf8_prefix(struct slice text, size_t bytes_max)
{
    if (text.length <= bytes_max)
        return text.length;
    for (size_t back = 1; back < SEQUENCE_BYTES_MAX && back <= bytes_max; back++) {
        uint32_t point;
        if (utf8_read(rest_of(text, bytes_max - back), &point) > back)
            return bytes_max - back;
    }
    return bytes_max;
}

void utf8_mend(char *text)
{
    struct slice left = slice_of_text(text);
    while (left.length > 0) {
        uint32_t point;
        size_t length = utf8_read(left, &point);
        if (length == 0) {
            *text = '?';
            length = 1;
        }
        text += length;
        left = rest_of(left, length);
    }
}
