// XGROUP, which manages consumer groups and their consumers.
#include "core/command/help.h"
#include "core/command/stream_call.h"

// The options of XGROUP CREATE and XGROUP SETID.
struct options {
    bool may_create_stream;
    int64_t entries_read;
};

static bool parse_group_options(struct call *call, bool is_create, struct options *out)
{
    *out = (struct options){.entries_read = STREAM_COUNT_UNKNOWN};
    for (size_t i = 5; i < call_count(call); i++) {
        if (is_create && call_is(call, i, "mkstream"))
            out->may_create_stream = true;
        else if (!call_is(call, i, "entriesread") || i + 1 == call_count(call))
            return call_subcommand_error(call, "XGROUP");
        else if (!call_integer(call, ++i, &out->entries_read))
            return false;
        if (out->entries_read < STREAM_COUNT_UNKNOWN)
            return call_error(call, "value for ENTRIESREAD must be positive or -1");
    }
    return true;
}

static bool open_stream(struct call *call, bool may_create, struct stream *stream)
{
    if (!call_open_stream(call, 2, stream))
        return false;
    if (may_create || stream->collection.key.exists)
        return true;
    collection_close(&stream->collection);
    return call_error(call, "The XGROUP subcommand requires the key to exist. Note that for CREATE "
                            "you may want to use the MKSTREAM option to create an empty stream "
                            "automatically.");
}

static bool parse_last_id(struct call *call, const struct stream *stream, struct stream_id *out)
{
    *out = stream->last_id;
    return call_is(call, 4, "$") || call_stream_id(call, 4, out);
}

static bool create_group(struct call *call, struct stream *stream, const struct options *options)
{
    struct stream_group group;
    struct stream_id id;
    if (!parse_last_id(call, stream, &id))
        return false;
    if (stream_group_find(stream, call_argument(call, 3), &group)) {
        writer_error(call->out, "BUSYGROUP Consumer Group name already exists");
        return false;
    }
    group = stream_group_new(stream, call_argument(call, 3));
    group.last_id = id;
    group.entries_read = options->entries_read;
    stream_group_save(&group);
    call_ok(call);
    return true;
}

static void xgroup_create(struct call *call)
{
    struct options options;
    struct stream stream;
    if (parse_group_options(call, true, &options) &&
        open_stream(call, options.may_create_stream, &stream))
        close_and_notify(&stream.collection, create_group(call, &stream, &options),
                         EVENT_XGROUP_CREATE);
}

static bool set_last_id(struct call *call, struct stream *stream, const struct options *options)
{
    struct stream_group group;
    if (!call_find_group(call, stream, &group))
        return false;
    if (call_is(call, 4, "-") || call_is(call, 4, "+"))
        group.last_id = call_is(call, 4, "-") ? STREAM_ID_MIN : STREAM_ID_MAX;
    else if (!parse_last_id(call, stream, &group.last_id))
        return false;
    group.entries_read = options->entries_read;
    stream_group_save(&group);
    call_ok(call);
    return true;
}

static void xgroup_setid(struct call *call)
{
    struct options options;
    struct stream stream;
    if (parse_group_options(call, false, &options) && open_stream(call, false, &stream))
        close_and_notify(&stream.collection, set_last_id(call, &stream, &options),
                         EVENT_XGROUP_SETID);
}

static void xgroup_destroy(struct call *call)
{
    struct stream stream;
    struct stream_group group;
    if (!open_stream(call, false, &stream))
        return;
    bool exists = stream_group_find(&stream, call_argument(call, 3), &group);
    if (exists)
        stream_group_remove(&group);
    close_and_notify(&stream.collection, exists, EVENT_XGROUP_DESTROY);
    writer_integer(call->out, exists);
}

static bool create_consumer(struct call *call, struct stream *stream)
{
    struct stream_group group;
    struct stream_consumer consumer;
    if (!call_find_group(call, stream, &group))
        return false;
    bool is_new = !stream_consumer_find(&group, call_argument(call, 4), &consumer);
    if (is_new) {
        consumer = stream_consumer_new(&group, call_argument(call, 4));
        stream_consumer_save(&group, &consumer);
    }
    writer_integer(call->out, is_new);
    return is_new;
}

static void xgroup_createconsumer(struct call *call)
{
    struct stream stream;
    if (open_stream(call, false, &stream))
        close_and_notify(&stream.collection, create_consumer(call, &stream),
                         EVENT_XGROUP_CREATECONSUMER);
}

static bool delete_consumer(struct call *call, struct stream *stream)
{
    struct stream_group group;
    struct stream_consumer consumer;
    if (!call_find_group(call, stream, &group))
        return false;
    bool exists = stream_consumer_find(&group, call_argument(call, 4), &consumer);
    writer_integer(call->out, exists ? (int64_t)stream_consumer_remove(&group, &consumer) : 0);
    return exists;
}

static void xgroup_delconsumer(struct call *call)
{
    struct stream stream;
    if (open_stream(call, false, &stream))
        close_and_notify(&stream.collection, delete_consumer(call, &stream),
                         EVENT_XGROUP_DELCONSUMER);
}

// clang-format off
static const struct command group_subcommands[] = {
    {"xgroup|create", xgroup_create, -5, WRITES | GROWS, {2, 2, 1},
     .syntax = "key group id|$ [MKSTREAM] [ENTRIESREAD count]",
     .summary = "Create a consumer group"},
    {"xgroup|createconsumer", xgroup_createconsumer, 5, WRITES | GROWS, {2, 2, 1},
     .syntax = "key group consumer",
     .summary = "Create a consumer"},
    {"xgroup|delconsumer", xgroup_delconsumer, 5, WRITES, {2, 2, 1},
     .syntax = "key group consumer",
     .summary = "Delete a consumer and its pending entries"},
    {"xgroup|destroy", xgroup_destroy, 4, WRITES, {2, 2, 1}, .syntax = "key group",
     .summary = "Delete a consumer group"},
    {"xgroup|setid", xgroup_setid, -5, WRITES, {2, 2, 1},
     .syntax = "key group id|$ [ENTRIESREAD count]",
     .summary = "Set the last delivered id of a consumer group"},
    HELP_SUBCOMMAND("xgroup"),
    {0},
};

const struct command stream_group_commands[] = {
    {"xgroup", NULL, -2, .syntax = "subcommand [argument ...]",
     .summary = "Manage consumer groups", .subcommands = group_subcommands},
    {0},
};
// clang-format on
