#include "core/causal/change_cursor.h"

#include "base/base64.h"
#include "base/check.h"
#include "core/causal/baseline_codec.h"

#include <stdlib.h>

enum { FORMAT = 1, FORMAT_WITH_QUEUE };

void change_cursor_release(struct change_cursor *cursor)
{
    knowledge_release(&cursor->seen);
    knowledge_release(&cursor->tentative);
    knowledge_release(&cursor->floor);
    knowledge_release(&cursor->queue.dots);
    for (unsigned i = 0; i < CHANGE_TIMERS; i++)
        knowledge_release(&cursor->timers[i].dots);
    *cursor = (struct change_cursor){0};
}

static void encode_head(struct buf *out, const struct queue_cursor *queue)
{
    bool has_queue = !knowledge_is_empty(&queue->dots);
    buf_append_u8(out, has_queue ? FORMAT_WITH_QUEUE : FORMAT);
    if (!has_queue)
        return;
    knowledge_encode(out, &queue->dots);
    buf_append_u64_be(out, queue->generation);
    buf_append_varint(out, queue->position);
}

static void decode_head(struct cursor *in, struct queue_cursor *queue)
{
    uint8_t format = cursor_u8(in);
    if (format == FORMAT)
        return;
    knowledge_decode(in, &queue->dots);
    queue->generation = cursor_u64_be(in);
    queue->position = cursor_varint_max(in, INT64_MAX);
    in->failed |= format != FORMAT_WITH_QUEUE || knowledge_is_empty(&queue->dots);
}

static void encode_timers(struct buf *out, const struct change_timer timers[CHANGE_TIMERS])
{
    for (unsigned i = 0; i < CHANGE_TIMERS; i++) {
        if (timers[i].due_ms == 0)
            continue;
        buf_append_varint(out, i);
        buf_append_varint(out, timers[i].due_ms);
        knowledge_encode(out, &timers[i].dots);
    }
}

static void decode_timers(struct cursor *in, struct change_timer timers[CHANGE_TIMERS])
{
    for (uint64_t next = 0; cursor_left(in) > 0;) {
        uint64_t index = cursor_varint_max(in, CHANGE_TIMERS - 1);
        uint64_t due_ms = cursor_varint(in);
        in->failed |= index < next || due_ms == 0;
        if (in->failed)
            return;
        timers[index].due_ms = due_ms;
        knowledge_decode(in, &timers[index].dots);
        next = index + 1;
    }
}

// Avoids the newest baseline, which the next peer that the client asks may not have yet.
static void encode_set(struct buf *out, const struct knowledge *set,
                       struct baseline_name unresolved)
{
    baseline_name_encode(out, unresolved);
    baseline_encode_set(out, set, set->baseline != NULL ? set->baseline->parent : NULL);
}

void change_cursor_format(const struct change_cursor *cursor, struct buf *out)
{
    struct buf bytes;
    buf_init(&bytes, CHANGE_CURSOR_BYTES_MAX);
    encode_head(&bytes, &cursor->queue);
    buf_append_u64_be(&bytes, cursor->space);
    buf_append_u64_be(&bytes, cursor->digest);
    encode_set(&bytes, &cursor->seen, cursor->seen_baseline);
    knowledge_encode(&bytes, &cursor->tentative);
    encode_set(&bytes, &cursor->floor, cursor->floor_baseline);
    encode_timers(&bytes, cursor->timers);
    base64url_append(out, buf_slice(&bytes));
    out->overflown |= bytes.overflown;
    buf_release(&bytes);
}

enum err change_cursor_parse(struct slice text, struct change_cursor *out)
{
    size_t capacity = text.length < CHANGE_CURSOR_BYTES_MAX ? text.length : CHANGE_CURSOR_BYTES_MAX;
    uint8_t *bytes = memory_new(capacity + 1);
    size_t length = 0;
    bool is_text = base64url_decode(text, bytes, capacity, &length) == ERR_OK;
    struct cursor in = cursor_of(slice_of(bytes, is_text ? length : 0));
    *out = (struct change_cursor){0};
    decode_head(&in, &out->queue);
    out->space = cursor_u64_be(&in);
    out->digest = cursor_u64_be(&in);
    out->seen_baseline = baseline_name_decode(&in);
    knowledge_decode(&in, &out->seen);
    knowledge_decode(&in, &out->tentative);
    out->floor_baseline = baseline_name_decode(&in);
    knowledge_decode(&in, &out->floor);
    decode_timers(&in, out->timers);
    enum err error = cursor_finish(&in);
    free(bytes);
    if (error != ERR_OK)
        change_cursor_release(out);
    return error;
}

static bool resolve_set(struct knowledge *set, struct baseline_name *name, struct baseline *chain)
{
    struct baseline *baseline;
    if (name->depth > 0 &&
        !(baseline_find(chain, name, &baseline) && knowledge_attach(set, baseline)))
        return false;
    *name = (struct baseline_name){0};
    knowledge_rebase(set, chain);
    return true;
}

bool change_cursor_resolve(struct change_cursor *cursor, struct baseline *chain)
{
    return resolve_set(&cursor->seen, &cursor->seen_baseline, chain) &&
           resolve_set(&cursor->floor, &cursor->floor_baseline, chain);
}
