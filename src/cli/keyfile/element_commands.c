#include "cli/keyfile/element_commands.h"

#include "base/integer.h"
#include "base/text.h"
#include "base/utc_time.h"

// The Redis command that adds each kind of element to a collection. "$k" stands for the key, "$0"
// to "$4" for the element's parts, and "$*" for all words in part 1.
static const char *const templates[ELEMENT_KINDS] = {
    [ELEMENT_LIST_VALUE] = "RPUSH $k $0",
    [ELEMENT_SET_MEMBER] = "SADD $k $0",
    [ELEMENT_SCORED_MEMBER] = "ZADD $k $1 $0",
    [ELEMENT_HASH_FIELD] = "HSET $k $0 $1",
    [ELEMENT_FIELD_EXPIRY] = "HPEXPIREAT $k $1 FIELDS 1 $0",
    [ELEMENT_STREAM_ENTRY] = "XADD $k $0 $*",
    [ELEMENT_STREAM_GROUP] = "XGROUP CREATE $k $0 $1 MKSTREAM ENTRIESREAD $2",
    [ELEMENT_STREAM_CONSUMER] = "XGROUP CREATECONSUMER $k $0 $1",
    [ELEMENT_STREAM_PENDING] = "XCLAIM $k $0 $1 0 $2 TIME $3 RETRYCOUNT $4 FORCE JUSTID",
    [ELEMENT_STREAM_STATE] = "XSETID $k $0 ENTRIESADDED $2 MAXDELETEDID $1",
    [ELEMENT_STRING_PIECE] = "SETRANGE $k $0 $1",
};

#define DELETE "DEL $k"
#define EXPIRE "PEXPIREAT $k $0"
#define CREATE_STREAM "XADD $k MAXLEN 0 0-1 x y"

static struct slice take_word(const char **template)
{
    struct slice word = slice_of(*template, strcspn(*template, " "));
    *template += word.length + ((*template)[word.length] == ' ');
    return word;
}

// --- writing

void element_commands_append(struct buf *out, struct slice command)
{
    size_t count = 0;
    for (struct cursor in = cursor_of(command); cursor_left(&in) > 0; count++)
        (void)cursor_counted(&in);
    buf_append_format(out, "*%zu\r\n", count);
    for (struct cursor in = cursor_of(command); cursor_left(&in) > 0;) {
        struct slice word = cursor_counted(&in);
        buf_append_format(out, "$%zu\r\n", word.length);
        buf_append_slice(out, word);
        buf_append_slice(out, slice_of_text("\r\n"));
    }
}

static void write_command(struct buf *out, const char *template, struct slice key,
                          const struct element *element)
{
    struct buf command;
    buf_init(&command, SIZE_MAX);
    while (*template != '\0') {
        struct slice word = take_word(&template);
        if (word.bytes[0] != '$')
            buf_append_counted(&command, word);
        else if (word.bytes[1] == 'k')
            buf_append_counted(&command, key);
        else if (word.bytes[1] == '*')
            buf_append_slice(&command, element->parts[1]);
        else
            buf_append_counted(&command, element->parts[word.bytes[1] - '0']);
    }
    element_commands_append(out, buf_slice(&command));
    buf_release(&command);
}

void element_commands_write(struct buf *out, const struct snapshot_entry *entry,
                            struct element_decoder *decoder)
{
    struct element element = {0};
    char time[INTEGER_TEXT_BYTES_MAX];
    if (decoder->header.position == 0)
        write_command(out, DELETE, entry->key, &element);
    while (element_decoder_next(decoder, &element)) {
        if (element.kind == ELEMENT_STREAM_STATE && !decoder->has_entries)
            write_command(out, CREATE_STREAM, entry->key, &element);
        write_command(out, templates[element.kind], entry->key, &element);
    }
    if (decoder->header.is_last && entry->expiry_ms != 0) {
        element.parts[0] = slice_of(time, integer_write((int64_t)entry->expiry_ms, time));
        write_command(out, EXPIRE, entry->key, &element);
    }
}

// --- reading

