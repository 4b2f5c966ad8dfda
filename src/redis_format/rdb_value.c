#include "redis_format/rdb_value.h"

#include "base/score.h"
#include "redis_format/rdb_stream.h"

enum { NODE_PLAIN = 1, NODE_PACKED = 2 };
enum { TEXT_SCORE_INFINITY = 254, TEXT_SCORE_MINUS_INFINITY = 255 };
enum { ARRAY_STRING, ARRAY_INTEGER, ARRAY_DOUBLE, ARRAY_SHORT_STRING };
enum { MODULE_END, MODULE_SIGNED, MODULE_UNSIGNED, MODULE_FLOAT, MODULE_DOUBLE, MODULE_STRING };

struct encoding {
    void (*read)(struct rdb_items *items, uint64_t rdb_type);
    enum value_type type;
    enum packing packing;
};

static const struct encoding *encoding_of(uint64_t rdb_type);

// Passes one element of a sorted set to the visit function. Its member is in `items->content`.
static void emit_scored(struct rdb_items *items, uint64_t score)
{
    (void)rdb_require(items->reader, score_is_valid(score));
    items->value->is_too_large |= items->content.overflown;
    buf_append_u64_be(&items->key, score);
    buf_append_slice(&items->key, buf_slice(&items->content));
    buf_clear(&items->content);
    rdb_items_emit(items, 0);
}

// Passes a hash field to the visit function, unless the field has expired. An `expiry_ms` of 0
// means that it has no TTL.
static void emit_field(struct rdb_items *items, uint64_t expiry_ms)
{
    if (expiry_ms != 0 && expiry_ms <= items->reader->now_ms) {
        buf_clear(&items->key);
        buf_clear(&items->content);
        return;
    }
    if (expiry_ms != 0) {
        rdb_items_visit(items, 0);
        buf_clear(&items->content);
        buf_append_u64_be(&items->content,
                          expiry_ms < FIELD_EXPIRY_MS_MAX ? expiry_ms : FIELD_EXPIRY_MS_MAX);
    }
    rdb_items_emit(items, expiry_ms != 0 ? CHUNK_FIELD_EXPIRY : 0);
}

static uint64_t parse_score(struct rdb_reader *reader, struct slice text)
{
    uint64_t score = SCORE_ZERO;
    (void)rdb_require(reader, text.length > 0 && score_parse_bound(text, &score));
    return score;
}

// --- values whose elements are separate strings

static void read_string(struct rdb_items *items, uint64_t rdb_type)
{
    rdb_read_string(items->reader, rdb_type == RDB_SET ? &items->key : &items->content);
    rdb_items_emit(items, 0);
}

static void emit_pieces(struct rdb_items *items, struct slice string)
{
    uint8_t key[8];
    items->value->type = VALUE_LONG_STRING;
    for (size_t offset = 0; offset < string.length; offset += CHUNK_PIECE_BYTES) {
        bool is_last = string.length - offset <= CHUNK_PIECE_BYTES;
        size_t length = is_last ? string.length - offset : CHUNK_PIECE_BYTES;
        struct chunk_item item =
            chunk_piece(slice_of(string.bytes + offset, length), offset, is_last, key);
        buf_append_slice(&items->key, item.key);
        buf_append_slice(&items->content, item.value);
        rdb_items_emit(items, 0);
    }
}

// Reads the value of a string key, which may be longer than an element of a collection.
static void read_whole_string(struct rdb_items *items, uint64_t rdb_type)
{
    struct buf string;
    (void)rdb_type;
    buf_init(&string, STRING_BYTES_MAX);
    rdb_read_string(items->reader, &string);
    if (string.length > VALUE_BYTES_MAX) {
        emit_pieces(items, buf_slice(&string));
        buf_release(&string);
        return;
    }
    buf_release(&items->content);
    items->content = string;
    rdb_items_emit(items, 0);
}

static void read_strings(struct rdb_items *items, uint64_t rdb_type)
{
    for (uint64_t left = rdb_read_length(items->reader); left > 0 && items->reader->error == ERR_OK;
         left--)
        read_string(items, rdb_type);
}

static uint64_t read_score(struct rdb_reader *reader, uint64_t rdb_type)
{
    if (rdb_type == RDB_SORTED_SET)
        return rdb_score_from_bits(rdb_read_little_endian(reader, 8));
    uint64_t length = rdb_read_little_endian(reader, 1);
    if (length >= TEXT_SCORE_INFINITY)
        return length == TEXT_SCORE_MINUS_INFINITY ? SCORE_MINUS_INFINITY : SCORE_INFINITY;
    return parse_score(reader, rdb_read_bytes(reader, length));
}

