// Commands that add, remove and list the entries of a stream.
#include "core/command/stream_trim.h"

// --- trimming

static bool is_trim_option(const struct call *call, size_t i, const struct trim *trim)
{
    if (call_deletion_mode(call, i) != DELETION_DEFAULT)
        return trim->mode == DELETION_DEFAULT;
    return i + 1 < call_count(call) &&
           (call_is(call, i, "maxlen") || call_is(call, i, "minid") || call_is(call, i, "limit"));
}

static bool parse_non_negative(struct call *call, size_t i, const char *if_negative, int64_t *out)
{
    return call_integer(call, i, out) && (*out >= 0 || call_error(call, if_negative));
}

// Parses the option at `*i`, and leaves `*i` at its last argument.
static bool parse_trim_option(struct call *call, size_t *i, struct trim *trim)
{
    if (call_deletion_mode(call, *i) != DELETION_DEFAULT) {
        trim->mode = call_deletion_mode(call, *i);
        return true;
    }
    if (call_is(call, *i, "limit"))
        return parse_non_negative(call, ++*i, "The LIMIT argument must be >= 0.", &trim->limit);
    if (trim->kind != TRIM_NONE)
        return call_error(call, "syntax error, MAXLEN and MINID options at the same time are not "
                                "compatible");
    trim->kind = call_is(call, *i, "maxlen") ? TRIM_BY_LENGTH : TRIM_BY_ID;
    if (*i + 2 < call_count(call) && (call_is(call, *i + 1, "~") || call_is(call, *i + 1, "=")))
        trim->is_approximate = call_is(call, ++*i, "~");
    if (trim->kind == TRIM_BY_ID)
        return call_stream_id(call, ++*i, &trim->id_min);
    return parse_non_negative(call, ++*i, "The MAXLEN argument must be >= 0.", &trim->length_max);
}

static bool check_trim(struct call *call, const struct trim *trim, bool is_required)
{
    if (trim->limit > 0 && trim->kind == TRIM_NONE)
        return call_error(call, "syntax error, LIMIT cannot be used without specifying a trimming "
                                "strategy");
    if (is_required && trim->kind == TRIM_NONE)
        return call_error(call, "syntax error, XTRIM must be called with a trimming strategy");
    // Redis replicates "~" as "=" with the exact result, and leaves the LIMIT in the command.
    return trim->limit < 0 || trim->is_approximate || call->origin == ORIGIN_IMPORT ||
           call_error(call, "syntax error, LIMIT cannot be used without the special ~ option");
}

static void xtrim(struct call *call)
{
    struct trim trim = {.limit = -1};
    struct stream stream;
    for (size_t i = 2; i < call_count(call); i++)
        if (is_trim_option(call, i, &trim) ? !parse_trim_option(call, &i, &trim)
                                           : !call_syntax_error(call))
            return;
    if (!check_trim(call, &trim, true) || !call_open_stream(call, 1, &stream))
        return;
    uint64_t removed = stream_trim(&stream, &trim);
    close_and_notify(&stream.collection, removed > 0, EVENT_XTRIM);
    writer_integer(call->out, (int64_t)removed);
}

// --- XADD

enum id_kind { ID_AUTOMATIC, ID_AUTOMATIC_SEQUENCE, ID_EXPLICIT };

struct stream_addition {
    struct trim trim;
    bool must_exist;
    enum id_kind id_kind;
    struct stream_id id;
    size_t first_field; // the position of the first field name among the arguments
};

static bool parse_new_id(struct call *call, size_t i, struct stream_addition *addition)
{
    struct slice text = call_argument(call, i);
    if (call_is(call, i, "*"))
        return true;
    addition->id_kind = ID_EXPLICIT;
    if (text.length > 2 && memchr(text.bytes, '-', text.length) == text.bytes + text.length - 2 &&
        text.bytes[text.length - 1] == '*') {
        addition->id_kind = ID_AUTOMATIC_SEQUENCE;
        text.length -= 2;
    }
    return stream_id_parse(text, 0, &addition->id) || call_invalid_id(call);
}

