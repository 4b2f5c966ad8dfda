#include "core/command/dump_stream.h"

#include "core/tree/stream_group.h"
#include "redis_format/rdb_stream.h"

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

static void append_entries(struct buf *out, struct stream *stream)
{
    struct rdb_stream_node node = {0};
    struct tree_cursor at;
    buf_init(&node.entries, out->max);
    rdb_append_length(out, (stream_length(stream) + RDB_STREAM_NODE_ENTRIES - 1) /
                               RDB_STREAM_NODE_ENTRIES);
    for (bool more = tree_first(stream_tree(stream, STREAM_ENTRIES), &at);
         more && !out->overflown;) {
        struct stream_id id = stream_id_at(&at);
        rdb_stream_node_add(&node, id.ms, id.sequence, tree_value(&at));
        more = tree_next(&at);
        if (!more || node.count == RDB_STREAM_NODE_ENTRIES)
            rdb_stream_node_write(&node, out);
    }
    buf_release(&node.entries);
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
