// XINFO, which describes a stream, its consumer groups and their consumers.
#include "core/command/help.h"
#include "core/command/stream_call.h"

enum { FULL_DEFAULT_COUNT = 10, ENTRIES_PER_REDIS_NODE = 100 };

static void write_number_field(struct writer *out, const char *name, uint64_t value)
{
    writer_text(out, name);
    writer_integer(out, (int64_t)value);
}

static void write_counter_field(struct writer *out, const char *name, int64_t value)
{
    writer_text(out, name);
    if (value == STREAM_COUNT_UNKNOWN)
        writer_null(out);
    else
        writer_integer(out, value);
}

static void write_id_field(struct writer *out, const char *name, struct stream_id id)
{
    writer_text(out, name);
    write_stream_id(out, id);
}

// Starts a map reply with `count` fields, and writes its first field, "name".
static void begin_named(struct writer *out, size_t count, struct slice name)
{
    writer_map(out, count);
    writer_text(out, "name");
    writer_bytes(out, name);
}

static void write_progress_fields(struct writer *out, const struct stream_group *group)
{
    write_id_field(out, "last-delivered-id", group->last_id);
    write_counter_field(out, "entries-read", group->entries_read);
    write_counter_field(out, "lag", stream_group_lag(group));
}

static struct stream_span all_pending(const struct stream_group *group,
                                      const struct stream_consumer *consumer)
{
    return stream_pending(group, consumer, STREAM_ID_MIN, STREAM_ID_MAX);
}

static bool open_existing_stream(struct call *call, struct stream *stream)
{
    if (!call_open_stream(call, 2, stream))
        return false;
    if (stream->collection.key.exists)
        return true;
    collection_close(&stream->collection);
    return call_error(call, "no such key");
}

// --- XINFO GROUPS and XINFO CONSUMERS

static void xinfo_groups(struct call *call)
{
    struct stream stream;
    struct tree_cursor at;
    if (!open_existing_stream(call, &stream))
        return;
    struct tree *groups = stream_tree(&stream, STREAM_GROUPS);
    writer_array(call->out, tree_count(groups));
    for (bool more = tree_first(groups, &at); more; more = tree_next(&at)) {
        struct stream_group group = stream_group_at(&stream, &at);
        begin_named(call->out, 6, group.name);
        write_number_field(call->out, "consumers", stream_consumers(&group).count);
        write_number_field(call->out, "pending", all_pending(&group, NULL).count);
        write_progress_fields(call->out, &group);
    }
    collection_close(&stream.collection);
}

static void write_consumers(struct call *call, const struct stream_group *group)
{
    struct stream_span left = stream_consumers(group);
    struct tree_cursor at;
    writer_array(call->out, left.count);
    for (bool more = stream_span_first(&left, &at); more; more = stream_span_next(&left, &at)) {
        struct stream_consumer consumer = stream_consumer_at(group, &at);
        begin_named(call->out, 4, consumer.name);
        write_number_field(call->out, "pending", all_pending(group, &consumer).count);
        write_number_field(call->out, "idle", call_elapsed_ms(call, consumer.seen_ms));
        writer_text(call->out, "inactive");
        writer_integer(call->out, consumer.active_ms == 0
                                      ? -1
                                      : (int64_t)call_elapsed_ms(call, consumer.active_ms));
    }
}

static void xinfo_consumers(struct call *call)
{
    struct stream stream;
    struct stream_group group;
    if (!open_existing_stream(call, &stream))
        return;
    if (call_find_group(call, &stream, &group))
        write_consumers(call, &group);
    collection_close(&stream.collection);
}

// --- XINFO STREAM

// Lists up to `count` pending entries of a consumer, or of the group if `consumer` is NULL.
static void write_pending_fields(struct writer *out, const struct stream_group *group,
                                 const struct stream_consumer *consumer, uint64_t count)
{
    struct stream_span left = all_pending(group, consumer);
    struct tree_cursor at;
    write_number_field(out, "pel-count", left.count);
    if (left.count > count)
        left.count = count;
    writer_text(out, "pending");
    writer_array(out, left.count);
    for (bool more = stream_span_first(&left, &at); more; more = stream_span_next(&left, &at)) {
        struct stream_delivery delivery = stream_delivery_at(group, &at);
        writer_array(out, consumer == NULL ? 4 : 3);
        write_stream_id(out, delivery.id);
        if (consumer == NULL)
            writer_bytes(out, delivery.consumer_name);
        writer_integer(out, (int64_t)delivery.time_ms);
        writer_integer(out, (int64_t)delivery.count);
    }
}

