#include "core/space/write_queue.h"

#include "base/check.h"
#include "core/space/outcome.h"
#include "core/space/space_records.h"

#include <stdlib.h>

enum { SLOT_BYTES = 2, SORT_KEY_BYTES_MAX = SLOT_BYTES + KEY_BYTES_MAX };

// --- lookups

static struct slice make_sort_key(uint16_t slot, struct slice name, uint8_t *room)
{
    put_be(room, SLOT_BYTES, slot);
    if (name.length > 0)
        memcpy(room + SLOT_BYTES, name.bytes, name.length);
    return slice_of(room, SLOT_BYTES + name.length);
}

struct queued_write *write_queue_after(const struct write_queue *queue, uint64_t position)
{
    uint8_t sort_key[sizeof position];
    put_be(sort_key, sizeof sort_key, position + 1);
    return (struct queued_write *)ordered_seek(&queue->writes, slice_of(sort_key, sizeof sort_key));
}

struct queued_key *write_queue_find_key(const struct write_queue *queue, struct slice name)
{
    uint8_t room[SORT_KEY_BYTES_MAX];
    if (queue->keys.count == 0 || name.length > KEY_BYTES_MAX)
        return NULL;
    return (struct queued_key *)ordered_find(&queue->keys,
                                             make_sort_key(slot_of_key(name), name, room));
}

struct queued_key *write_queue_key_after(const struct write_queue *queue, uint16_t slot,
                                         struct slice name)
{
    uint8_t room[SORT_KEY_BYTES_MAX];
    CHECK(name.length <= KEY_BYTES_MAX);
    struct slice sort_key = make_sort_key(slot, name, room);
    struct ordered_node *node = ordered_seek(&queue->keys, sort_key);
    if (node != NULL && slice_equal(node->key, sort_key))
        node = ordered_next(node);
    return (struct queued_key *)node;
}

const struct queued_part *write_queue_find_part(const struct write_queue *queue, struct slice key,
                                                struct stamp version)
{
    const struct queued_key *queued = write_queue_find_key(queue, key);
    const struct queued_part *part =
        queued != NULL ? queued_part_at(queued, queued->parts.previous) : NULL;
    while (part != NULL && stamp_compare(part->write->version, version) != 0)
        part = queued_part_at(queued, part->link.previous);
    return part;
}

// --- the headers in memory

static void mark_stale(struct write_queue *queue, struct queued_key *key)
{
    list_remove(&key->link);
    list_append(&queue->stale_keys, &key->link);
}

void write_queue_invalidate(struct write_queue *queue, struct slice key)
{
    struct queued_key *queued = write_queue_find_key(queue, key);
    if (queued != NULL)
        mark_stale(queue, queued);
}

static struct queued_key *find_or_add_key(struct write_queue *queue, struct slice name)
{
    struct queued_key *key = write_queue_find_key(queue, name);
    if (key != NULL)
        return key;
    key = memory_zeroed(1, sizeof *key + SLOT_BYTES + name.length);
    key->name = slice_of(key->sort_key + SLOT_BYTES, name.length);
    list_init(&key->parts);
    list_append(&queue->stale_keys, &key->link);
    ordered_add(&queue->keys, &key->node, make_sort_key(slot_of_key(name), name, key->sort_key));
    return key;
}

// The parts of a write have consecutive dots.
static enum err add_dots(struct knowledge *set, struct dot first, uint32_t count)
{
    return knowledge_add_interval(set, first.origin,
                                  (struct interval){first.sequence, first.sequence + count - 1});
}

static void remove_dots(struct write_queue *queue, const struct queued_write *write)
{
    struct knowledge dots = {0};
    enum err error = add_dots(&dots, write->parts[0].dot, write->count);
    CHECK(error == ERR_OK);
    knowledge_subtract(&queue->dots, &dots);
    knowledge_release(&dots);
}

static void list_if_independent(struct write_queue *queue, struct queued_write *write)
{
    for (uint32_t i = 0; i < write->count; i++)
        if (write->parts[i].key->parts.next != &write->parts[i].link)
            return;
    if (list_empty(&write->link))
        list_append(&queue->independent, &write->link);
}

