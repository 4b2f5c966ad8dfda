#include "cli/keyfile/rdb_stream_writer.h"

#include "cli/keyfile/element.h"

#include <stdlib.h>

// The default of Redis' stream-node-max-bytes.
enum { STREAM_NODE_BYTES = 4096 };

// The numbers by which the trees of a stream refer to a consumer. `consumer` is 0 for a group.
struct owner_id {
    uint64_t group;
    uint64_t consumer;
};

struct stream_owner {
    struct owner_id id;
    size_t head_offset;
    size_t head_length;
};

// The pending entries of one owner. They arrive in the order of the owners' IDs, whereas the owners
// arrive in the order of their names.
struct pending_run {
    struct owner_id id;
    uint64_t count;
    uint64_t bytes;
};

// The owners and runs that have not been written yet.
struct owner_walk {
    struct rdb_stream_owners *from;
    size_t owner;
    size_t run;
};

static int compare_owner_ids(const void *left, const void *right)
{
    const struct owner_id *a = left;
    const struct owner_id *b = right;
    if (a->group != b->group)
        return a->group < b->group ? -1 : 1;
    return (a->consumer > b->consumer) - (a->consumer < b->consumer);
}

static void init_owners(struct rdb_stream_owners *owners)
{
    buf_init(&owners->owners, SIZE_MAX);
    buf_init(&owners->heads, SIZE_MAX);
    buf_init(&owners->runs, SIZE_MAX);
    spool_init(&owners->pending);
}

static void release_owners(struct rdb_stream_owners *owners)
{
    buf_release(&owners->owners);
    buf_release(&owners->heads);
    buf_release(&owners->runs);
    spool_release(&owners->pending);
}

static bool writes_counters(const struct rdb_stream_writer *writer)
{
    return writer->target->version_max >= RDB_VERSION_REDIS_7;
}

void rdb_stream_writer_init(struct rdb_stream_writer *writer, const struct rdb_target *target)
{
    *writer = (struct rdb_stream_writer){.target = target, .node.links = target->links};
    buf_init(&writer->node.entries, SIZE_MAX);
    spool_init(&writer->nodes);
    buf_init(&writer->first_id, SIZE_MAX);
    buf_init(&writer->metadata, SIZE_MAX);
    init_owners(&writer->groups);
    init_owners(&writer->consumers);
}

void rdb_stream_writer_release(struct rdb_stream_writer *writer)
{
    buf_release(&writer->node.entries);
    spool_release(&writer->nodes);
    buf_release(&writer->first_id);
    buf_release(&writer->metadata);
    release_owners(&writer->groups);
    release_owners(&writer->consumers);
}

// --- collecting the items

static void transcode_number(struct buf *out, struct cursor *in)
{
    rdb_append_length(out, cursor_varint(in));
}

static void transcode_id(struct buf *out, struct cursor *in)
{
    transcode_number(out, in);
    transcode_number(out, in);
}

static void spool_node(struct rdb_stream_writer *writer)
{
    rdb_stream_node_write(&writer->node, &writer->nodes.tail);
    spool_spill(&writer->nodes);
    writer->node_count++;
}

static void collect_entry(struct rdb_stream_writer *writer, struct cursor *key, struct slice words)
{
    uint64_t ms = cursor_u64_be(key);
    uint64_t sequence = cursor_u64_be(key);
    if (writer->length++ == 0) {
        rdb_append_length(&writer->first_id, ms);
        rdb_append_length(&writer->first_id, sequence);
    }
    rdb_stream_node_add(&writer->node, ms, sequence, words);
    if (writer->node.count == RDB_STREAM_NODE_ENTRIES ||
        writer->node.entries.length >= STREAM_NODE_BYTES)
        spool_node(writer);
}

// Adds the owner whose head was appended at `head_offset`.
static void add_owner(struct rdb_stream_owners *owners, struct owner_id id, size_t head_offset)
{
    const struct stream_owner owner = {
        .id = id, .head_offset = head_offset, .head_length = owners->heads.length - head_offset};
    buf_append(&owners->owners, &owner, sizeof owner);
}

