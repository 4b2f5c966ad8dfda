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

// The code page differs from Latin-1 only from 0x80 to 0x9f.
static uint32_t windows_1252_point(uint8_t byte)
{
    static const uint16_t points[] = {
        0x20ac, 0xfffd, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
        0x2039, 0x0152, 0xfffd, 0x017d, 0xfffd, 0xfffd, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
        0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0xfffd, 0x017e, 0x0178};
    return byte >= 0x80 && byte < 0xa0 ? points[byte - 0x80] : byte;
}

static bool may_be_windows_1252(struct slice text)
{
    enum { RUN_MAX = 4 };
    size_t run = 0; // a repeated symbol, as in a ruler, counts once
    for (size_t i = 0; i < text.length; i++) {
        run = text.bytes[i] < 0x80 ? 0 : run + (i == 0 || text.bytes[i] != text.bytes[i - 1]);
        if (run > RUN_MAX || windows_1252_point(text.bytes[i]) == CHARSET_REPLACEMENT)
            return false;
    }
    return true;
}

enum charset_guess charset_guess(struct slice text)
{
    enum { CUT_CHARACTER_BYTES_MAX = 3 };
    size_t characters = 0; // of several bytes
    size_t invalid = 0;
    for (size_t at = 0; at < text.length;) {
        uint32_t point;
        size_t length = text.bytes[at] < 0x80 ? 1 : utf8_read(without(text, at), &point);
        characters += length > 1;
        invalid += length == 0;
        at += length > 0 ? length : 1;
    }
    if (invalid == 0)
        return characters > 0 ? GUESS_UTF8 : GUESS_ASCII;
    // Text in a code page has some valid sequences by chance.
    if (invalid > CUT_CHARACTER_BYTES_MAX * characters && may_be_windows_1252(text))
        return GUESS_WINDOWS_1252;
    return invalid <= characters + CUT_CHARACTER_BYTES_MAX ? GUESS_DAMAGED_UTF8 : GUESS_UNKNOWN;
}

void charset_convert_windows_1252(struct slice text, struct buf *out)
{
    for (size_t i = 0; i < text.length; i++)
        utf8_append(out, windows_1252_point(text.bytes[i]));
}

void charset_repair_utf8(struct slice text, struct buf *out)
{
    while (text.length > 0) {
        uint32_t point = 0;
        size_t length = utf8_read(text, &point);
        utf8_append(out, length > 0 ? point : CHARSET_REPLACEMENT);
        text = without(text, length > 0 ? length : 1);
    }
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
