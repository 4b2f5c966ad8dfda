// XREAD and XREADGROUP, which read new entries from several streams and may wait for them.
#include "base/check.h"
#include "base/hash.h"
#include "base/integer.h"
#include "core/command/stream_call.h"

#include <stdlib.h>

// A blocked XREADGROUP runs about once per second. It updates its consumer's `seen_ms` only this
// often, because the update is a replicated write.
enum { SEEN_INTERVAL_MS = 10000 };

struct read {
    struct call *call;
    bool is_for_group;
    // The position of the group's name among the arguments, or 0 for XREAD; the consumer's name is
    // the next argument.
    size_t group;
    bool needs_no_ack;
    uint64_t count; // the maximum number of entries to return per stream
    bool may_block;
    uint64_t timeout_ms;
    size_t first_key;
    size_t key_count;
    size_t mark;    // the offset in the output buffer at which the reply starts
    size_t streams; // the number of streams in the reply
};

static size_t id_position(const struct read *read, size_t key)
{
    return key + read->key_count;
}

// --- arguments

static bool parse_block(struct read *read, size_t i)
{
    struct call *call = read->call;
    int64_t timeout_ms = 0;
    if (!integer_read(call_argument(call, i), &timeout_ms))
        return call_error(call, "timeout is not an integer or out of range");
    if (timeout_ms < 0)
        return call_error(call, "timeout is negative");
    if ((uint64_t)timeout_ms > INT64_MAX - call->txn->setting.now_ms)
        return call_error(call, "timeout is out of range");
    read->may_block = true;
    read->timeout_ms = (uint64_t)timeout_ms;
    return true;
}

static bool check_group_option(struct read *read, const char *option)
{
    if (!read->is_for_group)
        writer_error(read->call->out,
                     "ERR The %s option is only supported by XREADGROUP. You called XREAD instead.",
                     option);
    return read->is_for_group;
}

// Parses the option at `*i`, and leaves `*i` at its last argument.
static bool parse_xread_option(struct read *read, size_t *i)
{
    struct call *call = read->call;
    size_t left = call_count(call) - *i - 1;
    if (call_is(call, *i, "block") && left >= 1)
        return parse_block(read, ++*i);
    if (call_is(call, *i, "count") && left >= 1)
        return call_stream_count(call, ++*i, &read->count);
    if (call_is(call, *i, "group") && left >= 2) {
        read->group = *i + 1;
        *i += 2;
        return check_group_option(read, "GROUP");
    }
    if (!call_is(call, *i, "noack"))
        return call_syntax_error(call);
    read->needs_no_ack = true;
    return check_group_option(read, "NOACK");
}

static bool parse_xread_options(struct read *read)
{
    struct call *call = read->call;
    size_t i = 1;
    for (; i < call_count(call) && !call_is(call, i, "streams"); i++)
        if (!parse_xread_option(read, &i))
            return false;
    if (i + 1 >= call_count(call))
        return call_syntax_error(call);
    read->first_key = i + 1;
    read->key_count = (call_count(call) - read->first_key) / 2;
    if (read->count == 0)
        read->count = UINT64_MAX;
    if ((call_count(call) - read->first_key) % 2 != 0) {
        writer_error(call->out,
                     "ERR Unbalanced '%s' list of streams: for each stream key an ID or '%c' must "
                     "be specified.",
                     call->command->name, read->is_for_group ? '>' : '$');
        return false;
    }
    return !read->is_for_group || read->group != 0 ||
           call_error(call, "Missing GROUP option for XREADGROUP");
}

static bool check_id(const struct read *read, size_t i)
{
    struct call *call = read->call;
    struct stream_id id;
    if (call_is(call, i, "$"))
        return !read->is_for_group ||
               call_error(call, "The $ ID is meaningless in the context of XREADGROUP: you want to "
                                "read the history of this consumer by specifying a proper ID, or "
                                "use the > ID to get new messages. The $ ID would just return an "
                                "empty result set.");
    if (call_is(call, i, "+"))
        return !read->is_for_group ||
               call_error(call, "The + ID is meaningless in the context of XREADGROUP: you want to "
                                "read the history of this consumer by specifying a proper ID, or "
                                "use the > ID to get new messages. The + ID would just return an "
                                "empty result set.");
    if (call_is(call, i, ">"))
        return read->is_for_group ||
               call_error(call, "The > ID can be specified only when calling XREADGROUP using the "
                                "GROUP <group> <consumer> option.");
    return call_stream_id(call, i, &id);
}

// A blocked XREADGROUP fails instead, because its group is gone.
static bool passes_over(const struct read *read, size_t key)
{
    return !read->is_for_group && call_passes_over(read->call, key, VALUE_STREAM);
}

static bool open_source(const struct read *read, size_t key, struct stream *stream,
                        struct stream_group *group)
{
    if (!read->is_for_group)
        return call_open_stream(read->call, key, stream);
    return call_open_group(read->call, key, read->group, " in XREADGROUP with GROUP option", stream,
                           group);
}

