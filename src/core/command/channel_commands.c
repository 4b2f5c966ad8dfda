// The pub/sub commands of transactions. A message is sent only after the commit, so the replies
// count the subscribers that this node knows of (subscribers.h).
#include "base/glob.h"
#include "core/command/context.h"
#include "core/command/published.h"

#include <stdlib.h>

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

static void list_subscribed_channels(struct call *call)
{
    if (call_count(call) > 3) {
        (void)call_arity_error(call);
        return;
    }
    enum topic_kind kind = call_is(call, 1, "channels") ? TOPIC_CHANNEL : TOPIC_SHARD_CHANNEL;
    size_t total = 0;
    size_t listed = 0;
    struct slice *names = subscribers_names(&call->context->subscribers, kind, &total);
    for (size_t i = 0; i < total; i++)
        if (published_is_in_scope(call->caller, names[i]) &&
            (call_count(call) == 2 || glob_matches(call_argument(call, 2), names[i])))
            names[listed++] = names[i];
    writer_array(call->out, listed);
    for (size_t i = 0; i < listed; i++)
        writer_bytes(call->out, names[i]);
    free(names);
}

static void numpat(struct call *call)
{
    size_t total = 0;
    int64_t visible = 0;
    struct slice *names = subscribers_names(&call->context->subscribers, TOPIC_PATTERN, &total);
    for (size_t i = 0; i < total; i++)
        visible += published_is_pattern_in_scope(call->caller, names[i]);
    writer_integer(call->out, visible);
    free(names);
}

static const struct command pubsub_subcommands[] = {
    {"pubsub|channels", list_subscribed_channels, -2, 0, .syntax = "[pattern]",
     .summary = "List the channels that have subscribers", .level = LEVEL_0_8},
    {"pubsub|numpat", numpat, 2, 0, .syntax = "",
     .summary = "Count the patterns that have subscribers", .level = LEVEL_0_8},
    {"pubsub|numsub", numsub, -2, 0, .syntax = "[channel ...]",
     .summary = "Count the subscribers of channels"},
    {"pubsub|shardchannels", list_subscribed_channels, -2, 0, .syntax = "[pattern]",
     .summary = "List the shard channels that have subscribers", .level = LEVEL_0_8},
    {"pubsub|shardnumsub", numsub, -2, 0, .syntax = "[channel ...]",
     .summary = "Count the subscribers of shard channels"},
    {0},
};

const struct command channel_commands[] = {
    {"publish", publish, 3, PUBLISHES, .syntax = "channel text",
     .summary = "Send a message to a channel's subscribers on all nodes"},
    {"pubsub", NULL, -2, 0, .syntax = "CHANNELS [pattern]|NUMSUB [channel ...]|NUMPAT",
     .summary = "Inspect the subscriptions on all nodes", .subcommands = pubsub_subcommands},
    {"spublish", spublish, 3, PUBLISHES, .syntax = "channel text",
     .summary = "Send a message to a shard channel's subscribers on all nodes"},
    {0},
};
