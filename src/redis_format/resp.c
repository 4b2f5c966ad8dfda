#include "redis_format/resp.h"

#include "base/integer.h"

enum { LINE_END_BYTES = 2, FORMAT_BYTES = sizeof "txt:" - 1, LENGTH_MAX = 1 << 30 };

static void skip(struct slice *in, size_t length)
{
    *in = slice_of(in->bytes + length, in->length - length);
}

static enum resp_state read_resp_string(struct slice *in, size_t length, struct resp_item *out)
{
    if (in->length < length + LINE_END_BYTES)
        return RESP_PARTIAL;
    if (memcmp(in->bytes + length, "\r\n", LINE_END_BYTES) != 0)
        return RESP_MALFORMED;
    *out = (struct resp_item){.type = RESP_STRING, .text = slice_of(in->bytes, length)};
    skip(in, length + LINE_END_BYTES);
    return RESP_COMPLETE;
}

// Reads an item whose first line is a length.
static enum resp_state read_sized(struct slice *in, uint8_t marker, struct slice line,
                                  struct resp_item *out)
{
    int64_t length = 0;
    if (!integer_read(line, &length) || length < (marker == '=' ? FORMAT_BYTES : -1) ||
        length > LENGTH_MAX)
        return RESP_MALFORMED;
    if (length < 0) {
        *out = (struct resp_item){.type = RESP_NULL};
        return RESP_COMPLETE;
    }
    if (marker != '$' && marker != '=') {
        *out = (struct resp_item){.type = RESP_ARRAY,
                                  .count = (size_t)length * (marker == '%' ? 2 : 1)};
        return RESP_COMPLETE;
    }
    enum resp_state state = read_resp_string(in, (size_t)length, out);
    if (state == RESP_COMPLETE && marker == '=')
        skip(&out->text, FORMAT_BYTES);
    return state;
}

static bool is_among(uint8_t marker, const char *markers)
{
    return marker != 0 && strchr(markers, marker) != NULL;
}

enum resp_state resp_read_item(struct slice *in, struct resp_item *out)
{
    if (in->length == 0)
        return RESP_PARTIAL;
    uint8_t marker = in->bytes[0];
    bool is_sized = is_among(marker, "$*%~>=");
    if (!is_sized && !is_among(marker, "+-:_,(#"))
        return RESP_MALFORMED;
    const uint8_t *end = memchr(in->bytes, '\n', in->length);
    if (end == NULL)
        return RESP_PARTIAL;
    if (end[-1] != '\r')
        return RESP_MALFORMED;
    struct slice line = slice_of(in->bytes + 1, (size_t)(end - in->bytes) - LINE_END_BYTES);
    struct slice rest = *in;
    enum resp_state state = RESP_COMPLETE;
    skip(&rest, 1 + line.length + LINE_END_BYTES);
    if (is_sized)
        state = read_sized(&rest, marker, line, out);
    else
        *out = (struct resp_item){.type = (enum resp_type)marker, .text = line};
    if (state == RESP_COMPLETE)
        *in = rest;
    return state;
}

enum resp_state resp_read_value(struct slice *in, struct slice *out)
{
    struct slice rest = *in;
    for (uint64_t left = 1; left > 0; left--) {
        struct resp_item item;
        enum resp_state state = resp_read_item(&rest, &item);
        if (state != RESP_COMPLETE)
            return state;
        left += item.count;
    }
    *out = slice_of(in->bytes, in->length - rest.length);
    *in = rest;
    return RESP_COMPLETE;
}

struct resp_item resp_next(struct slice *in)
{
    struct resp_item item;
    return resp_read_item(in, &item) == RESP_COMPLETE ? item
                                                      : (struct resp_item){.type = RESP_NULL};
}

static void append_length_line(struct buf *out, uint8_t type, size_t length)
{
    char digits[INTEGER_TEXT_BYTES_MAX];
    buf_append_u8(out, type);
    buf_append(out, digits, integer_write((int64_t)length, digits));
    buf_append(out, "\r\n", LINE_END_BYTES);
}

void resp_append_array(struct buf *out, size_t count)
{
    append_length_line(out, '*', count);
}

void resp_append_string(struct buf *out, struct slice text)
{
    append_length_line(out, '$', text.length);
    buf_append_slice(out, text);
    buf_append(out, "\r\n", LINE_END_BYTES);
}

void resp_append_words(struct buf *out, const struct slice *words, size_t count)
{
    resp_append_array(out, count);
    for (size_t i = 0; i < count; i++)
        resp_append_string(out, words[i]);
}

void resp_append_command(struct buf *out, const char *const *words, size_t count)
{
    resp_append_array(out, count);
    for (size_t i = 0; i < count; i++)
        resp_append_string(out, slice_of_text(words[i]));
}
