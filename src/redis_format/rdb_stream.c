#include "redis_format/rdb_stream.h"

#include <stdlib.h>

// The indexes of a stream's trees. They must match enum stream_tree in core/tree/stream.h.
enum { ENTRIES, GROUPS, CONSUMERS, PENDING, CONSUMER_PENDING };

struct id {
    uint64_t ms;
    uint64_t sequence;
};

struct delivery {
    struct id id;
    uint64_t time_ms;
    uint64_t count;
};

struct stream_reader {
    struct rdb_items *items;
    struct rdb_reader *reader;
    uint64_t rdb_type;
    struct id top_id; // the ID of the last entry read
    uint64_t length;
    uint64_t next_number;  // the number to assign to the next group or consumer
    struct buf deliveries; // the pending entries of the current group, in the order of their ids
    struct buf name;       // the name of the current consumer
    bool has_nameless;     // the current group has a consumer whose name is empty
    uint64_t nameless;     // the number assigned to the consumer with the empty name
};

// Compares two stream IDs, for qsort and bsearch. It also works on structs whose first field is an
// ID.
static int compare_ids(const void *left, const void *right)
{
    const struct id *a = left;
    const struct id *b = right;
    if (a->ms != b->ms)
        return a->ms < b->ms ? -1 : 1;
    return (a->sequence > b->sequence) - (a->sequence < b->sequence);
}

static struct id decode_id(struct rdb_reader *reader, struct slice bytes)
{
    struct cursor in = cursor_of(bytes);
    struct id id = {.ms = cursor_u64_be(&in)};
    id.sequence = cursor_u64_be(&in);
    (void)rdb_require(reader, cursor_finish(&in) == ERR_OK);
    return id;
}

static struct id read_id(struct rdb_reader *reader)
{
    struct id id = {.ms = rdb_read_length(reader)};
    id.sequence = rdb_read_length(reader);
    return id;
}

static void append_key_id(struct buf *key, struct id id)
{
    buf_append_u64_be(key, id.ms);
    buf_append_u64_be(key, id.sequence);
}

static void append_value_id(struct buf *value, struct id id)
{
    buf_append_varint(value, id.ms);
    buf_append_varint(value, id.sequence);
}

// --- entries

// Reads one stream entry from the listpack `node`. `id` is the node's base ID. `header` points at
// the field count in the node's header, whose field names the entry may reuse.
static void read_entry(struct stream_reader *stream, struct id id, struct packed header,
                       struct packed *node)
{
    struct rdb_items *items = stream->items;
    uint64_t flags = (uint64_t)packed_next_integer(node);
    bool is_live = (flags & RDB_ENTRY_DELETED) == 0;
    struct packed *fields = (flags & RDB_ENTRY_SAME_FIELDS) != 0 ? &header : node;
    id.ms += (uint64_t)packed_next_integer(node);
    id.sequence += (uint64_t)packed_next_integer(node);
    int64_t count = packed_next_integer(fields);
    for (int64_t i = 0; i < count && !node->in.failed; i++) {
        struct slice field = packed_next(fields);
        if (is_live)
            buf_append_counted(&items->content, field);
        struct slice value = packed_next(node);
        if (is_live)
            buf_append_counted(&items->content, value);
    }
    (void)packed_next_integer(node);
    if (!rdb_require(stream->reader, count > 0 && !node->in.failed) || !is_live)
        return;
    (void)rdb_require(stream->reader, compare_ids(&id, &stream->top_id) > 0);
    stream->top_id = id;
    stream->length++;
    append_key_id(&items->key, id);
    rdb_items_emit(items, ENTRIES);
}

static void read_node(struct stream_reader *stream)
{
    rdb_read_string(stream->reader, &stream->name);
    struct id base = decode_id(stream->reader, buf_slice(&stream->name));
    struct packed node = rdb_items_read_packed(stream->items, PACKING_LISTPACK);
    if (stream->items->value->is_too_large)
        return;
    (void)packed_next_integer(&node);
    (void)packed_next_integer(&node);
    struct packed header = node;
    for (int64_t left = packed_next_integer(&node); left > 0 && !node.in.failed; left--)
        (void)packed_next(&node);
    (void)packed_next_integer(&node);
    while (rdb_require(stream->reader, !node.in.failed) && packed_has_more(&node))
        read_entry(stream, base, header, &node);
}

// --- consumer groups

static size_t count_deliveries(const struct stream_reader *stream)
{
    return stream->deliveries.length / sizeof(struct delivery);
}

