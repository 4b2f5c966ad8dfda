// The pub/sub commands of transactions. A message is sent only after the commit, so the replies
// count the subscribers that this node knows of (subscribers.h).
#include "core/command/context.h"
#include "core/command/published.h"

static int64_t count(const struct call *call, enum topic_kind kind, struct slice channel)
{
    return published_is_in_scope(call->caller, channel)
               ? subscribers_count(&call->context->subscribers, kind, channel)
               : 0;
}

// For a token without a key prefix, a channel outside its scope does not fail the script. The
// client's node drops that message.
static void publish_on(struct call *call, enum topic_kind kind)
{
    struct slice channel = call_argument(call, 1);
    if (call->caller->prefix.length > 0 && !published_is_in_scope(call->caller, channel)) {
        (void)call_fail(call, ERR_FORBIDDEN);
        return;
    }
    call_publish(call, kind == TOPIC_SHARD_CHANNEL, channel, call_argument(call, 2));
    writer_integer(call->out,
                   count(call, kind, channel) +
                       (kind == TOPIC_CHANNEL ? count(call, TOPIC_PATTERN, channel) : 0));
}

static void publish(struct call *call)
{
    publish_on(call, TOPIC_CHANNEL);
}

static void spublish(struct call *call)
{
    publish_on(call, TOPIC_SHARD_CHANNEL);
}

static void numsub(struct call *call)
{
    enum topic_kind kind = call_is(call, 1, "numsub") ? TOPIC_CHANNEL : TOPIC_SHARD_CHANNEL;
    writer_array(call->out, 2 * (call_count(call) - 2));
    for (size_t i = 2; i < call_count(call); i++) {
        writer_bytes(call->out, call_argument(call, i));
        writer_integer(call->out, count(call, kind, call_argument(call, i)));
    }
}

static const struct command pubsub_subcommands[] = {
    {"pubsub|numsub", numsub, -2, 0, .syntax = "[channel ...]",
     .summary = "Count the subscribers of channels"},
    {"pubsub|shardnumsub", numsub, -2, 0, .syntax = "[channel ...]",
     .summary = "Count the subscribers of shard channels"},
    {0},
};

const struct command channel_commands[] = {
    {"publish", publish, 3, PUBLISHES, .syntax = "channel text",
     .summary = "Send a message to a channel's subscribers on all nodes"},
    {"pubsub", NULL, -2, 0, .syntax = "NUMSUB|SHARDNUMSUB [channel ...]",
     .summary = "Count subscribers", .subcommands = pubsub_subcommands},
    {"spublish", spublish, 3, PUBLISHES, .syntax = "channel text",
     .summary = "Send a message to a shard channel's subscribers on all nodes"},
    {0},
};
