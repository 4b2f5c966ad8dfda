#include "base/charset.h"

#include "base/utf8.h"

static struct slice without(struct slice text, size_t bytes)
{
    return slice_of(text.bytes + bytes, text.length - bytes);
}

static bool begins(struct slice text, const char *mark, size_t length)
{
    return text.length >= length && memcmp(text.bytes, mark, length) == 0;
}

static uint32_t unit_at(struct slice text, size_t at, bool big_endian)
{
    uint8_t first = text.bytes[at];
    uint8_t second = text.bytes[at + 1];
    return big_endian ? (uint32_t)first << 8 | second : (uint32_t)second << 8 | first;
}

enum charset charset_detect(struct slice start, size_t *mark_bytes)
{
    bool little = begins(start, "\xff\xfe", 2);
    if (little || begins(start, "\xfe\xff", 2)) {
        *mark_bytes = 2;
        return little ? CHARSET_UTF16_LE : CHARSET_UTF16_BE;
    }
    *mark_bytes = begins(start, "\xef\xbb\xbf", 3) ? 3 : 0;
    if (start.length >= 2 && (start.bytes[0] == 0) != (start.bytes[1] == 0))
        return start.bytes[0] == 0 ? CHARSET_UTF16_BE : CHARSET_UTF16_LE;
    return CHARSET_UTF8;
}

bool charset_convert_utf16(struct slice text, enum charset charset, struct buf *out, size_t *used)
{
    bool big_endian = charset == CHARSET_UTF16_BE;
    for (*used = 0; *used + 2 <= text.length; *used += 2) {
        uint32_t point = unit_at(text, *used, big_endian);
        if (point >= 0xd800 && point < 0xe000) {
            if (*used + 4 > text.length)
                break;
            uint32_t low = unit_at(text, *used + 2, big_endian);
            if (point >= 0xdc00 || low < 0xdc00 || low >= 0xe000)
                return false;
            point = 0x10000 + ((point & 0x3ff) << 10 | (low & 0x3ff));
            *used += 2;
        }
        utf8_append(out, point);
    }
    return true;
}

static enum err read_utf16(struct slice text, enum charset charset, struct buf *out,
                           struct errmsg *problem)
{
    size_t used = 0;
    if (!charset_convert_utf16(text, charset, out, &used) || used < text.length)
        return errmsg_set(problem, ERR_INVALID, "the text is malformed UTF-16; use UTF-8");
    if (out->overflown)
        return errmsg_set(problem, ERR_TOO_LARGE, "the text exceeds the limit of %zu bytes",
                          out->max);
    return ERR_OK;
}

enum err charset_read(struct slice bytes, struct buf *room, struct slice *out,
                      struct errmsg *problem)
{
    size_t mark_bytes = 0;
    enum charset charset = charset_detect(bytes, &mark_bytes);
    *out = mark_bytes > 0 ? without(bytes, mark_bytes) : bytes;
    if (charset != CHARSET_UTF8) {
        enum err error = read_utf16(*out, charset, room, problem);
        *out = buf_slice(room);
        return error;
    }
    if (utf8_is_valid(*out))
        return ERR_OK;
    size_t at = 0;
    uint32_t point;
    for (size_t length; (length = utf8_read(without(*out, at), &point)) > 0;)
        at += length;
    return errmsg_set(problem, ERR_INVALID, "the text is not UTF-8 at byte %zu (0x%02x); use UTF-8",
                      at + 1 + (size_t)(out->bytes - bytes.bytes), out->bytes[at]);
}

struct slice charset_trim(struct slice text)
{
    static const char blanks[] = " \t\r\n";
    while (text.length > 0 && memchr(blanks, text.bytes[0], sizeof blanks - 1) != NULL)
        text = without(text, 1);
    while (text.length > 0 &&
           memchr(blanks, text.bytes[text.length - 1], sizeof blanks - 1) != NULL)
        text.length--;
    return text;
}