static void collect_group(struct rdb_stream_writer *writer, struct slice name, struct cursor *value)
{
    struct rdb_stream_owners *groups = &writer->groups;
    size_t offset = groups->heads.length;
    const struct owner_id id = {.group = cursor_varint(value)};
    rdb_append_string(&groups->heads, name);
    transcode_id(&groups->heads, value);
    if (writes_counters(writer))
        rdb_append_length(&groups->heads, cursor_varint(value) - 1); // entries read; -1 is unknown
    add_owner(groups, id, offset);
}

static void collect_consumer(struct rdb_stream_owners *consumers, struct cursor *key,
                             struct cursor *value)
{
    size_t offset = consumers->heads.length;
    const struct owner_id id = {.group = cursor_u64_be(key), .consumer = cursor_varint(value)};
    rdb_append_string(&consumers->heads, cursor_bytes(key, cursor_left(key)));
    rdb_append_little_endian(&consumers->heads, cursor_varint(value), 8); // the time last seen
    add_owner(consumers, id, offset);
}

// Counts the pending entry that was appended at `offset` of the spool's tail.
static void add_to_run(struct rdb_stream_owners *owners, struct owner_id id, size_t offset)
{
    size_t count = owners->runs.length / sizeof(struct pending_run);
    struct pending_run *runs = (void *)owners->runs.bytes;
    if (count == 0 || compare_owner_ids(&runs[count - 1].id, &id) != 0) {
        buf_append(&owners->runs, &(struct pending_run){.id = id}, sizeof *runs);
        runs = (void *)owners->runs.bytes;
        count++;
    }
    runs[count - 1].count++;
    runs[count - 1].bytes += owners->pending.tail.length - offset;
    spool_spill(&owners->pending);
}

static void collect_delivery(struct rdb_stream_owners *groups, struct cursor *key,
                             struct cursor *value)
{
    struct buf *tail = &groups->pending.tail;
    size_t offset = tail->length;
    const struct owner_id id = {.group = cursor_u64_be(key)};
    buf_append_slice(tail, cursor_bytes(key, RDB_STREAM_ID_BYTES));
    (void)cursor_varint(value);                              // the consumer
    rdb_append_little_endian(tail, cursor_varint(value), 8); // the time of the last delivery
    transcode_number(tail, value);                           // the number of deliveries
    add_to_run(groups, id, offset);
}

static void collect_claim(struct rdb_stream_owners *consumers, struct cursor *key)
{
    size_t offset = consumers->pending.tail.length;
    struct owner_id id = {.group = cursor_u64_be(key)};
    id.consumer = cursor_u64_be(key);
    buf_append_slice(&consumers->pending.tail, cursor_bytes(key, RDB_STREAM_ID_BYTES));
    add_to_run(consumers, id, offset);
}

bool rdb_stream_writer_add(struct rdb_stream_writer *writer, const struct chunk_item *item)
{
    struct cursor key = cursor_of(item->key);
    struct cursor value = cursor_of(item->value);
    switch (item->part) {
    case PART_ENTRIES:
        collect_entry(writer, &key, item->value);
        break;
    case PART_GROUPS:
        collect_group(writer, item->key, &value);
        break;
    case PART_CONSUMERS:
        collect_consumer(&writer->consumers, &key, &value);
        break;
    case PART_PENDING:
        collect_delivery(&writer->groups, &key, &value);
        break;
    case PART_CONSUMER_PENDING:
        collect_claim(&writer->consumers, &key);
        break;
    case CHUNK_METADATA:
        buf_append_slice(&writer->metadata, item->value);
        break;
    default:
        return false;
    }
    return !key.failed && !value.failed;
}

// --- writing the value

static size_t count_owners(const struct rdb_stream_owners *owners)
{
    return owners->owners.length / sizeof(struct stream_owner);
}

static const struct stream_owner *owner_at(const struct rdb_stream_owners *owners, size_t index)
{
    const struct stream_owner *array = (const void *)owners->owners.bytes;
    return &array[index];
}