static void write_full_group(struct writer *out, const struct stream_group *group, uint64_t count)
{
    struct stream_span left = stream_consumers(group);
    struct tree_cursor at;
    begin_named(out, 7, group->name);
    write_progress_fields(out, group);
    write_pending_fields(out, group, NULL, count);
    writer_text(out, "consumers");
    writer_array(out, left.count);
    for (bool more = stream_span_first(&left, &at); more; more = stream_span_next(&left, &at)) {
        struct stream_consumer consumer = stream_consumer_at(group, &at);
        begin_named(out, 5, consumer.name);
        write_number_field(out, "seen-time", consumer.seen_ms);
        writer_text(out, "active-time");
        writer_integer(out, consumer.active_ms == 0 ? -1 : (int64_t)consumer.active_ms);
        write_pending_fields(out, group, &consumer, count);
    }
}

static void write_common_fields(struct writer *out, struct stream *stream)
{
    uint64_t length = stream_length(stream);
    // Brusio has no radix tree, but clients parse these fields. They approximate Redis' values.
    uint64_t nodes = (length + ENTRIES_PER_REDIS_NODE - 1) / ENTRIES_PER_REDIS_NODE;
    write_number_field(out, "length", length);
    write_number_field(out, "radix-tree-keys", nodes);
    write_number_field(out, "radix-tree-nodes", nodes + 1);
    write_id_field(out, "last-generated-id", stream->last_id);
    write_id_field(out, "max-deleted-entry-id", stream->max_deleted_id);
    write_number_field(out, "entries-added", stream->entries_added);
    write_id_field(out, "recorded-first-entry-id", stream_first_id(stream));
}

static void write_full(struct writer *out, struct stream *stream, uint64_t count)
{
    struct tree *groups = stream_tree(stream, STREAM_GROUPS);
    struct tree_cursor at;
    uint64_t length = stream_length(stream);
    writer_map(out, 9);
    write_common_fields(out, stream);
    writer_text(out, "entries");
    write_stream_entries(out, stream, (struct rank_range){0, length < count ? length : count},
                         false);
    writer_text(out, "groups");
    writer_array(out, tree_count(groups));
    for (bool more = tree_first(groups, &at); more; more = tree_next(&at)) {
        struct stream_group group = stream_group_at(stream, &at);
        write_full_group(out, &group, count);
    }
}

static void write_entry_field(struct writer *out, const char *name, struct stream *stream,
                              uint64_t rank)
{
    struct tree_cursor at;
    writer_text(out, name);
    if (rank < stream_length(stream) && tree_at(stream_tree(stream, STREAM_ENTRIES), rank, &at))
        write_stream_entry(out, &at);
    else
        writer_null(out);
}

static void write_xinfo_summary(struct writer *out, struct stream *stream)
{
    writer_map(out, 10);
    write_common_fields(out, stream);
    write_number_field(out, "groups", tree_count(stream_tree(stream, STREAM_GROUPS)));
    write_entry_field(out, "first-entry", stream, 0);
    write_entry_field(out, "last-entry", stream, stream_length(stream) - 1);
}

// Parses "FULL [COUNT count]".
static bool parse_full(struct call *call, uint64_t *out)
{
    int64_t count = FULL_DEFAULT_COUNT;
    bool has_count = call_count(call) == 6 && call_is(call, 4, "count");
    if (!call_is(call, 3, "full") || (call_count(call) != 4 && !has_count))
        return call_subcommand_error(call, "XINFO");
    if (has_count && !call_integer(call, 5, &count))
        return false;
    *out = count < 0 ? FULL_DEFAULT_COUNT : (uint64_t)count;
    if (*out == 0)
        *out = UINT64_MAX;
    return true;
}

static void xinfo_stream(struct call *call)
{
    struct stream stream;
    uint64_t count = 0;
    if (!open_existing_stream(call, &stream))
        return;
    if (call_count(call) == 3)
        write_xinfo_summary(call->out, &stream);
    else if (parse_full(call, &count))
        write_full(call->out, &stream, count);
    collection_close(&stream.collection);
}

// clang-format off
static const struct command xinfo_subcommands[] = {
    {"xinfo|consumers", xinfo_consumers, 4, READS, {2, 2, 1}, .syntax = "key group",
     .summary = "Describe the consumers of a group"},
    {"xinfo|groups", xinfo_groups, 3, READS, {2, 2, 1}, .syntax = "key",
     .summary = "Describe the consumer groups of a stream"},
    {"xinfo|stream", xinfo_stream, -3, READS, {2, 2, 1}, .syntax = "key [FULL [COUNT count]]",
     .summary = "Describe a stream"},
    HELP_SUBCOMMAND("xinfo"),
    {0},
};

const struct command stream_info_commands[] = {
    {"xinfo", NULL, -2, .syntax = "subcommand [argument ...]",
     .summary = "Describe streams and their consumer groups", .subcommands = xinfo_subcommands},
    {0},
};
// clang-format on