static bool parse_stream_addition(struct call *call, struct stream_addition *out)
{
    size_t i = 2;
    *out = (struct stream_addition){.trim.limit = -1};
    for (; is_trim_option(call, i, &out->trim) || call_is(call, i, "nomkstream"); i++) {
        if (call_is(call, i, "nomkstream"))
            out->must_exist = true;
        else if (!parse_trim_option(call, &i, &out->trim))
            return false;
    }
    if ((i < call_count(call) && !parse_new_id(call, i, out)) ||
        !check_trim(call, &out->trim, false))
        return false;
    out->first_field = i + 1;
    if (out->first_field >= call_count(call) || (call_count(call) - out->first_field) % 2 != 0)
        return call_arity_error(call);
    return out->id_kind != ID_EXPLICIT || stream_id_compare(out->id, STREAM_ID_MIN) > 0 ||
           call_error(call, "The ID specified in XADD must be greater than 0-0");
}

// Generates the parts of an XADD ID that the client gave as "*", and checks that the ID is greater
// than the stream's last one. IDs keep increasing even if the clock is behind after a failover.
static bool choose_id(struct call *call, const struct stream *stream,
                      struct stream_addition *addition)
{
    struct stream_id next = stream->last_id;
    if (!stream_id_increment(&next))
        return call_error(call, "The stream has exhausted the last possible ID, unable to add more "
                                "items");
    if (addition->id_kind == ID_AUTOMATIC) {
        uint64_t now_ms = call->txn->setting.now_ms;
        addition->id = now_ms > stream->last_id.ms ? (struct stream_id){now_ms, 0} : next;
    } else if (addition->id_kind == ID_AUTOMATIC_SEQUENCE && addition->id.ms == next.ms) {
        addition->id = next;
    }
    return stream_id_compare(addition->id, next) >= 0 ||
           call_error(call, "The ID specified in XADD is equal or smaller than the target stream "
                            "top item");
}

static void xadd(struct call *call)
{
    struct stream_addition addition;
    struct stream stream;
    bool is_added = false;
    uint64_t removed = 0;
    if (!parse_stream_addition(call, &addition) || !call_open_stream(call, 1, &stream))
        return;
    if (addition.must_exist && !stream.collection.key.exists) {
        writer_null(call->out);
    } else if (choose_id(call, &stream, &addition)) {
        stream_append(&stream, addition.id, call->arguments.items + addition.first_field,
                      call_count(call) - addition.first_field);
        is_added = true;
        removed = stream_trim(&stream, &addition.trim);
        write_stream_id(call->out, addition.id);
    }
    close_and_notify(&stream.collection, is_added, EVENT_XADD);
    if (removed > 0)
        key_notify(call->txn, &stream.collection.key, EVENT_XTRIM);
}

// --- other changes

static void xdel(struct call *call)
{
    struct stream stream;
    struct stream_id id;
    int64_t removed = 0;
    if (!call_open_stream(call, 1, &stream))
        return;
    if (!stream.collection.key.exists || call_check_ids(call, 2)) {
        for (size_t i = 2; i < call_count(call); i++)
            removed +=
                stream_id_parse(call_argument(call, i), 0, &id) && stream_delete(&stream, id);
        writer_integer(call->out, removed);
    }
    close_and_notify(&stream.collection, removed > 0, EVENT_XDEL);
}

// The arguments of XDELEX and XACKDEL.
struct deletion {
    enum deletion_mode mode;
    size_t first_id; // its position among the arguments
    size_t id_count;
};

// The replies of these commands for one ID.
enum { REPLY_ABSENT = -1, REPLY_DELETED = 1, REPLY_IN_USE = 2 };

static bool parse_deletion(struct call *call, size_t first, struct deletion *out)
{
    *out = (struct deletion){0};
    for (size_t i = first; i < call_count(call); i++) {
        int64_t count = 0;
        if (out->mode == DELETION_DEFAULT && call_deletion_mode(call, i) != DELETION_DEFAULT) {
            out->mode = call_deletion_mode(call, i);
            continue;
        }
        if (!call_is(call, i, "ids") || i + 1 == call_count(call))
            return call_syntax_error(call);
        if (!call_integer_in(call, ++i, 1, INT64_MAX, "Number of IDs must be a positive integer",
                             &count))
            return false;
        if ((uint64_t)count >= call_count(call) - i)
            return call_error(call, "The `numids` parameter must match the number of arguments");
        out->first_id = i + 1;
        out->id_count = (size_t)count;
        i += out->id_count;
    }
    return true;
}

