#include "json/strings.h"

#include "base/base64.h"
#include "base/integer.h"
#include "base/text.h"
#include "base/utf8.h"

#define EVERY_BYTE(byte) (UINT64_C(0x0101010101010101) * (byte))

// Returns 0 if none of eight bytes needs an escape. Otherwise the lowest set bit lies in the first
// byte that does. A subtraction's borrow may also mark later bytes.
static uint64_t mark_escapes(const uint8_t *bytes)
{
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    word = le64toh(word);
    uint64_t quote = word ^ EVERY_BYTE('"');
    uint64_t backslash = word ^ EVERY_BYTE('\\');
    uint64_t control = (word - EVERY_BYTE(0x20)) & ~word;
    uint64_t special =
        ((quote - EVERY_BYTE(1)) & ~quote) | ((backslash - EVERY_BYTE(1)) & ~backslash);
    return (control | special) & EVERY_BYTE(0x80);
}

static bool needs_escape(uint8_t byte)
{
    return byte < 0x20 || byte == '"' || byte == '\\';
}

size_t json_find_escape(struct slice text, size_t start)
{
    size_t i = start;
    for (; text.length - i >= sizeof(uint64_t); i += sizeof(uint64_t)) {
        uint64_t marks = mark_escapes(text.bytes + i);
        if (marks != 0)
            return i + (size_t)__builtin_ctzll(marks) / 8;
    }
    while (i < text.length && !needs_escape(text.bytes[i]))
        i++;
    return i;
}

static void append_escape(struct buf *out, uint8_t byte)
{
    static const uint8_t letters[0x20] = {
        ['\b'] = 'b', ['\f'] = 'f', ['\n'] = 'n', ['\r'] = 'r', ['\t'] = 't'};
    if (byte >= 0x20 || letters[byte] != 0) {
        uint8_t text[2] = {'\\', byte >= 0x20 ? byte : letters[byte]};
        buf_append(out, text, sizeof text);
    } else {
        json_append_raw(out, "\\u00");
        text_append_hex(out, slice_of(&byte, 1));
    }
}

void json_append_string(struct buf *out, struct slice text)
{
    buf_append_u8(out, '"');
    size_t start = 0;
    while (start < text.length) {
        size_t end = json_find_escape(text, start);
        buf_append(out, text.bytes + start, end - start);
        if (end < text.length)
            append_escape(out, text.bytes[end++]);
        start = end;
    }
    buf_append_u8(out, '"');
}

void json_append_bytes(struct buf *out, const char *name, struct slice text)
{
    buf_append_u8(out, '"');
    buf_append_slice(out, slice_of_text(name));
    if (utf8_is_valid(text)) {
        json_append_raw(out, "\":");
        json_append_string(out, text);
    } else {
        json_append_raw(out, "_base64\":\"");
        base64_append(out, text);
        buf_append_u8(out, '"');
    }
}

void json_append_integer(struct buf *out, int64_t value)
{
    char digits[INTEGER_TEXT_BYTES_MAX];
    buf_append(out, digits, integer_write(value, digits));
}

// Reads the four digits of a \u escape. Sets `in->failed` if they are not hexadecimal.
static uint32_t take_code_unit(struct cursor *in)
{
    uint32_t unit = 0;
    for (int i = 0; i < 4; i++) {
        int digit = text_hex_value(cursor_u8(in));
        in->failed |= digit < 0;
        unit = unit << 4 | ((uint32_t)digit & 15);
    }
    return unit;
}

// Decodes the JSON escape after a backslash. Returns false if it is unknown or an unpaired
// surrogate.
static bool decode_escape(struct buf *out, struct cursor *in)
{
    static const char letters[] = "\"\\/bfnrt";
    uint8_t byte = cursor_u8(in);
    const char *letter = memchr(letters, byte, strlen(letters));
    if (letter != NULL)
        buf_append_u8(out, (uint8_t) "\"\\/\b\f\n\r\t"[letter - letters]);
    if (byte != 'u')
        return letter != NULL;
    uint32_t point = take_code_unit(in);
    if (point >= 0xd800 && point < 0xe000) {
        bool is_pair = point < 0xdc00 && slice_equal(cursor_bytes(in, 2), slice_of_text("\\u"));
        uint32_t low = take_code_unit(in);
        if (!is_pair || low < 0xdc00 || low >= 0xe000)
            return false;
        point = 0x10000 + ((point & 0x3ff) << 10 | (low & 0x3ff));
    }
    utf8_append(out, point);
    return !in->failed;
}

bool json_append_unescaped(struct buf *out, struct slice text)
{
    struct cursor in = cursor_of(text);
    for (const uint8_t *escape; (escape = memchr(in.next, '\\', cursor_left(&in))) != NULL;) {
        buf_append(out, in.next, (size_t)(escape - in.next));
        in.next = escape + 1;
        if (!decode_escape(out, &in))
            return false;
    }
    buf_append(out, in.next, cursor_left(&in));
    return true;
}
