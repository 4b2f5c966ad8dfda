#include "cli/keyfile/rdb_hash_writer.h"

#include "base/hash.h"
#include "json/members.h"

#include <inttypes.h>

// A large hash has its fields and its times in the same order. A small one keeps its fields in the
// order of their insertion, but has far fewer than this many (TREE_SMALL_ENTRIES_MAX).
enum { TIMES_AHEAD_MAX = 4096 };

enum { FIELD_ID_BYTES = 2 * sizeof(struct hash128) + 1 };

struct spooled_field {
    struct hash128 id;
    uint64_t length; // of the encoded field and value that follow
};

struct spooled_time {
    struct hash128 id;
    uint64_t at_ms;
};

void rdb_hash_writer_init(struct rdb_hash_writer *writer, enum rdb_dialect dialect)
{
    *writer = (struct rdb_hash_writer){.dialect = dialect};
    spool_init(&writer->fields);
    spool_init(&writer->times);
}

void rdb_hash_writer_release(struct rdb_hash_writer *writer)
{
    spool_release(&writer->fields);
    spool_release(&writer->times);
}

static void spool_field(struct rdb_hash_writer *writer, const struct chunk_item *item)
{
    struct buf *tail = &writer->fields.tail;
    struct spooled_field field = {.id = hash128(item->key, 0)};
    size_t start = tail->length;
    buf_append(tail, &field, sizeof field);
    rdb_append_string(tail, item->key);
    rdb_append_string(tail, item->value);
    field.length = tail->length - start - sizeof field;
    memcpy(tail->bytes + start, &field, sizeof field);
    spool_spill(&writer->fields);
    writer->count++;
}

bool rdb_hash_writer_add(struct rdb_hash_writer *writer, const struct chunk_item *item)
{
    if (item->part != CHUNK_FIELD_EXPIRY) {
        spool_field(writer, item);
        return item->part == 0;
    }
    struct cursor in = cursor_of(item->value);
    const struct spooled_time time = {.id = hash128(item->key, 0), .at_ms = cursor_u64_be(&in)};
    buf_append(&writer->times.tail, &time, sizeof time);
    spool_spill(&writer->times);
    if (writer->earliest_ms == 0 || time.at_ms < writer->earliest_ms)
        writer->earliest_ms = time.at_ms;
    return cursor_finish(&in) == ERR_OK && time.at_ms > 0 && time.at_ms <= FIELD_EXPIRY_MS_MAX;
}

static const char *format_field_id(struct hash128 id, char text[FIELD_ID_BYTES])
{
    snprintf(text, FIELD_ID_BYTES, "%016" PRIx64 "%016" PRIx64, id.high, id.low);
    return text;
}

// Returns the expiry time of a field, or 0. `ahead` has the times that were read but not yet used.
static uint64_t take_field_time(struct rdb_hash_writer *writer, json_t *ahead, struct hash128 id)
{
    char name[FIELD_ID_BYTES];
    for (struct spooled_time time; json_object_size(ahead) < TIMES_AHEAD_MAX &&
                                   spool_read_record(&writer->times, &time, sizeof time);)
        members_put_number(ahead, format_field_id(time.id, name), time.at_ms);
    uint64_t at_ms = members_number(ahead, format_field_id(id, name));
    (void)json_object_del(ahead, name);
    return at_ms;
}

// Returns false if a time is left over. read_hash in rdb_value.c describes the encodings.
static bool merge_fields(struct rdb_hash_writer *writer, enum rdb_type type,
                         struct rdb_output *output)
{
    json_t *ahead = json_object();
    for (struct spooled_field field; spool_read_record(&writer->fields, &field, sizeof field);) {
        uint64_t at_ms = type == RDB_HASH ? 0 : take_field_time(writer, ahead, field.id);
        if (type == RDB_HASH_TTL)
            rdb_append_length(&output->pending, at_ms == 0 ? 0 : at_ms - writer->earliest_ms + 1);
        rdb_output_copy(output, &writer->fields, field.length);
        if (type == RDB_VALKEY_HASH_TTL)
            rdb_append_little_endian(&output->pending, at_ms == 0 ? UINT64_MAX : at_ms, 8);
    }
    bool has_used_all = json_object_size(ahead) == 0 && spool_read(&writer->times, 1).length == 0;
    json_decref(ahead);
    return has_used_all;
}

enum err rdb_hash_writer_finish(struct rdb_hash_writer *writer, struct slice key,
                                struct rdb_output *output, struct errmsg *detail)
{
    enum rdb_type type = RDB_HASH;
    if (writer->earliest_ms != 0) {
        bool is_for_valkey = writer->dialect == RDB_DIALECT_VALKEY;
        type = is_for_valkey ? RDB_VALKEY_HASH_TTL : RDB_HASH_TTL;
        rdb_output_require(output, is_for_valkey ? RDB_VERSION_VALKEY_9 : RDB_VERSION_REDIS_7_4);
    }
    buf_append_u8(&output->pending, (uint8_t)type);
    rdb_append_string(&output->pending, key);
    if (type == RDB_HASH_TTL)
        rdb_append_little_endian(&output->pending, writer->earliest_ms, 8);
    rdb_append_length(&output->pending, writer->count);
    bool is_consistent = merge_fields(writer, type, output);
    writer->count = writer->earliest_ms = 0;
    enum err error = spool_reset(&writer->fields, detail);
    if (error == ERR_OK)
        error = spool_reset(&writer->times, detail);
    return error == ERR_OK && !is_consistent ? ERR_CORRUPT : error;
}