static enum err add_write(struct write_queue *queue, uint64_t position,
                          const struct operation *parts, uint32_t count)
{
    enum err error = add_dots(&queue->dots, parts[0].dot, count);
    if (error != ERR_OK)
        return error;
    struct queued_write *write = memory_zeroed(1, sizeof *write + count * sizeof *write->parts);
    write->position = queue->last_position = position;
    write->version = parts[0].version;
    write->count = count;
    for (uint32_t i = 0; i < count; i++) {
        write->parts[i] = (struct queued_part){.key = find_or_add_key(queue, parts[i].key),
                                               .write = write,
                                               .dot = parts[i].dot,
                                               .base = parts[i].base,
                                               .parent = parts[i].parent,
                                               .previous = parts[i].previous,
                                               .expiry_ms = parts[i].expiry_ms,
                                               .value_bytes = parts[i].value_bytes,
                                               .is_delete = parts[i].is_delete,
                                               .is_condition = parts[i].is_condition};
        list_append(&write->parts[i].key->parts, &write->parts[i].link);
    }
    list_init(&write->link);
    list_if_independent(queue, write);
    put_be(write->sort_key, sizeof write->sort_key, position);
    ordered_add(&queue->writes, &write->node, slice_of(write->sort_key, sizeof write->sort_key));
    return ERR_OK;
}

static void free_write(struct write_queue *queue, struct queued_write *write)
{
    for (uint32_t i = 0; i < write->count; i++) {
        struct queued_key *key = write->parts[i].key;
        list_remove(&write->parts[i].link);
        key->latest = NULL;
        mark_stale(queue, key);
        if (!list_empty(&key->parts)) {
            list_if_independent(queue, queued_part_at(key, key->parts.next)->write);
            continue;
        }
        list_remove(&key->link);
        ordered_remove(&queue->keys, &key->node);
        free(key);
    }
    list_remove(&write->link);
    ordered_remove(&queue->writes, &write->node);
    queue->evaluated = 0;
    free(write);
}

void write_queue_init(struct write_queue *queue)
{
    *queue = (struct write_queue){.next_expiry_ms = UINT64_MAX};
    ordered_init(&queue->writes);
    ordered_init(&queue->keys);
    list_init(&queue->independent);
    list_init(&queue->stale_keys);
    list_init(&queue->watched_keys);
}

void write_queue_release(struct write_queue *queue)
{
    while (queue->writes.count > 0)
        free_write(queue, write_queue_after(queue, 0));
    knowledge_release(&queue->dots);
}

// --- the records in the store

static enum err decode_part(const struct space *space, struct cursor *in, struct operation *out)
{
    enum operation_form form;
    operation_decode(in, space->id, out, &form);
    return form == OPERATION_PUT && out->role == OPERATION_TENTATIVE ? ERR_OK : ERR_CORRUPT;
}

static enum err decode_record(const struct space *space, struct slice record,
                              struct queued_operations *out)
{
    struct cursor in = cursor_of(record);
    enum err error;
    out->parts = memory_new(FIRST_WINS_TRANSACTION_KEYS_MAX * sizeof *out->parts);
    do
        error = decode_part(space, &in, &out->parts[out->count++]);
    while (error == ERR_OK && cursor_left(&in) > 0 && out->count < FIRST_WINS_TRANSACTION_KEYS_MAX);
    return cursor_finish(&in) == ERR_OK ? error : ERR_CORRUPT;
}

static enum err get_record(struct space *space, const struct queued_write *write, struct slice *out)
{
    struct space_key name;
    space_key_record(&name, space->id, RECORD_QUEUED, write->position, 0);
    enum err error = overlay_get(space->store, STORE_SPACES, space_key_slice(&name), out);
    return error == ERR_NOT_FOUND ? ERR_CORRUPT : error;
}

// Removes the record if it has no parts.
static void put_record(struct space *space, struct effects *effects, uint64_t position,
                       const struct operation *parts, uint32_t count)
{
    struct buf record;
    buf_init(&record, STORE_VALUE_BYTES_MAX);
    for (uint32_t i = 0; i < count; i++)
        operation_encode(&record, &parts[i], OPERATION_PUT);
    space_put_record(space, effects, RECORD_QUEUED, position, &record);
    space_put_state(space, effects);
    buf_release(&record);
    // The watched keys are as current as they were.
    space->queue.revision++;
    space->revision++;
}

