#include "core/command/dump_stream.h"

#include "core/tree/stream_group.h"
#include "redis_format/rdb_stream.h"

// The default of Redis' stream-node-max-entries.
enum { NODE_ENTRIES = 100 };

static void append_id(struct buf *out, struct stream_id id)
{
    rdb_append_length(out, id.ms);
    rdb_append_length(out, id.sequence);
}

static void append_raw_id(struct buf *out, struct stream_id id)
{
    buf_append_u64_be(out, id.ms);
    buf_append_u64_be(out, id.sequence);
}

static void append_entry(struct buf *node, struct stream_id base, const struct tree_cursor *at)
{
    struct stream_id id = stream_id_at(at);
    struct slice value = tree_value(at);
    int64_t words = 0;
    for (struct cursor in = cursor_of(value); cursor_left(&in) > 0; words++)
        (void)cursor_counted(&in);
    listpack_append_integer(node, 0);
    listpack_append_integer(node, (int64_t)(id.ms - base.ms));
    listpack_append_integer(node, (int64_t)(id.sequence - base.sequence));
    listpack_append_integer(node, words / 2);
    for (struct cursor in = cursor_of(value); cursor_left(&in) > 0;)
        listpack_append_string(node, cursor_counted(&in));
    listpack_append_integer(node, words + 4);
}

// Appends the next `count` stream entries as one listpack node of Redis' RDB format. Each entry
// lists its own field names instead of sharing them with the node's first entry.
static void append_node(struct buf *out, struct tree_cursor *at, uint64_t count)
{
    struct stream_id base = stream_id_at(at);
    struct buf node;
    buf_init(&node, out->max);
    listpack_append_integer(&node, (int64_t)count);
    for (unsigned i = 0; i < 3; i++)
        listpack_append_integer(&node, 0);
    for (uint64_t i = 0; i < count && at->is_valid; i++) {
        append_entry(&node, base, at);
        (void)tree_next(at);
    }
    rdb_append_length(out, RDB_STREAM_ID_BYTES);
    append_raw_id(out, base);
    listpack_write(out, buf_slice(&node));
    out->overflown |= node.overflown;
    buf_release(&node);
}

static void append_entries(struct buf *out, struct stream *stream)
{
    struct tree_cursor at;
    uint64_t left = stream_length(stream);
    rdb_append_length(out, (left + NODE_ENTRIES - 1) / NODE_ENTRIES);
    for (bool more = tree_first(stream_tree(stream, STREAM_ENTRIES), &at);
         more && left > 0 && !out->overflown; more = at.is_valid) {
        uint64_t count = left < NODE_ENTRIES ? left : NODE_ENTRIES;
        append_node(out, &at, count);
        left -= count;
    }
}

// Appends the IDs of a consumer's pending (unacknowledged) entries. If `consumer` is NULL, appends
// the whole group's pending entries with their delivery times and counts.
static void append_pending(struct buf *out, const struct stream_group *group,
                           const struct stream_consumer *consumer)
{
    struct stream_span span = stream_pending(group, consumer, STREAM_ID_MIN, STREAM_ID_MAX);
    struct tree_cursor at;
    rdb_append_length(out, span.count);
    for (bool more = stream_span_first(&span, &at); more; more = stream_span_next(&span, &at)) {
        append_raw_id(out, stream_id_at(&at));
        if (consumer == NULL) {
            struct stream_delivery delivery = stream_delivery_at(group, &at);
            rdb_append_little_endian(out, delivery.time_ms, 8);
            rdb_append_length(out, delivery.count);
        }
    }
}

static void append_group(struct buf *out, const struct stream_group *group)
{
    struct stream_span span = stream_consumers(group);
    struct tree_cursor at;
    rdb_append_string(out, group->name);
    append_id(out, group->last_id);
    rdb_append_length(out, (uint64_t)group->entries_read);
    append_pending(out, group, NULL);
    rdb_append_length(out, span.count);
    for (bool more = stream_span_first(&span, &at); more; more = stream_span_next(&span, &at)) {
        struct stream_consumer consumer = stream_consumer_at(group, &at);
        rdb_append_string(out, consumer.name);
        rdb_append_little_endian(out, consumer.seen_ms, 8);
        append_pending(out, group, &consumer);
    }
}

void dump_stream(struct txn *txn, struct slice key, struct buf *out)
{
    struct stream stream;
    struct tree_cursor at;
    if (!stream_open(txn, key, &stream))
        return;
    struct tree *groups = stream_tree(&stream, STREAM_GROUPS);
    buf_append_u8(out, RDB_STREAM_2);
    append_entries(out, &stream);
    rdb_append_length(out, stream_length(&stream));
    append_id(out, stream.last_id);
    append_id(out, stream_first_id(&stream));
    append_id(out, stream.max_deleted_id);
    rdb_append_length(out, stream.entries_added);
    rdb_append_length(out, tree_count(groups));
    for (bool more = tree_first(groups, &at); more; more = tree_next(&at)) {
        struct stream_group group = stream_group_at(&stream, &at);
        append_group(out, &group);
    }
    collection_abandon(&stream.collection);
}