static void read_deliveries(struct stream_reader *stream)
{
    struct rdb_reader *reader = stream->reader;
    buf_clear(&stream->deliveries);
    for (uint64_t left = rdb_read_length(reader); left > 0 && reader->error == ERR_OK; left--) {
        struct delivery delivery;
        delivery.id = decode_id(reader, rdb_read_bytes(reader, RDB_STREAM_ID_BYTES));
        delivery.time_ms = rdb_read_little_endian(reader, 8);
        delivery.count = rdb_read_length(reader);
        buf_append(&stream->deliveries, &delivery, sizeof delivery);
    }
    if (count_deliveries(stream) > 1)
        qsort(stream->deliveries.bytes, count_deliveries(stream), sizeof(struct delivery),
              compare_ids);
}

static void read_pending(struct stream_reader *stream, uint64_t group, uint64_t consumer)
{
    struct rdb_items *items = stream->items;
    struct id id = decode_id(stream->reader, rdb_read_bytes(stream->reader, RDB_STREAM_ID_BYTES));
    const struct delivery *delivery =
        count_deliveries(stream) == 0
            ? NULL
            : bsearch(&id, stream->deliveries.bytes, count_deliveries(stream), sizeof *delivery,
                      compare_ids);
    if (delivery == NULL) {
        rdb_fail(stream->reader, ERR_INVALID);
        return;
    }
    buf_append_u64_be(&items->key, group);
    append_key_id(&items->key, id);
    buf_append_varint(&items->content, consumer);
    buf_append_varint(&items->content, delivery->time_ms);
    buf_append_varint(&items->content, delivery->count);
    buf_append_slice(&items->content, buf_slice(&stream->name));
    rdb_items_emit(items, PENDING);
    buf_append_u64_be(&items->key, group);
    buf_append_u64_be(&items->key, consumer);
    append_key_id(&items->key, id);
    rdb_items_emit(items, CONSUMER_PENDING);
}

// Emits the item for the consumer named `stream->name`, and returns the number assigned to it.
static uint64_t emit_consumer(struct stream_reader *stream, uint64_t group, uint64_t seen_ms,
                              uint64_t active_ms)
{
    struct rdb_items *items = stream->items;
    uint64_t number = stream->next_number++;
    if (stream->name.length == 0) {
        stream->has_nameless = true;
        stream->nameless = number;
    }
    buf_append_u64_be(&items->key, group);
    buf_append_slice(&items->key, buf_slice(&stream->name));
    buf_append_varint(&items->content, number);
    buf_append_varint(&items->content, seen_ms);
    buf_append_varint(&items->content, active_ms == UINT64_MAX ? 0 : active_ms);
    rdb_items_emit(items, CONSUMERS);
    return number;
}

// Reads one consumer and its pending entries. Returns the number of those entries.
static uint64_t read_consumer(struct stream_reader *stream, uint64_t group)
{
    struct rdb_reader *reader = stream->reader;
    rdb_read_string(reader, &stream->name);
    stream->items->value->is_too_large |= stream->name.overflown;
    uint64_t seen_ms = rdb_read_little_endian(reader, 8);
    uint64_t active_ms =
        stream->rdb_type >= RDB_STREAM_3 ? rdb_read_little_endian(reader, 8) : seen_ms;
    uint64_t number = emit_consumer(stream, group, seen_ms, active_ms);
    uint64_t count = rdb_read_length(reader);
    for (uint64_t i = 0; i < count && reader->error == ERR_OK; i++)
        read_pending(stream, group, number);
    return count;
}

// Reads the pending entries that XNACK has released, and returns their number. They have no owner
// in Redis. Here they go to the consumer with the empty name, from which others can claim them.
static uint64_t read_released(struct stream_reader *stream, uint64_t group)
{
    uint64_t count = rdb_read_length(stream->reader);
    buf_clear(&stream->name);
    if (count > 0 && !stream->has_nameless)
        (void)emit_consumer(stream, group, 0, 0);
    for (uint64_t i = 0; i < count && stream->reader->error == ERR_OK; i++)
        read_pending(stream, group, stream->nameless);
    return count;
}

static void read_group(struct stream_reader *stream)
{
    struct rdb_items *items = stream->items;
    struct rdb_reader *reader = stream->reader;
    uint64_t number = stream->next_number++;
    uint64_t pending = 0;
    rdb_read_string(reader, &items->key);
    buf_append_varint(&items->content, number);
    append_value_id(&items->content, read_id(reader));
    // Redis stores the group's read count as -1 if it is unknown.
    uint64_t entries_read = stream->rdb_type == RDB_STREAM_1 ? UINT64_MAX : rdb_read_length(reader);
    buf_append_varint(&items->content, entries_read + 1);
    rdb_items_emit(items, GROUPS);
    read_deliveries(stream);
    stream->has_nameless = false;
    for (uint64_t left = rdb_read_length(reader); left > 0 && reader->error == ERR_OK; left--)
        pending += read_consumer(stream, number);
    if (stream->rdb_type >= RDB_STREAM_5)
        pending += read_released(stream, number);
    (void)rdb_require(reader, pending == count_deliveries(stream));
}