// `group` is NULL for XDELEX.
static int delete_entry(struct stream *stream, const struct stream_group *group,
                        struct stream_id id, enum deletion_mode mode)
{
    if (group != NULL && !stream_acknowledge(group, id))
        return REPLY_ABSENT;
    if (stream_prepare_deletion(stream, id, mode) != ENTRY_UNUSED)
        return REPLY_IN_USE;
    return stream_delete(stream, id) || group != NULL ? REPLY_DELETED : REPLY_ABSENT;
}

static void delete_entries(struct call *call, bool acknowledges)
{
    struct deletion deletion;
    struct stream stream;
    struct stream_group group;
    struct stream_id id;
    if (!call_open_stream(call, 1, &stream))
        return;
    uint64_t length = stream_length(&stream);
    uint64_t pending = tree_count(stream_tree(&stream, STREAM_PENDING));
    bool exists = acknowledges ? stream_group_find(&stream, call_argument(call, 2), &group)
                               : stream.collection.key.exists;
    bool is_valid = parse_deletion(call, acknowledges ? 3 : 2, &deletion);
    size_t end = deletion.first_id + deletion.id_count;
    for (size_t i = deletion.first_id; exists && is_valid && i < end; i++)
        is_valid = call_stream_id(call, i, &id);
    if (is_valid)
        writer_array(call->out, deletion.id_count);
    for (size_t i = deletion.first_id; is_valid && i < end; i++)
        writer_integer(call->out,
                       exists && stream_id_parse(call_argument(call, i), 0, &id)
                           ? delete_entry(&stream, acknowledges ? &group : NULL, id, deletion.mode)
                           : REPLY_ABSENT);
    bool has_deleted = stream_length(&stream) < length;
    bool has_acknowledged = tree_count(stream_tree(&stream, STREAM_PENDING)) < pending;
    close_and_notify(&stream.collection, has_deleted, EVENT_XDEL);
    if (has_acknowledged && !has_deleted)
        key_notify(call->txn, &stream.collection.key, KEY_EVENT_SILENT);
}

static void xdelex(struct call *call)
{
    delete_entries(call, false);
}

static void xackdel(struct call *call)
{
    delete_entries(call, true);
}

// The arguments of XSETID.
struct counters {
    struct stream_id last_id;
    int64_t entries_added;           // -1 if the option is absent
    struct stream_id max_deleted_id; // 0-0 if the option is absent
};

static bool parse_counter_option(struct call *call, size_t i, struct counters *counters)
{
    if (i + 1 == call_count(call))
        return call_syntax_error(call);
    if (call_is(call, i, "entriesadded"))
        return parse_non_negative(call, i + 1, "entries_added must be positive",
                                  &counters->entries_added);
    if (!call_is(call, i, "maxdeletedid"))
        return call_syntax_error(call);
    if (!call_stream_id(call, i + 1, &counters->max_deleted_id))
        return false;
    return stream_id_compare(counters->last_id, counters->max_deleted_id) >= 0 ||
           call_error(call, "The ID specified in XSETID is smaller than the provided "
                            "max_deleted_entry_id");
}

static bool set_counters(struct call *call, struct stream *stream, const struct counters *counters)
{
    if (!stream->collection.key.exists)
        return call_error(call, "no such key");
    if (stream_id_compare(counters->last_id, stream->max_deleted_id) < 0)
        return call_error(call, "The ID specified in XSETID is smaller than current "
                                "max_deleted_entry_id");
    if (stream_id_compare(counters->last_id, stream_top_id(stream)) < 0)
        return call_error(call, "The ID specified in XSETID is smaller than the target stream top "
                                "item");
    if (counters->entries_added >= 0 && (uint64_t)counters->entries_added < stream_length(stream))
        return call_error(call, "The entries_added specified in XSETID is smaller than the target "
                                "stream length");
    stream->last_id = counters->last_id;
    if (counters->entries_added >= 0)
        stream->entries_added = (uint64_t)counters->entries_added;
    if (stream_id_compare(counters->max_deleted_id, STREAM_ID_MIN) > 0)
        stream->max_deleted_id = counters->max_deleted_id;
    stream_save(stream);
    call_ok(call);
    return true;
}

