#include "json/document.h"

#include "base/check.h"
#include "base/integer.h"
#include "base/text.h"
#include "base/utf8.h"
#include "json/strings.h"

enum { DOCUMENT_DEPTH_MAX = 32, DOCUMENT_NAME_BYTES_MAX = 127 };

// --- reading

// The reading functions return NULL or false for whatever they leave to Jansson.
struct document_reader {
    struct slice text;
    size_t at;
    struct buf unescaped; // the last string that had escapes
};

static json_t *read_document_value(struct document_reader *reader, unsigned depth);

// Skips whitespace, and returns the next byte without consuming it, or 0 at the end.
static uint8_t peek_document(struct document_reader *reader)
{
    for (; reader->at < reader->text.length; reader->at++) {
        uint8_t byte = reader->text.bytes[reader->at];
        if (byte != ' ' && byte != '\n' && byte != '\r' && byte != '\t')
            return byte;
    }
    return 0;
}

static bool take_document_byte(struct document_reader *reader, uint8_t byte)
{
    bool is_next = peek_document(reader) == byte;
    reader->at += is_next;
    return is_next;
}

// `out` is valid until the next string is read.
static bool read_document_string(struct document_reader *reader, struct slice *out)
{
    struct slice text = reader->text;
    bool has_escapes = false;
    if (!take_document_byte(reader, '"'))
        return false;
    size_t end = json_find_escape(text, reader->at);
    while (end + 1 < text.length && text.bytes[end] == '\\') {
        has_escapes = true;
        end = json_find_escape(text, end + 2);
    }
    if (end == text.length || text.bytes[end] != '"')
        return false;
    *out = slice_of(text.bytes + reader->at, end - reader->at);
    reader->at = end + 1;
    if (!has_escapes)
        return true;
    buf_clear(&reader->unescaped);
    bool is_valid = json_append_unescaped(&reader->unescaped, *out);
    *out = buf_slice(&reader->unescaped);
    return is_valid;
}

static bool read_document_member(struct document_reader *reader, json_t *object, unsigned depth)
{
    char name[DOCUMENT_NAME_BYTES_MAX + 1];
    struct slice text;
    if (!read_document_string(reader, &text) || text.length >= sizeof name ||
        memchr(text.bytes, '\0', text.length) != NULL || !take_document_byte(reader, ':'))
        return false;
    memcpy(name, text.bytes, text.length);
    name[text.length] = '\0';
    size_t count = json_object_size(object);
    json_t *value = read_document_value(reader, depth);
    return value != NULL && json_object_set_new_nocheck(object, name, value) == 0 &&
           json_object_size(object) > count;
}

static bool read_document_item(struct document_reader *reader, json_t *array, unsigned depth)
{
    json_t *value = read_document_value(reader, depth);
    return value != NULL && json_array_append_new(array, value) == 0;
}

static json_t *read_document_container(struct document_reader *reader, unsigned depth)
{
    bool is_object = take_document_byte(reader, '{');
    if (depth == DOCUMENT_DEPTH_MAX || (!is_object && !take_document_byte(reader, '[')))
        return NULL;
    json_t *container = is_object ? json_object() : json_array();
    uint8_t closing = is_object ? '}' : ']';
    bool is_read;
    if (take_document_byte(reader, closing))
        return container;
    do
        is_read = is_object ? read_document_member(reader, container, depth + 1)
                            : read_document_item(reader, container, depth + 1);
    while (is_read && take_document_byte(reader, ','));
    if (is_read && take_document_byte(reader, closing))
        return container;
    json_decref(container);
    return NULL;
}

static bool take_document_word(struct document_reader *reader, const char *word)
{
    struct slice rest = slice_of(reader->text.bytes + reader->at, reader->text.length - reader->at);
    bool is_next = slice_begins(rest, slice_of_text(word));
    reader->at += is_next ? strlen(word) : 0;
    return is_next;
}

// A fraction or an exponent after the digits fails in the container, which expects a comma.
static json_t *read_document_integer(struct document_reader *reader)
{
    struct slice text = reader->text;
    size_t start = reader->at;
    int64_t value;
    (void)take_document_byte(reader, '-');
    while (reader->at < text.length && text_is_digit(text.bytes[reader->at]))
        reader->at++;
    return integer_read(slice_of(text.bytes + start, reader->at - start), &value)
               ? json_integer(value)
               : NULL;
}

static json_t *read_document_value(struct document_reader *reader, unsigned depth)
{
    struct slice text;
    switch (peek_document(reader)) {
    case '"':
        return read_document_string(reader, &text)
                   ? json_stringn_nocheck((const char *)text.bytes, text.length)
                   : NULL;
    case '{':
    case '[':
        return read_document_container(reader, depth);
    case 't':
        return take_document_word(reader, "true") ? json_true() : NULL;
    case 'f':
        return take_document_word(reader, "false") ? json_false() : NULL;
    case 'n':
        return take_document_word(reader, "null") ? json_null() : NULL;
    default:
        return read_document_integer(reader);
    }
}

json_t *document_parse(struct slice text, enum document_duplicates duplicates, json_error_t *error)
{
    struct document_reader reader = {.text = text};
    buf_init(&reader.unescaped, text.length);
    json_t *document = utf8_is_valid(text) ? read_document_container(&reader, 0) : NULL;
    buf_release(&reader.unescaped);
    (void)peek_document(&reader);
    if (document != NULL && reader.at == text.length)
        return document;
    json_decref(document);
    size_t flags = duplicates == DOCUMENT_REJECTS_DUPLICATES ? JSON_REJECT_DUPLICATES : 0;
    return json_loadb((const char *)text.bytes, text.length, flags | JSON_ALLOW_NUL, error);
}

// --- writing

static int append_dumped(const char *bytes, size_t length, void *out)
{
    buf_append(out, bytes, length);
    return 0;
}

static void append_document_object(struct buf *out, const json_t *value)
{
    json_t *object = (json_t *)value; // the iterator does not change it
    void *first = json_object_iter(object);
    json_append_raw(out, "{");
    for (void *at = first; at != NULL; at = json_object_iter_next(object, at)) {
        if (at != first)
            json_append_raw(out, ",");
        json_append_string(out, slice_of_text(json_object_iter_key(at)));
        json_append_raw(out, ":");
        document_append(out, json_object_iter_value(at));
    }
    json_append_raw(out, "}");
}

static void append_document_array(struct buf *out, const json_t *array)
{
    json_append_raw(out, "[");
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (i > 0)
            json_append_raw(out, ",");
        document_append(out, json_array_get(array, i));
    }
    json_append_raw(out, "]");
}

void document_append(struct buf *out, const json_t *value)
{
    if (json_is_object(value))
        append_document_object(out, value);
    else if (json_is_array(value))
        append_document_array(out, value);
    else if (json_is_string(value))
        json_append_string(out, slice_of(json_string_value(value), json_string_length(value)));
    else if (json_is_integer(value))
        json_append_integer(out, json_integer_value(value));
    else if (json_is_null(value))
        json_append_raw(out, "null");
    else
        CHECK(json_dump_callback(value, append_dumped, out, JSON_ENCODE_ANY) == 0);
}
