#include "core/command/published.h"

#include "base/glob.h"
#include "core/command/scripts.h"
#include "core/txn/message_record.h"

bool published_is_sentinel_channel(struct slice channel)
{
    return slice_equal(channel, slice_of_text("+switch-master")) ||
           slice_equal(channel, slice_of_text("+slave"));
}

static bool has_channels(const struct caller *caller, struct slice channel, bool is_prefix)
{
    return (!caller->limits_channels && caller->prefix.length == 0) ||
           permit_has_channel(caller->has_only_pubsub ? slice_of(NULL, 0) : caller->prefix,
                              caller->pubsub, channel, is_prefix);
}

bool published_is_in_scope(const struct caller *caller, struct slice channel)
{
    return has_channels(caller, channel, false);
}

bool published_is_pattern_in_scope(const struct caller *caller, struct slice pattern)
{
    struct slice literal = glob_prefix(pattern);
    return has_channels(caller, literal, literal.length < pattern.length);
}

bool published_is_allowed(const struct caller *caller, struct slice channel)
{
    return published_is_in_scope(caller, channel) && !published_is_sentinel_channel(channel) &&
           !(caller->limits_channels && slice_begins(channel, slice_of_text(NOTICE_START)));
}

// A message that stays loses its text, so that it cannot pass for the ID of a record.
static void move_allowed(const struct caller *caller, enum topic_kind kind, struct buf *messages,
                         struct buf *record)
{
    struct buf all = *messages;
    buf_init(messages, all.max);
    for (struct cursor in = cursor_of(buf_slice(&all)); cursor_left(&in) > 0;) {
        struct slice channel = cursor_counted(&in);
        struct slice text = cursor_counted(&in);
        if (published_is_allowed(caller, channel) &&
            !slice_equal(channel, slice_of_text(SCRIPTS_FLUSH_CHANNEL))) {
            buf_append_u8(record, kind == TOPIC_SHARD_CHANNEL);
            buf_append_counted(record, channel);
            buf_append_counted(record, text);
        } else {
            buf_append_counted(messages, channel);
            buf_append_counted(messages, slice_of(NULL, 0));
        }
    }
    buf_release(&all);
}

void published_commit(struct call *call)
{
    struct call_effects *effects = call->effects;
    struct buf bytes;
    if (effects->messages.length + effects->shard_messages.length == 0 ||
        !call->txn->setting.commits_messages || call->txn->error != ERR_OK)
        return;
    buf_init(&bytes, MESSAGE_RECORD_BYTES_MAX);
    move_allowed(call->caller, TOPIC_CHANNEL, &effects->messages, &bytes);
    move_allowed(call->caller, TOPIC_SHARD_CHANNEL, &effects->shard_messages, &bytes);
    if (bytes.overflown) {
        txn_fail(call->txn, ERR_TOO_LARGE);
    } else if (bytes.length > 0) {
        struct message_id id = txn_publish(call->txn, buf_slice(&bytes));
        buf_clear(&bytes);
        message_id_encode(&bytes, id);
        call_publish(call, false, slice_of_text(PUBLISHED_ID_CHANNEL), buf_slice(&bytes));
    }
    buf_release(&bytes);
}

bool published_next(struct cursor *in, struct published_message *out)
{
    out->kind = cursor_u8(in) != 0 ? TOPIC_SHARD_CHANNEL : TOPIC_CHANNEL;
    out->channel = cursor_counted(in);
    out->text = cursor_counted(in);
    return !in->failed;
}