// Skips the ids with which XADD IDMP recognizes a repeated entry. Returns true if there are any.
static bool skip_producers(struct rdb_reader *reader)
{
    (void)rdb_read_length(reader); // how long idempotency IDs are kept
    (void)rdb_read_length(reader); // how many idempotency IDs are kept
    uint64_t count = rdb_read_length(reader);
    for (uint64_t i = 0; i < count && reader->error == ERR_OK; i++) {
        rdb_skip_string(reader);
        for (uint64_t left = rdb_read_length(reader); left > 0 && reader->error == ERR_OK; left--) {
            rdb_skip_string(reader);
            (void)read_id(reader);
        }
    }
    (void)rdb_read_length(reader); // the number of idempotency IDs ever added
    (void)rdb_read_length(reader); // the number of duplicate entries detected
    return count > 0;
}

void rdb_stream_read(struct rdb_items *items, uint64_t rdb_type)
{
    struct rdb_reader *reader = items->reader;
    struct stream_reader stream = {.items = items, .reader = reader, .rdb_type = rdb_type};
    struct id max_deleted_id = {0};
    buf_init(&stream.deliveries, SIZE_MAX);
    buf_init(&stream.name, VALUE_BYTES_MAX);
    for (uint64_t left = rdb_read_length(reader); left > 0 && reader->error == ERR_OK; left--)
        read_node(&stream);
    uint64_t length = rdb_read_length(reader);
    uint64_t entries_added = length;
    struct id last_id = read_id(reader);
    if (rdb_type != RDB_STREAM_1) {
        (void)read_id(reader); // skip the ID of the stream's first entry
        max_deleted_id = read_id(reader);
        entries_added = rdb_read_length(reader);
    }
    (void)rdb_require(reader, (length == stream.length || items->value->is_too_large) &&
                                  compare_ids(&stream.top_id, &last_id) <= 0);
    for (uint64_t left = rdb_read_length(reader); left > 0 && reader->error == ERR_OK; left--)
        read_group(&stream);
    items->value->has_producers = rdb_type >= RDB_STREAM_4 && skip_producers(reader);
    append_value_id(&items->content, last_id);
    append_value_id(&items->content, max_deleted_id);
    buf_append_varint(&items->content, entries_added);
    buf_append_varint(&items->content, stream.next_number);
    rdb_items_emit(items, CHUNK_METADATA);
    buf_release(&stream.deliveries);
    buf_release(&stream.name);
}

// --- writing

// Each entry lists its own field names instead of sharing them with the node's header.
void rdb_stream_node_add(struct rdb_stream_node *node, uint64_t ms, uint64_t sequence,
                         struct slice words)
{
    int64_t count = 0;
    for (struct cursor in = cursor_of(words); cursor_left(&in) > 0; count++)
        (void)cursor_counted(&in);
    if (node->count++ == 0) {
        node->base_ms = ms;
        node->base_sequence = sequence;
    }
    listpack_append_integer(&node->entries, 0); // the flags
    listpack_append_integer(&node->entries, (int64_t)(ms - node->base_ms));
    listpack_append_integer(&node->entries, (int64_t)(sequence - node->base_sequence));
    listpack_append_integer(&node->entries, count / 2);
    for (struct cursor in = cursor_of(words); cursor_left(&in) > 0;) {
        struct slice word = cursor_counted(&in);
        listpack_append_string(&node->entries, word, node->links);
        node->depends_on_links |= listpack_string_depends_on_links(word);
    }
    listpack_append_integer(&node->entries, count + 4);
}

void rdb_stream_node_write(struct rdb_stream_node *node, struct buf *out)
{
    struct buf elements;
    buf_init(&elements, SIZE_MAX);
    listpack_append_integer(&elements, (int64_t)node->count);
    for (unsigned i = 0; i < 3; i++) // no deleted entries, no fields, and the header's end
        listpack_append_integer(&elements, 0);
    buf_append_slice(&elements, buf_slice(&node->entries));
    rdb_append_length(out, RDB_STREAM_ID_BYTES);
    append_key_id(out, (struct id){node->base_ms, node->base_sequence});
    listpack_write(out, buf_slice(&elements));
    out->overflown |= node->entries.overflown;
    buf_release(&elements);
    buf_clear(&node->entries);
    node->count = 0;
}