// Validates all streams, groups and IDs in advance, so that the command cannot fail after it has
// changed a stream.
static bool check_sources(const struct read *read)
{
    struct stream stream;
    struct stream_group group;
    for (size_t key = read->first_key; key < read->first_key + read->key_count; key++) {
        if (passes_over(read, key))
            continue;
        if (!open_source(read, key, &stream, &group))
            return false;
        collection_close(&stream.collection);
        if (!check_id(read, id_position(read, key)))
            return false;
    }
    return true;
}

// --- replies

// Starts one stream's part of the reply by writing its key. The caller then writes the array of
// entries.
static void begin_stream(struct read *read, size_t key)
{
    if (read->call->out->version == RESP2)
        writer_array(read->call->out, 2);
    writer_bytes(read->call->out, call_argument(read->call, key));
    read->streams++;
}

static struct rank_range entries_after(struct stream *stream, struct stream_id id, uint64_t count)
{
    uint64_t first = stream_count_through(stream, id);
    uint64_t length = stream_length(stream);
    uint64_t left = length > first ? length - first : 0;
    return (struct rank_range){first, left < count ? left : count};
}

static void read_entries(struct read *read, size_t key, struct stream *stream)
{
    struct stream_id id;
    struct rank_range range = {0};
    uint64_t length = stream_length(stream);
    // The ID "+" asks for the last entry. The ID "$" fails to parse: it asks only for future
    // entries, so there is nothing to return yet.
    if (call_is(read->call, id_position(read, key), "+"))
        range = rank_range_of(-1, -1, length);
    else if (stream_id_parse(call_argument(read->call, id_position(read, key)), 0, &id))
        range = entries_after(stream, id, read->count);
    if (range.count > 0) {
        begin_stream(read, key);
        write_stream_entries(read->call->out, stream, range, false);
    }
}