static void read_sorted_set(struct rdb_items *items, uint64_t rdb_type)
{
    struct rdb_reader *reader = items->reader;
    for (uint64_t left = rdb_read_length(reader); left > 0 && reader->error == ERR_OK; left--) {
        rdb_read_string(reader, &items->content);
        emit_scored(items, read_score(reader, rdb_type));
    }
}

// Reads a hash, whose fields may have expiry times. Redis stores such a time before the field, as 1
// plus its offset from the hash's earliest expiry time. Valkey stores the time after the value, and
// uses -1 for none.
static void read_hash(struct rdb_items *items, uint64_t rdb_type)
{
    struct rdb_reader *reader = items->reader;
    uint64_t earliest_ms = rdb_type == RDB_HASH_TTL ? rdb_read_little_endian(reader, 8) : 0;
    for (uint64_t left = rdb_read_length(reader); left > 0 && reader->error == ERR_OK; left--) {
        uint64_t distance = rdb_type == RDB_HASH_TTL ? rdb_read_length(reader) : 0;
        uint64_t expiry_ms = distance == 0 ? 0 : earliest_ms + distance - 1;
        rdb_read_string(reader, &items->key);
        rdb_read_string(reader, &items->content);
        if (rdb_type == RDB_VALKEY_HASH_TTL)
            expiry_ms = rdb_read_little_endian(reader, 8);
        emit_field(items, expiry_ms == UINT64_MAX ? 0 : expiry_ms);
    }
}

// --- values stored as ziplists, listpacks or intsets

static void read_packed_item(struct rdb_items *items, uint64_t rdb_type, struct packed *packed)
{
    enum value_type type = items->value->type;
    uint64_t expiry_ms = 0;
    if (type == VALUE_SET || type == VALUE_HASH)
        buf_append_slice(&items->key, packed_next(packed));
    if (type != VALUE_SET)
        buf_append_slice(&items->content, packed_next(packed));
    if (rdb_type == RDB_HASH_LISTPACK_TTL)
        expiry_ms = (uint64_t)packed_next_integer(packed);
    uint64_t score = type == VALUE_SORTED_SET ? parse_score(items->reader, packed_next(packed)) : 0;
    if (!rdb_require(items->reader, !packed->in.failed))
        return;
    if (type == VALUE_SORTED_SET)
        emit_scored(items, score);
    else if (type == VALUE_HASH)
        emit_field(items, expiry_ms);
    else
        rdb_items_emit(items, 0);
}

static void read_packed(struct rdb_items *items, uint64_t rdb_type)
{
    if (rdb_type == RDB_HASH_LISTPACK_TTL)
        (void)rdb_read_bytes(items->reader, 8); // skip the hash's earliest expiry time
    struct packed packed = rdb_items_read_packed(items, encoding_of(rdb_type)->packing);
    while (rdb_require(items->reader, !packed.in.failed) && packed_has_more(&packed))
        read_packed_item(items, rdb_type, &packed);
}

static void read_quicklist(struct rdb_items *items, uint64_t rdb_type)
{
    struct rdb_reader *reader = items->reader;
    for (uint64_t left = rdb_read_length(reader); left > 0 && reader->error == ERR_OK; left--) {
        uint64_t node = rdb_type == RDB_LIST_LISTPACKS ? rdb_read_length(reader) : NODE_PACKED;
        if (node == NODE_PLAIN)
            read_string(items, rdb_type);
        else if (rdb_require(reader, node == NODE_PACKED))
            read_packed(items, rdb_type);
    }
}

// --- values that are skipped

static void read_array(struct rdb_items *items, uint64_t rdb_type)
{
    struct rdb_reader *reader = items->reader;
    (void)rdb_type;
    items->value->is_array = true;
    uint64_t left = rdb_read_length(reader);
    if (rdb_read_length(reader) != 0)
        (void)rdb_read_length(reader); // skip the array's next insertion index
    for (; left > 0 && reader->error == ERR_OK; left--) {
        (void)rdb_read_length(reader); // skip the element's index
        uint64_t kind = rdb_read_length(reader);
        if (kind == ARRAY_INTEGER || kind == ARRAY_DOUBLE)
            (void)rdb_read_bytes(reader, 8);
        else if (rdb_require(reader, kind == ARRAY_STRING || kind == ARRAY_SHORT_STRING))
            rdb_skip_string(reader);
    }
}

void rdb_skip_module(struct rdb_reader *reader)
{
    (void)rdb_read_length(reader);
    for (uint64_t kind; (kind = rdb_read_length(reader)) != MODULE_END;) {
        if (kind == MODULE_SIGNED || kind == MODULE_UNSIGNED)
            (void)rdb_read_length(reader);
        else if (kind == MODULE_FLOAT || kind == MODULE_DOUBLE)
            (void)rdb_read_bytes(reader, kind == MODULE_FLOAT ? 4 : 8);
        else if (rdb_require(reader, kind == MODULE_STRING))
            rdb_skip_string(reader);
    }
}