static void xsetid(struct call *call)
{
    struct counters counters = {.entries_added = -1};
    struct stream stream;
    if (!call_stream_id(call, 2, &counters.last_id))
        return;
    for (size_t i = 3; i < call_count(call); i += 2)
        if (!parse_counter_option(call, i, &counters))
            return;
    if (call_open_stream(call, 1, &stream))
        close_and_notify(&stream.collection, set_counters(call, &stream, &counters), EVENT_XSETID);
}

// --- reading

static void xlen(struct call *call)
{
    call_reply_size(call, VALUE_STREAM);
}

static bool parse_range_count(struct call *call, uint64_t *count)
{
    for (size_t i = 4; i < call_count(call); i += 2) {
        if (!call_is(call, i, "count") || i + 1 == call_count(call))
            return call_syntax_error(call);
        if (!call_stream_count(call, i + 1, count))
            return false;
    }
    return true;
}

static void write_range(struct call *call, bool is_reversed)
{
    struct stream_id first;
    struct stream_id last;
    struct stream stream;
    uint64_t count = UINT64_MAX;
    if (!call_range_start(call, is_reversed ? 3 : 2, &first) ||
        !call_range_end(call, is_reversed ? 2 : 3, &last) || !parse_range_count(call, &count) ||
        !call_open_stream(call, 1, &stream))
        return;
    uint64_t start = stream_count_below(&stream, first);
    uint64_t end = stream_count_through(&stream, last);
    struct rank_range range = {start, end > start ? end - start : 0};
    if (range.count > count)
        range = (struct rank_range){is_reversed ? end - count : start, count};
    if (count == 0 && stream.collection.key.exists)
        writer_null_array(call->out);
    else
        write_stream_entries(call->out, &stream, range, is_reversed);
    collection_close(&stream.collection);
}

static void xrange(struct call *call)
{
    write_range(call, false);
}

static void xrevrange(struct call *call)
{
    write_range(call, true);
}

// clang-format off
const struct command stream_commands[] = {
    {"xackdel", xackdel, -6, WRITES, {1, 1, 1},
     .syntax = "key group [KEEPREF|DELREF|ACKED] IDS numids id [id ...]",
     .summary = "Acknowledge entries of a stream and delete them"},
    {"xadd", xadd, -5, WRITES | GROWS, {1, 1, 1},
     .syntax = "key [NOMKSTREAM] [KEEPREF|DELREF|ACKED] [MAXLEN|MINID [=|~] threshold "
               "[LIMIT count]] *|id field value [field value ...]",
     .summary = "Append an entry to a stream"},
    {"xdel", xdel, -3, WRITES, {1, 1, 1}, .syntax = "key id [id ...]",
     .summary = "Delete entries of a stream"},
    {"xdelex", xdelex, -5, WRITES, {1, 1, 1},
     .syntax = "key [KEEPREF|DELREF|ACKED] IDS numids id [id ...]",
     .summary = "Delete entries of a stream, with regard to its consumer groups"},
    {"xlen", xlen, 2, READS, {1, 1, 1}, .syntax = "key",
     .summary = "Return the number of entries in a stream"},
    {"xrange", xrange, -4, READS, {1, 1, 1}, .syntax = "key start end [COUNT count]",
     .summary = "Return the entries in a range of ids"},
    {"xrevrange", xrevrange, -4, READS, {1, 1, 1}, .syntax = "key end start [COUNT count]",
     .summary = "Return the entries in a range of ids, newest first"},
    {"xsetid", xsetid, -3, WRITES | GROWS, {1, 1, 1},
     .syntax = "key last-id [ENTRIESADDED count] [MAXDELETEDID id]",
     .summary = "Set the last id and the counters of a stream"},
    {"xtrim", xtrim, -4, WRITES, {1, 1, 1},
     .syntax = "key MAXLEN|MINID [=|~] threshold [LIMIT count] [KEEPREF|DELREF|ACKED]",
     .summary = "Delete the oldest entries of a stream"},
    {0},
};
// clang-format on