static bool equals_ignoring_case(struct slice a, struct slice b)
{
    size_t i = 0;
    while (i < a.length && i < b.length && text_lower(a.bytes[i]) == text_lower(b.bytes[i]))
        i++;
    return i == a.length && i == b.length;
}

static bool matches(const char *template, struct slice command, struct slice *key,
                    struct element *out)
{
    struct cursor in = cursor_of(command);
    while (*template != '\0') {
        struct slice word = take_word(&template);
        if (word.bytes[0] != '$')
            in.failed |= !equals_ignoring_case(cursor_counted(&in), word);
        else if (word.bytes[1] == 'k')
            *key = cursor_counted(&in);
        else if (word.bytes[1] == '*')
            out->parts[1] = cursor_bytes(&in, cursor_left(&in));
        else
            out->parts[word.bytes[1] - '0'] = cursor_counted(&in);
    }
    return cursor_finish(&in) == ERR_OK;
}

// Returns true if a Redis command on `key` adds to the collection that is being imported. A
// collection starts with DEL, which does not show the type. The type is VALUE_STRING until the next
// command determines it.
static bool continues(struct element_encoder *encoder, struct slice key, enum value_type type)
{
    struct snapshot_entry *entry = &encoder->chunker.entry;
    if (!encoder->is_open || !slice_equal(key, entry->key))
        return false;
    if (entry->type == VALUE_STRING)
        entry->type = (uint8_t)type;
    return entry->type == type;
}

static enum err set_element_expiry(struct key_reader *reader, struct slice text)
{
    int64_t time = 0;
    if (!integer_read(text, &time) || time <= 0 || (uint64_t)time > UTC_TIME_MS_MAX)
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "the expiry time must be a positive integer, and before the year 10000");
    reader->collection.chunker.entry.expiry_ms = (uint64_t)time;
    return ERR_OK;
}

static enum err begin(struct key_reader *reader, struct slice key)
{
    enum err error = element_commands_finish(reader);
    if (error == ERR_OK && key.length > LONG_KEY_BYTES_MAX)
        error = errmsg_set(&reader->problem, ERR_TOO_LARGE, "the key exceeds the limit of %u KiB",
                           LONG_KEY_BYTES_MAX >> 10);
    if (error == ERR_OK)
        element_encoder_begin(&reader->collection, key, VALUE_STRING);
    return error;
}

enum err element_commands_read(struct key_reader *reader, struct slice command)
{
    struct element_encoder *encoder = &reader->collection;
    struct element element = {0};
    struct slice key = {0};
    char now[INTEGER_TEXT_BYTES_MAX];
    if (matches(DELETE, command, &key, &element))
        return begin(reader, key);
    if (!encoder->is_open)
        return ERR_NOT_FOUND;
    if (matches(EXPIRE, command, &key, &element) && slice_equal(key, encoder->chunker.entry.key))
        return set_element_expiry(reader, element.parts[0]);
    if (matches(CREATE_STREAM, command, &key, &element))
        return continues(encoder, key, VALUE_STREAM) && encoder->stream.length == 0 ? ERR_OK
                                                                                    : ERR_NOT_FOUND;
    while (element.kind < ELEMENT_KINDS &&
           !matches(templates[element.kind], command, &key, &element))
        element.kind++;
    if (element.kind == ELEMENT_KINDS || !continues(encoder, key, element_forms[element.kind].type))
        return ERR_NOT_FOUND;
    if (element.kind == ELEMENT_STREAM_CONSUMER) {
        element.parts[2] = slice_of(now, integer_write((int64_t)reader->now_ms, now));
        element.parts[3] = slice_of_text("0");
    }
    return element_encoder_add(encoder, &element);
}

enum err element_commands_finish(struct key_reader *reader)
{
    if (!reader->collection.is_open)
        return ERR_OK;
    if (reader->collection.chunker.entry.type != VALUE_STRING)
        return element_encoder_finish(&reader->collection);
    return errmsg_set(&reader->problem, ERR_INVALID,
                      "DEL can be imported only before the commands that fill a collection; send "
                      "other commands to a Redis port with 'redis-cli --pipe'");
}
