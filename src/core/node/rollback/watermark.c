#include "core/node/rollback/watermark.h"

enum {
    WATERMARK_BYTES_MAX = 40, // encoded size of one member's watermark
    WRITE_INTERVAL_US = 1000 * 1000
};

static struct slice store_key_of_watermarks(void)
{
    return slice_of_text("reach");
}

static struct slice store_key_of_missing(void)
{
    return slice_of_text("missing-writes");
}

bool watermark_lacks_data(const struct watermark *own, const struct watermark *heard)
{
    return store_position_is_before(watermark_position(own), watermark_position(heard));
}

// --- this node's watermark

void watermarks_on_map(struct watermarks *watermarks, const struct effects *effects,
                       uint64_t incarnation)
{
    if (watermarks->incarnation != incarnation)
        watermarks->named_token = effects->tokens[EFFECT_DATA];
    watermarks->incarnation = incarnation;
}

void watermarks_on_durable(const struct watermarks *watermarks, struct effects *effects,
                           uint64_t token)
{
    if (watermarks->incarnation != 0 && token > watermarks->named_token)
        effects->durable = token;
}

// --- other members' watermarks

// Returns the newest cluster map epoch that the message proves to be on the sender's disk, or 0 if
// it proves none.
static uint64_t epoch_told(const struct message *message)
{
    if (message->kind == MESSAGE_PING)
        return message->ping.kept;
    // A voter writes its vote and its current cluster map to disk before it sends the vote.
    bool votes = message->kind == MESSAGE_PROMISE || message->kind == MESSAGE_ACCEPTED;
    return votes ? message->epoch : 0;
}

void watermarks_hear(struct watermarks *watermarks, const struct map_node *from,
                     const struct message *message)
{
    struct watermark *known = &watermarks->of[from->id];
    struct watermark heard = {.incarnation = message->durable != 0 ? message->from_incarnation : 0,
                              .token = message->durable,
                              .epoch = epoch_told(message)};
    if (watermarks->store_ids[from->id] != from->store_id) {
        watermarks->store_ids[from->id] = from->store_id;
        *known = (struct watermark){0};
    }
    if (watermark_lacks_data(known, &heard)) {
        if (known->incarnation != heard.incarnation)
            // A restart is rare, so persist the watermarks at the next tick.
            watermarks->written_us = 0;
        known->incarnation = heard.incarnation;
        known->token = heard.token;
        watermarks->changed = true;
    }
    if (heard.epoch > known->epoch) {
        known->epoch = heard.epoch;
        watermarks->changed = true;
        watermarks->written_us = 0;
    }
}

bool watermarks_is_beyond(const struct watermarks *watermarks, const struct map_node *from,
                          const struct message *message)
{
    struct watermark known = watermarks_of(watermarks, from);
    return known.incarnation == message->from_incarnation && known.token > message->durable;
}

struct watermark watermarks_of(const struct watermarks *watermarks, const struct map_node *of)
{
    return watermarks->store_ids[of->id] == of->store_id ? watermarks->of[of->id]
                                                         : (struct watermark){0};
}

// --- persistence

static void encode_watermark(struct buf *out, const struct watermark *watermark)
{
    buf_append_varint(out, watermark->incarnation);
    buf_append_varint(out, watermark->token);
    buf_append_varint(out, watermark->epoch);
}

static void decode_watermark(struct cursor *in, struct watermark *out)
{
    out->incarnation = cursor_varint(in);
    out->token = cursor_varint(in);
    out->epoch = cursor_varint(in);
}

void watermarks_save_missing(struct watermarks *watermarks, struct effects *effects,
                             const struct watermark *heard)
{
    struct buf bytes;
    buf_init(&bytes, WATERMARK_BYTES_MAX);
    encode_watermark(&bytes, heard);
    effects_put(effects, EFFECT_DATA, STORE_META, store_key_of_missing(), buf_slice(&bytes));
    buf_release(&bytes);
    watermarks->missing = *heard;
}

static void remove_missing_if_passed(struct watermarks *watermarks, struct effects *effects)
{
    if (watermarks->missing.incarnation == 0 ||
        watermark_lacks_data(&watermarks->own, &watermarks->missing))
        return;
    effects_remove(effects, EFFECT_DATA, STORE_META, store_key_of_missing());
    watermarks->missing = (struct watermark){0};
}

static struct watermark load_missing(const struct store *data)
{
    struct slice bytes;
    struct watermark missing;
    if (data->ops->get(data->self, STORE_META, store_key_of_missing(), &bytes, STORE_PLAIN) !=
        ERR_OK)
        return (struct watermark){0};
    struct cursor in = cursor_of(bytes);
    decode_watermark(&in, &missing);
    return cursor_finish(&in) == ERR_OK ? missing : (struct watermark){0};
}

void watermarks_write(struct watermarks *watermarks, struct effects *effects)
{
    struct buf bytes;
    buf_init(&bytes, (NODES_MAX + 1) * WATERMARK_BYTES_MAX);
    if (watermarks->incarnation != 0)
        watermarks->own = (struct watermark){.incarnation = watermarks->incarnation,
                                             .token = effects->tokens[EFFECT_DATA]};
    buf_append_varint(&bytes, watermarks->own.incarnation);
    buf_append_varint(&bytes, watermarks->own.token);
    for (node_id id = 1; id <= NODES_MAX; id++) {
        if (watermarks->store_ids[id] == 0)
            continue;
        buf_append_u8(&bytes, id);
        buf_append_u64_be(&bytes, watermarks->store_ids[id]);
        encode_watermark(&bytes, &watermarks->of[id]);
    }
    effects_put(effects, EFFECT_DATA, STORE_META, store_key_of_watermarks(), buf_slice(&bytes));
    buf_release(&bytes);
    remove_missing_if_passed(watermarks, effects);
    watermarks->changed = false;
    watermarks->written_us = effects->now_us;
}

void watermarks_tick(struct watermarks *watermarks, struct effects *effects)
{
    if (watermarks->changed && effects->now_us >= watermarks->written_us + WRITE_INTERVAL_US)
        watermarks_write(watermarks, effects);
}

static enum err decode(struct slice bytes, struct watermarks *out)
{
    struct cursor in = cursor_of(bytes);
    out->own.incarnation = cursor_varint(&in);
    out->own.token = cursor_varint(&in);
    while (cursor_left(&in) > 0) {
        node_id id = cursor_u8(&in);
        if (id == NODE_NONE || id > NODES_MAX)
            return ERR_INVALID;
        out->store_ids[id] = cursor_u64_be(&in);
        in.failed |= out->store_ids[id] == 0;
        decode_watermark(&in, &out->of[id]);
    }
    return cursor_finish(&in);
}

void watermarks_init(struct watermarks *watermarks, const struct store *data)
{
    struct slice bytes;
    *watermarks = (struct watermarks){0};
    if (data->ops->get(data->self, STORE_META, store_key_of_watermarks(), &bytes, STORE_PLAIN) ==
            ERR_OK &&
        decode(bytes, watermarks) != ERR_OK)
        *watermarks = (struct watermarks){0};
    watermarks->missing = load_missing(data);
}