// Fails the command as soon as its reply is too large to be replicated, instead of after it has
// recorded the deliveries of a whole backlog.
static bool can_deliver_more(const struct read *read)
{
    struct txn *txn = read->call->txn;
    if (writer_mark(read->call->out) - read->mark > TXN_WRITE_REPLY_BYTES_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
    return txn->error == ERR_OK;
}

static void deliver_new(struct read *read, size_t key, struct stream_group *group,
                        struct stream_consumer *consumer)
{
    struct writer *out = read->call->out;
    uint64_t now_ms = read->call->txn->setting.now_ms;
    struct rank_range range = entries_after(group->stream, group->last_id, read->count);
    struct tree_cursor at;
    size_t count = 0;
    if (range.count == 0 || !tree_at(stream_tree(group->stream, STREAM_ENTRIES), range.first, &at))
        return;
    begin_stream(read, key);
    size_t mark = writer_mark(out);
    do {
        write_stream_entry(out, &at);
        stream_group_advance(group, stream_id_at(&at));
        if (!read->needs_no_ack) {
            stream_deliver(group, consumer, group->last_id, now_ms, 1);
            consumer->active_ms = now_ms;
        }
        count++;
    } while (can_deliver_more(read) && count < range.count && tree_next(&at));
    writer_array_at(out, mark, count);
    stream_group_save(group);
}

static void redeliver(struct read *read, const struct stream_group *group,
                      const struct stream_consumer *consumer, struct stream_delivery delivery)
{
    struct writer *out = read->call->out;
    struct tree_cursor entry;
    if (stream_find(group->stream, delivery.id, &entry)) {
        write_stream_entry(out, &entry);
        stream_deliver(group, consumer, delivery.id, read->call->txn->setting.now_ms,
                       delivery.count + 1);
        return;
    }
    writer_array(out, 2);
    write_stream_id(out, delivery.id);
    writer_null_array(out);
}

// Redelivers the consumer's pending (unacknowledged) entries, starting at the ID `first`.
static void deliver_history(struct read *read, size_t key, const struct stream_group *group,
                            const struct stream_consumer *consumer, struct stream_id first)
{
    struct stream_span pending = stream_pending(group, consumer, first, STREAM_ID_MAX);
    struct tree_cursor at;
    size_t count = 0;
    begin_stream(read, key);
    size_t mark = writer_mark(read->call->out);
    // The cursor stays valid during the loop, because a redelivery does not modify the tree that it
    // iterates over (STREAM_CONSUMER_PENDING).
    for (bool more = stream_span_first(&pending, &at); more;
         more = can_deliver_more(read) && count < read->count && stream_span_next(&pending, &at)) {
        redeliver(read, group, consumer, stream_delivery_at(group, &at));
        count++;
    }
    writer_array_at(read->call->out, mark, count);
}

// Runs XREADGROUP on one stream. Creates the consumer if it does not exist, and returns true in
// that case.
static bool read_as_consumer(struct read *read, size_t key, struct stream_group *group)
{
    struct call *call = read->call;
    struct slice name = call_argument(call, read->group + 1);
    struct stream_consumer consumer;
    struct stream_id id;
    size_t streams = read->streams;
    bool is_new = !stream_consumer_find(group, name, &consumer);
    if (is_new)
        consumer = stream_consumer_new(group, name);
    // An explicit ID asks for the consumer's pending entries, and ">" asks for new entries. As in
    // Redis, the largest possible ID is treated like ">".
    if (stream_id_parse(call_argument(call, id_position(read, key)), 0, &id) &&
        stream_id_increment(&id))
        deliver_history(read, key, group, &consumer, id);
    else
        deliver_new(read, key, group, &consumer);
    if (is_new || read->streams > streams || !read->may_block ||
        call_elapsed_ms(call, consumer.seen_ms) >= SEEN_INTERVAL_MS) {
        consumer.seen_ms = call->txn->setting.now_ms;
        stream_consumer_save(group, &consumer);
    }
    return is_new;
}

// --- blocking

static bool is_relative_id(const struct call *call, size_t i)
{
    return call_is(call, i, "$") || call_is(call, i, "+");
}

// Blocks an XREAD. The ID "$", and "+" for an empty stream, mean the stream's last ID at the time
// of the first attempt, so they are replaced with that ID in the command that is retried.
static void block_with_resolved_ids(const struct read *read)
{
    struct call *call = read->call;
    struct slice *items = memory_copy(call->arguments.items, call_count(call) * sizeof *items);
    char(*texts)[STREAM_ID_TEXT_BYTES_MAX] = memory_zeroed(read->key_count, sizeof *texts);
    struct stream stream;
    for (size_t i = 0; i < read->key_count; i++) {
        size_t key = read->first_key + i;
        if (is_relative_id(call, id_position(read, key)) &&
            stream_open(call->txn, call_argument(call, key), &stream)) {
            items[id_position(read, key)] = stream_id_format(stream.last_id, texts[i]);
            collection_close(&stream.collection);
        }
    }
    call_block_as(call, (struct arguments){items, call_count(call)}, read->timeout_ms);
    free(texts);
    free(items);
}

static void block(const struct read *read)
{
    for (size_t i = id_position(read, read->first_key); i < call_count(read->call); i++) {
        if (is_relative_id(read->call, i)) {
            block_with_resolved_ids(read);
            return;
        }
    }
    call_block(read->call, read->first_key, read->key_count, read->timeout_ms);
    if (read->is_for_group)
        read->call->txn->wait_group = hash64(call_argument(read->call, read->group), 0);
}

static void read_streams(struct call *call, bool is_for_group)
{
    struct read read = {.call = call, .is_for_group = is_for_group, .mark = writer_mark(call->out)};
    struct stream stream;
    struct stream_group group;
    if (!parse_xread_options(&read) || !check_sources(&read))
        return;
    for (size_t key = read.first_key; key < read.first_key + read.key_count; key++) {
        if (passes_over(&read, key))
            continue;
        if (!open_source(&read, key, &stream, &group))
            return;
        if (!is_for_group)
            read_entries(&read, key, &stream);
        close_and_notify(&stream.collection, is_for_group && read_as_consumer(&read, key, &group),
                         EVENT_XGROUP_CREATECONSUMER);
    }
    if (read.streams == 0)
        writer_null_array(call->out);
    else if (call->out->version == RESP3)
        writer_map_at(call->out, read.mark, read.streams);
    else
        writer_array_at(call->out, read.mark, read.streams);
    if (read.streams == 0 && read.may_block)
        block(&read);
}

static void xread(struct call *call)
{
    read_streams(call, false);
}

static void xreadgroup(struct call *call)
{
    read_streams(call, true);
}

// The keys are the first half of the arguments after STREAMS.
static struct key_range find_streams(struct arguments arguments)
{
    size_t i = 1;
    while (i < arguments.count && !argument_is(arguments.items[i], "streams"))
        i += argument_is(arguments.items[i], "group") ? 3 : 1;
    if (i + 2 >= arguments.count)
        return (struct key_range){0};
    return (struct key_range){(int)i + 1, (int)(i + (arguments.count - i - 1) / 2), 1};
}

// clang-format off
const struct command stream_read_commands[] = {
    {"xread", xread, -4, READS | BLOCKS, .more_keys = find_streams,
     .syntax = "[COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]",
     .summary = "Return the entries after the given ids, optionally waiting for them"},
    {"xreadgroup", xreadgroup, -7, WRITES | BLOCKS | RECHECKS, .more_keys = find_streams,
     .syntax = "GROUP group consumer [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key "
               "[key ...] id [id ...]",
     .summary = "Deliver new or pending entries to a consumer, optionally waiting for them"},
    {0},
};
// clang-format on