static void read_module(struct rdb_items *items, uint64_t rdb_type)
{
    (void)rdb_type;
    items->value->is_module = true;
    rdb_skip_module(items->reader);
}

// Returns how to read a value of this RDB type, or NULL if the type is unknown.
static const struct encoding *encoding_of(uint64_t rdb_type)
{
    static const struct encoding encodings[] = {
        [RDB_STRING] = {read_whole_string, VALUE_STRING, PACKING_NONE},
        [RDB_MODULE] = {read_module, VALUE_STRING, PACKING_NONE},
        [RDB_LIST] = {read_strings, VALUE_LIST, PACKING_NONE},
        [RDB_LIST_ZIPLIST] = {read_packed, VALUE_LIST, PACKING_ZIPLIST},
        [RDB_LIST_ZIPLISTS] = {read_quicklist, VALUE_LIST, PACKING_ZIPLIST},
        [RDB_LIST_LISTPACKS] = {read_quicklist, VALUE_LIST, PACKING_LISTPACK},
        [RDB_SET] = {read_strings, VALUE_SET, PACKING_NONE},
        [RDB_SET_INTSET] = {read_packed, VALUE_SET, PACKING_INTSET},
        [RDB_SET_LISTPACK] = {read_packed, VALUE_SET, PACKING_LISTPACK},
        [RDB_SORTED_SET_TEXT] = {read_sorted_set, VALUE_SORTED_SET, PACKING_NONE},
        [RDB_SORTED_SET] = {read_sorted_set, VALUE_SORTED_SET, PACKING_NONE},
        [RDB_SORTED_SET_ZIPLIST] = {read_packed, VALUE_SORTED_SET, PACKING_ZIPLIST},
        [RDB_SORTED_SET_LISTPACK] = {read_packed, VALUE_SORTED_SET, PACKING_LISTPACK},
        [RDB_HASH] = {read_hash, VALUE_HASH, PACKING_NONE},
        [RDB_HASH_TTL] = {read_hash, VALUE_HASH, PACKING_NONE},
        [RDB_VALKEY_HASH_TTL] = {read_hash, VALUE_HASH, PACKING_NONE},
        [RDB_HASH_ZIPMAP] = {read_packed, VALUE_HASH, PACKING_ZIPMAP},
        [RDB_HASH_ZIPLIST] = {read_packed, VALUE_HASH, PACKING_ZIPLIST},
        [RDB_HASH_LISTPACK] = {read_packed, VALUE_HASH, PACKING_LISTPACK},
        [RDB_HASH_LISTPACK_TTL] = {read_packed, VALUE_HASH, PACKING_LISTPACK},
        [RDB_STREAM_1] = {rdb_stream_read, VALUE_STREAM, PACKING_LISTPACK},
        [RDB_STREAM_2] = {rdb_stream_read, VALUE_STREAM, PACKING_LISTPACK},
        [RDB_STREAM_3] = {rdb_stream_read, VALUE_STREAM, PACKING_LISTPACK},
        [RDB_STREAM_4] = {rdb_stream_read, VALUE_STREAM, PACKING_LISTPACK},
        [RDB_STREAM_5] = {rdb_stream_read, VALUE_STREAM, PACKING_LISTPACK},
        [RDB_ARRAY] = {read_array, VALUE_STRING, PACKING_NONE},
    };
    bool is_known =
        rdb_type < sizeof encodings / sizeof *encodings && encodings[rdb_type].read != NULL;
    return is_known ? &encodings[rdb_type] : NULL;
}

void rdb_value_read(struct rdb_reader *reader, uint64_t rdb_type, struct rdb_value *value)
{
    const struct encoding *encoding = encoding_of(rdb_type);
    struct rdb_items items = {.reader = reader, .value = value};
    *value = (struct rdb_value){.visit = value->visit, .context = value->context};
    // Accept RDB_VALKEY_HASH_TTL only in Valkey's RDB version. Release candidates of Redis 7.4 used
    // the same type number for a different encoding.
    if (encoding == NULL ||
        (rdb_type == RDB_VALKEY_HASH_TTL && reader->version < RDB_VERSION_VALKEY_9)) {
        rdb_fail(reader, ERR_VERSION);
        return;
    }
    value->type = encoding->type;
    // A sorted set's key is an 8-byte score followed by the member.
    buf_init(&items.key, VALUE_BYTES_MAX + sizeof(uint64_t));
    buf_init(&items.content, VALUE_BYTES_MAX);
    buf_init(&items.array, PACKED_BYTES_MAX);
    encoding->read(&items, rdb_type);
    buf_release(&items.key);
    buf_release(&items.content);
    buf_release(&items.array);
}