// A rebuild may have lost the clock, and a restore moves writes from another replica.
static void advance_clock(struct space *space, const struct operation *last)
{
    if (space->clock < last->counter)
        space->clock = last->counter;
}

struct loader {
    struct space *space;
    bool is_valid;
};

static bool load_queued_record(void *context, struct slice name, struct slice record)
{
    struct loader *loader = context;
    struct space *space = loader->space;
    struct queued_operations write = {.count = 0};
    enum record_kind kind;
    uint64_t position;
    uint16_t slot;
    loader->is_valid = space_key_read_record(name, &kind, &position, &slot) &&
                       decode_record(space, record, &write) == ERR_OK &&
                       position >= space->queue.last_position + write.count &&
                       add_write(&space->queue, position, write.parts, write.count) == ERR_OK;
    if (loader->is_valid)
        advance_clock(space, &write.parts[write.count - 1]);
    queued_operations_release(&write);
    return loader->is_valid;
}

enum err write_queue_load(struct space *space)
{
    struct loader loader = {.space = space, .is_valid = true};
    struct space_key first, end;
    space_key_record(&first, space->id, RECORD_QUEUED, 0, 0);
    space_key_record(&end, space->id, RECORD_QUEUED, INT64_MAX, 0);
    enum err error = overlay_scan(space->store, STORE_SPACES, space_key_slice(&first),
                                  space_key_slice(&end), load_queued_record, &loader);
    return loader.is_valid ? error : ERR_CORRUPT;
}

enum err write_queue_append(struct space *space, struct effects *effects,
                            const struct operation *parts, uint32_t count)
{
    CHECK(count >= 1 && count <= FIRST_WINS_TRANSACTION_KEYS_MAX);
    enum err error = add_write(&space->queue, space->queue.last_position + count, parts, count);
    if (error != ERR_OK)
        return error;
    advance_clock(space, &parts[count - 1]);
    put_record(space, effects, space->queue.last_position, parts, count);
    for (uint32_t i = 0; i < count && space->on_change != NULL; i++)
        space->on_change(space->change_context, space, parts[i].key);
    return ERR_OK;
}

enum err write_queue_rename(struct space *space, struct effects *effects,
                            struct queued_write *write, const struct operation *parts)
{
    enum err error = add_dots(&space->queue.dots, parts[0].dot, write->count);
    if (error != ERR_OK)
        return error;
    remove_dots(&space->queue, write);
    for (uint32_t i = 0; i < write->count; i++)
        write->parts[i].dot = parts[i].dot;
    write->is_decided = false;
    space->queue.evaluated = 0;
    put_record(space, effects, write->position, parts, write->count);
    return ERR_OK;
}

void write_queue_remove(struct space *space, struct effects *effects, struct queued_write *write)
{
    put_record(space, effects, write->position, NULL, 0);
    remove_dots(&space->queue, write);
    free_write(&space->queue, write);
}

enum err write_queue_read_part(struct space *space, const struct queued_part *part,
                               struct operation *out)
{
    struct slice record = slice_of(NULL, 0);
    enum err error = get_record(space, part->write, &record);
    struct cursor in = cursor_of(record);
    for (const struct queued_part *at = part->write->parts; at <= part && error == ERR_OK; at++)
        error = decode_part(space, &in, out);
    return error;
}

enum err write_queue_read(struct space *space, const struct queued_write *write,
                          struct queued_operations *out)
{
    struct slice record;
    *out = (struct queued_operations){.count = 0};
    enum err error = get_record(space, write, &record);
    if (error != ERR_OK)
        return error;
    buf_init(&out->record, record.length);
    buf_append_slice(&out->record, record);
    error = decode_record(space, buf_slice(&out->record), out);
    return out->count == write->count ? error : ERR_CORRUPT;
}

void queued_operations_release(struct queued_operations *operations)
{
    buf_release(&operations->record);
    free(operations->parts);
}
