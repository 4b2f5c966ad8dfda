#include "base/base64.h"

#include "base/text.h"

#include <sodium.h>

// libsodium terminates its output, for which a buffer at its limit has no room.
static void append_variant(struct buf *out, struct slice bytes, int variant)
{
    enum { CHUNK_BYTES = 3 * 256 };
    char text[CHUNK_BYTES / 3 * 4 + 1];
    for (size_t at = 0; at < bytes.length; at += CHUNK_BYTES) {
        size_t length = bytes.length - at < CHUNK_BYTES ? bytes.length - at : CHUNK_BYTES;
        sodium_bin2base64(text, sizeof text, bytes.bytes + at, length, variant);
        buf_append(out, text, strlen(text));
    }
}

void base64_append(struct buf *out, struct slice bytes)
{
    append_variant(out, bytes, sodium_base64_VARIANT_ORIGINAL);
}

void base64url_append(struct buf *out, struct slice bytes)
{
    append_variant(out, bytes, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

static enum err decode(struct slice text, int variant, uint8_t *out, size_t max, size_t *length)
{
    // libsodium 1.0.18 reads bytes above 127 as digits where `char` is signed.
    for (size_t i = 0; i < text.length; i++)
        if (text.bytes[i] > 127)
            return ERR_INVALID;
    *length = 0;
    if (text.length > 0 && sodium_base642bin(out, max, (const char *)text.bytes, text.length, NULL,
                                             length, NULL, variant) != 0)
        return ERR_INVALID;
    return ERR_OK;
}

enum err base64url_decode(struct slice text, uint8_t *out, size_t max, size_t *length)
{
    if (text.length * 3 / 4 > max)
        return ERR_TOO_LARGE;
    return decode(text, sodium_base64_VARIANT_URLSAFE_NO_PADDING, out, max, length);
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
    return decode(text, sodium_base64_VARIANT_ORIGINAL, bytes, length, &length);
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