static struct owner_walk begin_owner_walk(struct rdb_stream_owners *owners)
{
    if (count_owners(owners) > 1)
        qsort(owners->owners.bytes, count_owners(owners), sizeof(struct stream_owner),
              compare_owner_ids);
    return (struct owner_walk){.from = owners};
}

static bool is_owner_walk_over(const struct owner_walk *walk)
{
    return walk->owner == count_owners(walk->from) &&
           walk->run * sizeof(struct pending_run) == walk->from->runs.length;
}

// Writes the next owner and its pending entries.
static void write_owner(struct owner_walk *walk, struct rdb_output *output)
{
    struct rdb_stream_owners *from = walk->from;
    const struct stream_owner *owner = owner_at(from, walk->owner++);
    const struct pending_run *runs = (const void *)from->runs.bytes;
    struct pending_run run = {0};
    if (walk->run < from->runs.length / sizeof run &&
        compare_owner_ids(&runs[walk->run].id, &owner->id) == 0)
        run = runs[walk->run++];
    buf_append(&output->pending, from->heads.bytes + owner->head_offset, owner->head_length);
    rdb_append_length(&output->pending, run.count);
    rdb_output_copy(output, &from->pending, run.bytes);
}

// Returns false if a consumer or a pending entry has no owner.
static bool write_groups(struct rdb_stream_writer *writer, struct rdb_output *output)
{
    struct owner_walk groups = begin_owner_walk(&writer->groups);
    struct owner_walk consumers = begin_owner_walk(&writer->consumers);
    rdb_append_length(&output->pending, count_owners(groups.from));
    while (groups.owner < count_owners(groups.from)) {
        uint64_t group = owner_at(groups.from, groups.owner)->id.group;
        size_t end = consumers.owner;
        while (end < count_owners(consumers.from) &&
               owner_at(consumers.from, end)->id.group == group)
            end++;
        write_owner(&groups, output);
        rdb_append_length(&output->pending, end - consumers.owner);
        while (consumers.owner < end)
            write_owner(&consumers, output);
    }
    return is_owner_walk_over(&groups) && is_owner_walk_over(&consumers);
}

// Returns false if the metadata is malformed.
static bool write_counters(const struct rdb_stream_writer *writer, struct buf *out)
{
    struct cursor metadata = cursor_of(buf_slice(&writer->metadata));
    rdb_append_length(out, writer->length);
    transcode_id(out, &metadata); // the last ID
    if (!writes_counters(writer))
        return !metadata.failed;
    if (writer->length == 0) {
        rdb_append_length(out, 0);
        rdb_append_length(out, 0);
    }
    buf_append_slice(out, buf_slice(&writer->first_id));
    transcode_id(out, &metadata);     // the greatest deleted ID
    transcode_number(out, &metadata); // the number of entries ever added
    return !metadata.failed;
}

enum err rdb_stream_writer_finish(struct rdb_stream_writer *writer, struct slice key,
                                  struct rdb_output *output, struct errmsg *detail)
{
    if (writer->node.count > 0)
        spool_node(writer);
    output->depends_on_links |= writer->node.depends_on_links;
    if (writes_counters(writer))
        rdb_output_require(output, RDB_VERSION_REDIS_7);
    buf_append_u8(&output->pending, writes_counters(writer) ? RDB_STREAM_2 : RDB_STREAM_1);
    rdb_append_string(&output->pending, key);
    rdb_append_length(&output->pending, writer->node_count);
    rdb_output_copy(output, &writer->nodes, UINT64_MAX);
    bool is_consistent = write_counters(writer, &output->pending) && write_groups(writer, output);
    enum err error = spool_reset(&writer->nodes, detail);
    if (error == ERR_OK)
        error = spool_reset(&writer->groups.pending, detail);
    if (error == ERR_OK)
        error = spool_reset(&writer->consumers.pending, detail);
    rdb_stream_writer_release(writer);
    rdb_stream_writer_init(writer, writer->target);
    return error == ERR_OK && !is_consistent ? ERR_CORRUPT : error;
}
