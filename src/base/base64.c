#include "base/base64.h"

#include "base/text.h"

static const char STANDARD[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
static const char FOR_URLS[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

static void append_with(struct buf *out, struct slice bytes, const char *alphabet, bool padded)
{
    for (size_t i = 0; i < bytes.length; i += 3) {
        size_t left = bytes.length - i;
        uint32_t group = (uint32_t)bytes.bytes[i] << 16;
        if (left > 1)
            group |= (uint32_t)bytes.bytes[i + 1] << 8;
        if (left > 2)
            group |= bytes.bytes[i + 2];
        char text[4] = {
            alphabet[group >> 18],
            alphabet[group >> 12 & 63],
            left > 1 ? alphabet[group >> 6 & 63] : '=',
            left > 2 ? alphabet[group & 63] : '=',
        };
        buf_append(out, text, padded || left > 2 ? 4 : left + 1);
    }
}

void base64_append(struct buf *out, struct slice bytes)
{
    append_with(out, bytes, STANDARD, true);
}

void base64url_append(struct buf *out, struct slice bytes)
{
    append_with(out, bytes, FOR_URLS, false);
}

// `text` has no padding.
static enum err decode(struct slice text, const char *alphabet, uint8_t *out, size_t max,
                       size_t *length)
{
    size_t written = 0;
    uint32_t bits = 0;
    unsigned bit_count = 0;
    for (size_t i = 0; i < text.length; i++) {
        const char *place = text.bytes[i] != 0 ? strchr(alphabet, text.bytes[i]) : NULL;
        if (place == NULL)
            return ERR_INVALID;
        bits = bits << 6 | (uint32_t)(place - alphabet);
        bit_count += 6;
        if (bit_count < 8)
            continue;
        bit_count -= 8;
        if (written == max)
            return ERR_TOO_LARGE;
        out[written++] = (uint8_t)(bits >> bit_count);
        bits &= (1u << bit_count) - 1;
    }
    // Six leftover bits would be a lone digit; other leftovers must be zero, or two texts meant the
    // same.
    if (bit_count >= 6 || bits != 0)
        return ERR_INVALID;
    *length = written;
    return ERR_OK;
}

enum err base64url_decode(struct slice text, uint8_t *out, size_t max, size_t *length)
{
    return decode(text, FOR_URLS, out, max, length);
}

enum err base64_read(struct buf *out, struct slice text)
{
    size_t padding = 0;
    if (text.length == 0)
        return ERR_OK;
    if (text.length % 4 != 0)
        return ERR_INVALID;
    while (padding < 2 && text.bytes[text.length - 1 - padding] == '=')
        padding++;
    size_t length = text.length / 4 * 3 - padding;
    uint8_t *bytes = buf_extend(out, length);
    if (bytes == NULL)
        return ERR_TOO_LARGE;
    return decode(slice_of(text.bytes, text.length - padding), STANDARD, bytes, length, &length);
}

// Returns the value of a digit of either alphabet, or -1.
static int digit_value(uint8_t byte)
{
    if (text_is_letter(byte))
        return byte <= 'Z' ? byte - 'A' : byte - 'a' + 26;
    if (text_is_digit(byte))
        return byte - '0' + 52;
    if (byte == '+' || byte == '-')
        return 62;
    return byte == '/' || byte == '_' ? 63 : -1;
}

enum err base64_read_lenient(struct buf *out, struct slice text)
{
    uint32_t bits = 0;
    unsigned bit_count = 0;
    size_t padding = 0;
    bool has_digits = false;
    bool after_space = false; // a space inside a line suggests prose, or a `+` lost in a URL
    for (size_t i = 0; i < text.length; i++) {
        uint8_t byte = text.bytes[i];
        if (byte == '\r' || byte == '\n') {
            has_digits = after_space = false;
        } else if (byte == ' ' || byte == '\t') {
            after_space = has_digits;
        } else if (byte == '=') {
            padding++;
        } else {
            int value = digit_value(byte);
            if (value < 0 || padding > 0 || after_space)
                return ERR_INVALID;
            has_digits = true;
            bits = bits << 6 | (uint32_t)value;
            bit_count += 6;
            if (bit_count >= 8) {
                bit_count -= 8;
                buf_append_u8(out, (uint8_t)(bits >> bit_count));
                bits &= (1u << bit_count) - 1;
            }
        }
    }
    // Each padding character stands for two leftover bits.
    if (bit_count >= 6 || bits != 0 || padding > bit_count / 2)
        return ERR_INVALID;
    return out->overflown ? ERR_TOO_LARGE : ERR_OK;
}
