#include "cli/keyfile/aof_reader.h"

#include "base/integer.h"
#include "base/text.h"

enum { ANNOTATION_BYTES_MAX = 1024, AOF_LENGTH_DIGITS_MAX = 18 };

// The following functions parse the input at `*at` without consuming it, and advance `*at`. They
// return AOF_OK if they succeed. The start of something valid is AOF_END.

static enum aof_state expect_byte(struct input *input, size_t *at, uint8_t expected)
{
    struct slice bytes = input_peek(input, *at + 1);
    if (bytes.length <= *at)
        return AOF_END;
    return bytes.bytes[(*at)++] == expected ? AOF_OK : AOF_DAMAGED;
}

static enum aof_state expect_line_end(struct input *input, size_t *at)
{
    enum aof_state state = expect_byte(input, at, '\r');
    return state == AOF_OK ? expect_byte(input, at, '\n') : state;
}

// Parses a line such as "$12".
static enum aof_state expect_length(struct input *input, size_t *at, uint8_t marker,
                                    uint64_t *length)
{
    enum aof_state state = expect_byte(input, at, marker);
    if (state != AOF_OK)
        return state;
    struct slice bytes = input_peek(input, *at + AOF_LENGTH_DIGITS_MAX + 1);
    size_t start = *at;
    while (*at < bytes.length && *at - start < AOF_LENGTH_DIGITS_MAX &&
           text_is_digit(bytes.bytes[*at]))
        ++*at;
    if (*at == bytes.length)
        return AOF_END;
    int64_t number = 0;
    if (!integer_read(slice_of(bytes.bytes + start, *at - start), &number))
        return AOF_DAMAGED;
    *length = (uint64_t)number;
    return expect_line_end(input, at);
}

static enum aof_state expect_word(struct input *input, size_t *at)
{
    uint64_t length = 0;
    enum aof_state state = expect_length(input, at, '$', &length);
    if (state != AOF_OK)
        return state;
    if (*at + length + strlen("\r\n") > AOF_COMMAND_BYTES_MAX)
        return AOF_TOO_LARGE;
    *at += length;
    return expect_line_end(input, at);
}

static enum aof_state expect_command(struct input *input, size_t *at)
{
    uint64_t count = 0;
    enum aof_state state = expect_length(input, at, '*', &count);
    if (state == AOF_OK && count == 0)
        return AOF_DAMAGED;
    if (state == AOF_OK && count > AOF_COMMAND_WORDS_MAX)
        return AOF_TOO_LARGE;
    for (; state == AOF_OK && count > 0; count--)
        state = expect_word(input, at);
    return state;
}

static enum aof_state expect_annotation(struct input *input, size_t *at)
{
    struct slice bytes = input_peek(input, ANNOTATION_BYTES_MAX);
    size_t length = bytes.length < ANNOTATION_BYTES_MAX ? bytes.length : ANNOTATION_BYTES_MAX;
    const uint8_t *end = memchr(bytes.bytes, '\n', length);
    if (end == NULL)
        return length < ANNOTATION_BYTES_MAX ? AOF_END : AOF_DAMAGED;
    *at = (size_t)(end + 1 - bytes.bytes);
    return AOF_OK;
}

enum aof_state aof_reader_next(struct aof_reader *reader, struct slice *command)
{
    for (;;) {
        size_t length = 0;
        bool is_annotation = slice_begins(input_peek(reader->input, 1), slice_of_text("#"));
        enum aof_state state = is_annotation ? expect_annotation(reader->input, &length)
                                             : expect_command(reader->input, &length);
        if (state != AOF_OK)
            return state;
        *command = slice_of(input_peek(reader->input, length).bytes, length);
        input_skip(reader->input, length);
        reader->offset += length;
        if (text_begins(*command, "*1\r\n$5\r\nmulti"))
            reader->is_in_transaction = true;
        if (text_begins(*command, "*1\r\n$4\r\nexec"))
            reader->is_in_transaction = false;
        if (!reader->is_in_transaction)
            reader->complete = reader->offset;
        if (!is_annotation)
            return AOF_OK;
    }
}

bool aof_reader_recognizes(struct input *input)
{
    const struct slice select = slice_of_text("*2\r\n$6\r\nSELECT\r\n");
    struct slice start = input_peek(input, select.length);
    return slice_begins(start, select) || slice_begins(start, slice_of_text("#TS:"));
}
