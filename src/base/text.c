#include "base/text.h"

#include "base/utf8.h"

#include <sodium.h>

int text_hex_value(uint8_t digit)
{
    if (text_is_digit(digit))
        return digit - '0';
    digit = text_lower(digit);
    return digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : -1;
}

int text_escape_value(struct slice text, size_t at)
{
    if (at >= text.length || text.length - at < 3 || text.bytes[at] != '%')
        return -1;
    int high = text_hex_value(text.bytes[at + 1]);
    int low = text_hex_value(text.bytes[at + 2]);
    return high < 0 || low < 0 ? -1 : high * 16 + low;
}

bool text_begins(struct slice text, const char *word)
{
    size_t length = strlen(word);
    if (text.length < length)
        return false;
    for (size_t i = 0; i < length; i++)
        if (text_lower(text.bytes[i]) != (uint8_t)word[i])
            return false;
    return true;
}

static bool is_trimmed_byte(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

struct slice text_trim(struct slice text)
{
    while (text.length > 0 && is_trimmed_byte(text.bytes[0]))
        text = slice_of(text.bytes + 1, text.length - 1);
    while (text.length > 0 && is_trimmed_byte(text.bytes[text.length - 1]))
        text.length--;
    return text;
}

void text_append_hex(struct buf *out, struct slice bytes)
{
    for (size_t i = 0; i < bytes.length; i++) {
        char digits[3];
        buf_append(out, sodium_bin2hex(digits, sizeof digits, bytes.bytes + i, 1), 2);
    }
}

bool text_read_hex(struct slice text, uint8_t *out, size_t length)
{
    if (text.length != 2 * length)
        return false;
    for (size_t i = 0; i < text.length; i++)
        if (text_lower(text.bytes[i]) != text.bytes[i])
            return false;
    return length == 0 || sodium_hex2bin(out, length, (const char *)text.bytes, text.length, NULL,
                                         NULL, NULL) == 0;
}

bool text_read_hex_u64(struct slice text, uint64_t *out)
{
    uint64_t value = 0;
    for (size_t i = 0; i < text.length; i++) {
        int digit = text_hex_value(text.bytes[i]);
        if (digit < 0)
            return false;
        value = value << 4 | (uint64_t)digit;
    }
    *out = value;
    return text.length == 16;
}

static bool is_control(uint32_t point, const char *allowed)
{
    if (point >= 0x80)
        return point <= 0x9f;
    return point == 0 || ((point < 0x20 || point == 0x7f) && strchr(allowed, (int)point) == NULL);
}

bool text_is_clean(struct slice text, const char *allowed, size_t *at, const char **reason)
{
    const char *found = NULL;
    size_t i = 0;
    while (i < text.length && found == NULL) {
        uint32_t point = 0;
        size_t length = utf8_read(slice_of(text.bytes + i, text.length - i), &point);
        if (length == 0)
            found = "it is not UTF-8";
        else if (is_control(point, allowed))
            found = "there is a control character";
        else
            i += length;
    }
    if (at != NULL)
        *at = i;
    if (reason != NULL)
        *reason = found;
    return found == NULL;
}
