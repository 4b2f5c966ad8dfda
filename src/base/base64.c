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

// Rewrites the text in the standard alphabet, on one line. A space inside a line stays, and is
// invalid: it suggests prose, or a `+` that was lost in a URL.
static void normalize_base64(struct buf *out, struct slice text)
{
    for (size_t start = 0, end = 0; end <= text.length && text.length > 0; end++) {
        if (end < text.length && text.bytes[end] != '\n' && text.bytes[end] != '\r')
            continue;
        buf_append_slice(out, text_trim(slice_of(text.bytes + start, end - start)));
        start = end + 1;
    }
    for (size_t i = 0; i < out->length; i++)
        out->bytes[i] = out->bytes[i] == '-' ? '+' : out->bytes[i] == '_' ? '/' : out->bytes[i];
    while (out->length % 4 != 0)
        buf_append_u8(out, '=');
}

enum err base64_read_lenient(struct buf *out, struct slice text)
{
    struct buf standard;
    buf_init(&standard, SIZE_MAX);
    normalize_base64(&standard, text);
    enum err error = base64_read(out, buf_slice(&standard));
    buf_release(&standard);
    return error;
}
