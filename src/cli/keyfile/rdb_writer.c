#include "cli/keyfile/rdb_writer.h"

#include "base/score.h"
#include "cli/keyfile/lua_globals.h"

static void append_property_name(struct buf *out, const char *name)
{
    buf_append_u8(out, RDB_OPCODE_PROPERTY);
    rdb_append_string(out, slice_of_text(name));
}

void rdb_writer_init(struct rdb_writer *writer, FILE *file, const char *path,
                     const struct rdb_target *target, uint64_t now_ms)
{
    struct buf *out = &writer->output.pending;
    *writer = (struct rdb_writer){.target = target, .path = path, .database = UINT64_MAX};
    rdb_output_init(&writer->output, file);
    spool_init(&writer->elements);
    rdb_hash_writer_init(&writer->hash, target->dialect);
    rdb_stream_writer_init(&writer->stream, target);
    append_property_name(out, RDB_WRITER_MARK);
    rdb_append_integer_string(out, 1);
    append_property_name(out, "ctime");
    rdb_append_integer_string(out, now_ms / 1000);
}

void rdb_writer_release(struct rdb_writer *writer)
{
    rdb_output_release(&writer->output);
    spool_release(&writer->elements);
    rdb_hash_writer_release(&writer->hash);
    rdb_stream_writer_release(&writer->stream);
}

// --- collecting the items of a value

static bool spool_scored_member(struct buf *out, struct slice key)
{
    struct cursor in = cursor_of(key);
    uint64_t score = cursor_u64_be(&in);
    rdb_append_string(out, cursor_bytes(&in, cursor_left(&in)));
    rdb_append_little_endian(out, rdb_score_to_bits(score), 8);
    return !in.failed && score_is_valid(score);
}

// Restores the zeros that chunks leave out before a piece of a long string.
static bool spool_piece(struct rdb_writer *writer, const struct chunk_item *item)
{
    struct cursor in = cursor_of(item->key);
    uint64_t offset = cursor_u64_be(&in);
    if (in.failed || offset < writer->size || offset > STRING_BYTES_MAX)
        return false;
    while (writer->size < offset) {
        uint64_t gap = offset - writer->size;
        size_t length = gap < CHUNK_PIECE_BYTES ? gap : CHUNK_PIECE_BYTES;
        memset(buf_extend(&writer->elements.tail, length), 0, length);
        spool_spill(&writer->elements);
        writer->size += length;
    }
    buf_append_slice(&writer->elements.tail, item->value);
    spool_spill(&writer->elements);
    writer->size += item->value.length;
    return true;
}

// Returns false if the item is malformed.
static bool collect_item(struct rdb_writer *writer, uint8_t type, const struct chunk_item *item)
{
    bool is_valid = true;
    if (type == VALUE_HASH)
        return rdb_hash_writer_add(&writer->hash, item);
    if (type == VALUE_STREAM)
        return rdb_stream_writer_add(&writer->stream, item);
    if (type == VALUE_LONG_STRING)
        return spool_piece(writer, item);
    if (type == VALUE_SORTED_SET)
        is_valid = spool_scored_member(&writer->elements.tail, item->key);
    else
        rdb_append_string(&writer->elements.tail, type == VALUE_SET ? item->key : item->value);
    spool_spill(&writer->elements);
    writer->size++;
    return is_valid;
}

// --- writing the records

// Writes the records that precede a key's type.
static void write_key_attributes(struct rdb_writer *writer, const struct snapshot_entry *entry)
{
    struct buf *out = &writer->output.pending;
    if (entry->keyspace != writer->database) {
        writer->database = entry->keyspace;
        buf_append_u8(out, RDB_OPCODE_DATABASE);
        rdb_append_length(out, writer->database);
    }
    if (entry->expiry_ms != 0) {
        buf_append_u8(out, RDB_OPCODE_EXPIRY_MS);
        rdb_append_little_endian(out, entry->expiry_ms, 8);
    }
}

static enum err write_collected(struct rdb_writer *writer, const struct snapshot_entry *entry,
                                struct errmsg *detail)
{
    struct rdb_output *output = &writer->output;
    write_key_attributes(writer, entry);
    if (entry->type == VALUE_HASH)
        return rdb_hash_writer_finish(&writer->hash, entry->key, output, detail);
    if (entry->type == VALUE_STREAM)
        return rdb_stream_writer_finish(&writer->stream, entry->key, output, detail);
    buf_append_u8(&output->pending, entry->type == VALUE_LIST         ? RDB_LIST
                                    : entry->type == VALUE_SET        ? RDB_SET
                                    : entry->type == VALUE_SORTED_SET ? RDB_SORTED_SET
                                                                      : RDB_STRING);
    rdb_append_string(&output->pending, entry->key);
    rdb_append_length(&output->pending, writer->size);
    rdb_output_copy(output, &writer->elements, UINT64_MAX);
    writer->size = 0;
    return spool_reset(&writer->elements, detail);
}

static enum err write_chunk_entry(struct rdb_writer *writer, const struct snapshot_entry *entry,
                                  struct errmsg *detail)
{
    struct cursor in = cursor_of(entry->value);
    struct chunk_header header = chunk_read_header(&in);
    for (struct chunk_item item; chunk_next_item(&in, &item);)
        if (!collect_item(writer, entry->type, &item))
            return ERR_CORRUPT;
    if (in.failed)
        return ERR_CORRUPT;
    return header.is_last ? write_collected(writer, entry, detail) : ERR_OK;
}

