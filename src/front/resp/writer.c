#include "front/resp/writer.h"

#include "base/integer.h"

#include <stdarg.h>
#include <stdio.h>

enum { ERROR_BYTES_MAX = 1024 };

void writer_init(struct writer *writer)
{
    buf_init(&writer->bytes, SIZE_MAX / 2);
    writer->version = RESP2;
}

// Appends a type byte and a number, such as "$5".
static void append_head(struct writer *writer, char kind, int64_t number)
{
    char text[1 + INTEGER_TEXT_BYTES_MAX + 2];
    size_t length = 1 + integer_write(number, text + 1);
    text[0] = kind;
    text[length++] = '\r';
    text[length++] = '\n';
    buf_append(&writer->bytes, text, length);
}

void writer_status(struct writer *writer, const char *text)
{
    buf_append_u8(&writer->bytes, '+');
    buf_append_slice(&writer->bytes, slice_of_text(text));
    buf_append(&writer->bytes, "\r\n", 2);
}

void writer_error(struct writer *writer, const char *format, ...)
{
    char text[ERROR_BYTES_MAX];
    va_list arguments;
    if (writer->is_mute)
        return;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (char *at = text; (at = strpbrk(at, "\r\n")) != NULL;)
        *at = ' ';
    buf_append_format(&writer->bytes, "-%s\r\n", text);
}

void writer_integer(struct writer *writer, int64_t value)
{
    append_head(writer, ':', value);
}

void writer_bytes(struct writer *writer, struct slice bytes)
{
    append_head(writer, '$', (int64_t)bytes.length);
    buf_append_slice(&writer->bytes, bytes);
    buf_append(&writer->bytes, "\r\n", 2);
}

void writer_report(struct writer *writer, struct slice text)
{
    static const char mark[] = "txt:";
    if (writer->version == RESP2) {
        writer_bytes(writer, text);
        return;
    }
    buf_append_format(&writer->bytes, "=%zu\r\n%s", text.length + sizeof mark - 1, mark);
    buf_append_slice(&writer->bytes, text);
    buf_append_slice(&writer->bytes, slice_of_text("\r\n"));
}

void writer_text(struct writer *writer, const char *text)
{
    writer_bytes(writer, slice_of_text(text));
}

void writer_null(struct writer *writer)
{
    const char *text = writer->version == RESP3 ? "_\r\n" : "$-1\r\n";
    buf_append_slice(&writer->bytes, slice_of_text(text));
}

void writer_null_array(struct writer *writer)
{
    const char *text = writer->version == RESP3 ? "_\r\n" : "*-1\r\n";
    buf_append_slice(&writer->bytes, slice_of_text(text));
}

void writer_array(struct writer *writer, size_t count)
{
    append_head(writer, '*', (int64_t)count);
}

void writer_map(struct writer *writer, size_t count)
{
    if (writer->version == RESP3)
        append_head(writer, '%', (int64_t)count);
    else
        writer_array(writer, 2 * count);
}

void writer_push(struct writer *writer, size_t count)
{
    append_head(writer, writer->version == RESP3 ? '>' : '*', (int64_t)count);
}
