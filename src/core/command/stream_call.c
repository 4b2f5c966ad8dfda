#include "core/command/stream_call.h"

#include "base/integer.h"

// How much of an argument an error message quotes.
enum { STREAM_CALL_QUOTED_BYTES_MAX = 1024 };

bool stream_id_parse(struct slice text, uint64_t default_sequence, struct stream_id *out)
{
    size_t dash = 0;
    while (dash < text.length && text.bytes[dash] != '-')
        dash++;
    out->sequence = default_sequence;
    return integer_read_unsigned(slice_of(text.bytes, dash), &out->ms) &&
           (dash == text.length ||
            integer_read_unsigned(slice_of(text.bytes + dash + 1, text.length - dash - 1),
                                  &out->sequence));
}

// Writes the digits so that they end before `end`, and returns where they start.
static char *format_backwards(uint64_t number, char *end)
{
    do
        *--end = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    return end;
}

struct slice stream_id_format(struct stream_id id, char text[STREAM_ID_TEXT_BYTES_MAX])
{
    char *end = text + STREAM_ID_TEXT_BYTES_MAX;
    char *start = format_backwards(id.sequence, end);
    *--start = '-';
    start = format_backwards(id.ms, start);
    return slice_of(start, (size_t)(end - start));
}

bool call_invalid_id(struct call *call)
{
    return call_error(call, "Invalid stream ID specified as stream command argument");
}

bool call_stream_id(struct call *call, size_t i, struct stream_id *out)
{
    return stream_id_parse(call_argument(call, i), 0, out) || call_invalid_id(call);
}

bool call_check_ids(struct call *call, size_t first)
{
    struct stream_id id;
    for (size_t i = first; i < call_count(call); i++)
        if (!call_stream_id(call, i, &id))
            return false;
    return true;
}

static bool parse_bound(struct call *call, size_t i, bool is_end, struct stream_id *out)
{
    struct slice text = call_argument(call, i);
    if (call_is(call, i, "-") || call_is(call, i, "+")) {
        *out = call_is(call, i, "-") ? STREAM_ID_MIN : STREAM_ID_MAX;
        return true;
    }
    bool is_excluded = text.length > 0 && text.bytes[0] == '(';
    if (is_excluded)
        text = slice_of(text.bytes + 1, text.length - 1);
    if (!stream_id_parse(text, is_end ? UINT64_MAX : 0, out))
        return call_invalid_id(call);
    if (!is_excluded)
        return true;
    if (is_end)
        return stream_id_decrement(out) || call_error(call, "invalid end ID for the interval");
    return stream_id_increment(out) || call_error(call, "invalid start ID for the interval");
}

bool call_range_start(struct call *call, size_t i, struct stream_id *out)
{
    return parse_bound(call, i, false, out);
}

bool call_range_end(struct call *call, size_t i, struct stream_id *out)
{
    return parse_bound(call, i, true, out);
}

bool call_stream_count(struct call *call, size_t i, uint64_t *out)
{
    int64_t count = 0;
    if (!call_integer(call, i, &count))
        return false;
    *out = count < 0 ? 0 : (uint64_t)count;
    return true;
}

enum deletion_mode call_deletion_mode(const struct call *call, size_t i)
{
    return call_is(call, i, "keepref")  ? DELETION_KEEPREF
           : call_is(call, i, "delref") ? DELETION_DELREF
           : call_is(call, i, "acked")  ? DELETION_ACKED
                                        : DELETION_DEFAULT;
}

bool call_open_stream(struct call *call, size_t i, struct stream *out)
{
    return stream_open(call->txn, call_argument(call, i), out) || call_fail(call, ERR_TYPE);
}

static int quoted_length(const struct call *call, size_t i)
{
    size_t length = call_argument(call, i).length;
    return length < STREAM_CALL_QUOTED_BYTES_MAX ? (int)length : STREAM_CALL_QUOTED_BYTES_MAX;
}

static const char *quoted_text(const struct call *call, size_t i)
{
    return call_argument(call, i).length > 0 ? (const char *)call_argument(call, i).bytes : "";
}

bool call_open_group(struct call *call, size_t key, size_t name, const char *context,
                     struct stream *stream, struct stream_group *out)
{
    if (!call_open_stream(call, key, stream))
        return false;
    if (stream_group_find(stream, call_argument(call, name), out))
        return true;
    collection_close(&stream->collection);
    writer_error(call->out, "NOGROUP No such key '%.*s' or consumer group '%.*s'%s",
                 quoted_length(call, key), quoted_text(call, key), quoted_length(call, name),
                 quoted_text(call, name), context);
    return false;
}

bool call_find_group(struct call *call, struct stream *stream, struct stream_group *out)
{
    if (stream_group_find(stream, call_argument(call, 3), out))
        return true;
    writer_error(call->out, "NOGROUP No such consumer group '%.*s' for key name '%.*s'",
                 quoted_length(call, 3), quoted_text(call, 3), quoted_length(call, 2),
                 quoted_text(call, 2));
    return false;
}

bool call_subcommand_error(struct call *call, const char *parent)
{
    writer_error(call->out,
                 "ERR unknown subcommand or wrong number of arguments for '%.*s'. Try %s HELP.",
                 quoted_length(call, 1), quoted_text(call, 1), parent);
    return false;
}

uint64_t call_elapsed_ms(const struct call *call, uint64_t then_ms)
{
    uint64_t now_ms = call->txn->setting.now_ms;
    return now_ms > then_ms ? now_ms - then_ms : 0;
}

void write_stream_id(struct writer *out, struct stream_id id)
{
    char text[STREAM_ID_TEXT_BYTES_MAX];
    writer_bytes(out, stream_id_format(id, text));
}

void write_stream_entry(struct writer *out, const struct tree_cursor *at)
{
    struct slice words = tree_value(at);
    size_t count = 0;
    for (struct cursor in = cursor_of(words); cursor_left(&in) > 0; count++)
        cursor_counted(&in);
    writer_array(out, 2);
    write_stream_id(out, stream_id_at(at));
    writer_array(out, count);
    for (struct cursor in = cursor_of(words); cursor_left(&in) > 0;)
        writer_bytes(out, cursor_counted(&in));
}

void write_stream_entries(struct writer *out, struct stream *stream, struct rank_range range,
                          bool is_reversed)
{
    struct tree_cursor at;
    uint64_t start = is_reversed ? range.first + range.count - 1 : range.first;
    writer_array(out, range.count);
    for (bool more = range.count > 0 && tree_at(stream_tree(stream, STREAM_ENTRIES), start, &at);
         more; more = --range.count > 0 && (is_reversed ? tree_previous(&at) : tree_next(&at)))
        write_stream_entry(out, &at);
}