static void write_string_entry(struct rdb_writer *writer, const struct snapshot_entry *entry)
{
    write_key_attributes(writer, entry);
    buf_append_u8(&writer->output.pending, RDB_STRING);
    rdb_append_string(&writer->output.pending, entry->key);
    rdb_append_string(&writer->output.pending, entry->value);
}

// The record of a library begins with its code (core/command/function_store.c).
static enum err write_library_entry(struct rdb_writer *writer, struct slice record)
{
    struct rdb_output *output = &writer->output;
    struct cursor in = cursor_of(record);
    struct slice code = cursor_counted(&in);
    writer->uses_valkey_api |= lua_globals_has(code, "server");
    rdb_output_require(output, RDB_VERSION_REDIS_7);
    buf_append_u8(&output->pending, RDB_FUNCTION_LIBRARY);
    rdb_append_string(&output->pending, code);
    return in.failed ? ERR_CORRUPT : ERR_OK;
}

static enum err check_writes(const struct rdb_writer *writer, struct errmsg *detail)
{
    return writer->output.write_errno == 0
               ? ERR_OK
               : errmsg_set(detail, ERR_IO, "cannot write %.300s: %s", writer->path,
                            strerror(writer->output.write_errno));
}

enum err rdb_writer_add(struct rdb_writer *writer, const struct snapshot_entry *entry,
                        struct errmsg *detail)
{
    enum err error = ERR_OK;
    if (entry->type == VALUE_STRING)
        write_string_entry(writer, entry);
    else if (entry->type == SNAPSHOT_LIBRARY)
        error = write_library_entry(writer, entry->value);
    else if (value_type_has_chunks(entry->type))
        error = write_chunk_entry(writer, entry, detail);
    else
        error = ERR_CORRUPT;
    if (error == ERR_CORRUPT)
        return errmsg_set(detail, error, "the server sent a malformed value of the type %s",
                          value_type_name(entry->type));
    rdb_output_drain(&writer->output);
    return error == ERR_OK ? check_writes(writer, detail) : error;
}

// Returns why the target cannot load the file, or NULL. Without a release, the target only chooses
// between encodings, so one of the two servers suffices.
static const char *find_obstacle(const struct rdb_writer *writer)
{
    const struct rdb_target *target = writer->target;
    uint64_t version = writer->output.version;
    if (writer->uses_valkey_api && target->dialect == RDB_DIALECT_REDIS &&
        (target->names_release || version == RDB_VERSION_REDIS_7_4))
        return "a function library uses the Lua object 'server', which Redis lacks; use 'redis' in "
               "its code, or pass --rdb valkey";
    if (version <= target->version_max)
        return NULL;
    return version == RDB_VERSION_REDIS_7
               ? "function libraries need Redis 7.0; delete them, or name a later release in --rdb"
               : "hash fields have TTLs, which need Redis 7.4 or Valkey 9; remove them with "
                 "HPERSIST, or name a later release in --rdb";
}

enum err rdb_writer_finish(struct rdb_writer *writer, struct errmsg *detail)
{
    const char *obstacle = find_obstacle(writer);
    if (obstacle != NULL && !writer->target->accepts_any)
        return errmsg_set(detail, ERR_INVALID, "the server could not load the file: %s", obstacle);
    rdb_output_finish(&writer->output);
    return check_writes(writer, detail);
}

void rdb_writer_describe_servers(const struct rdb_writer *writer, struct buf *out)
{
    uint64_t version = writer->output.version;
    bool needs_short =
        writer->output.depends_on_links && writer->target->links == LISTPACK_LINKS_SHORT;
    bool suits_redis = version != RDB_VERSION_VALKEY_9 && !writer->uses_valkey_api;
    bool suits_valkey = version != RDB_VERSION_REDIS_7_4;
    if (suits_redis)
        buf_append_format(out, "Redis %s or later%s",
                          needs_short                      ? "8.8"
                          : version == RDB_VERSION_REDIS_5 ? "5"
                          : version == RDB_VERSION_REDIS_7 ? "7.0"
                                                           : "7.4",
                          suits_valkey ? ", and " : "");
    if (suits_valkey)
        buf_append_format(out, "Valkey%s",
                          needs_short                       ? " 9.1 or later"
                          : version == RDB_VERSION_VALKEY_9 ? " 9 or later"
                                                            : "");
    if (!suits_redis && !suits_valkey)
        buf_append_format(out, "Brusio only");
    if (writer->output.depends_on_links)
        buf_append_format(out, needs_short
                                   ? "; because of the size of a stream value, name an older "
                                     "release in --rdb, such as --rdb redis-7.2"
                                   : ", but not for Redis 8.8, Valkey 9.1 or later, because "
                                     "of the size of a stream value");
    if (!suits_valkey)
        buf_append_format(out, "; hash fields have TTLs, so Valkey needs --rdb valkey");
    if (writer->uses_valkey_api)
        buf_append_format(out, "; a function library uses the Lua object 'server'");
}
