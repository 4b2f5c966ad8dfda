#include "cli/keyfile/element_encoder.h"

#include "base/check.h"
#include "base/integer.h"
#include "base/score.h"
#include "json/byte_keys.h"

void element_encoder_init(struct element_encoder *encoder, uint64_t series, chunker_visit *visit,
                          void *context, struct errmsg *problem)
{
    *encoder = (struct element_encoder){.problem = problem, .numbers = json_object()};
    chunker_init(&encoder->chunker, series, visit, context);
    buf_init(&encoder->key, LONG_KEY_BYTES_MAX);
    buf_init(&encoder->item_key, CHUNK_ITEM_BYTES_MAX);
    buf_init(&encoder->item_value, CHUNK_ITEM_BYTES_MAX);
}

void element_encoder_release(struct element_encoder *encoder)
{
    chunker_release(&encoder->chunker);
    buf_release(&encoder->key);
    buf_release(&encoder->item_key);
    buf_release(&encoder->item_value);
    json_decref(encoder->numbers);
}

void element_encoder_begin(struct element_encoder *encoder, struct slice key, enum value_type type)
{
    buf_clear(&encoder->key);
    buf_append_slice(&encoder->key, key);
    chunker_begin(&encoder->chunker);
    encoder->chunker.entry =
        (struct snapshot_entry){.type = (uint8_t)type, .key = buf_slice(&encoder->key)};
    encoder->is_open = true;
    encoder->stream = (struct element_stream){0};
    CHECK(json_object_clear(encoder->numbers) == 0);
}

static void require(struct element_encoder *encoder, bool condition, const char *problem)
{
    if (!condition && encoder->error == ERR_OK)
        encoder->error = errmsg_set(encoder->problem, ERR_INVALID, "%s", problem);
}

static enum err element_too_large(struct element_encoder *encoder)
{
    return errmsg_set(encoder->problem, ERR_TOO_LARGE, "an item exceeds the limit of %u MiB",
                      VALUE_BYTES_MAX >> 20);
}

// Adds the item in `item_key` and `item_value` to the current chunk, and clears both buffers.
static void emit(struct element_encoder *encoder, uint8_t part)
{
    const struct chunk_item item = {part, buf_slice(&encoder->item_key),
                                    buf_slice(&encoder->item_value)};
    bool fits = !encoder->item_key.overflown && !encoder->item_value.overflown &&
                item.key.length + item.value.length <= CHUNK_ITEM_BYTES_MAX;
    if (encoder->error == ERR_OK)
        encoder->error = fits ? chunker_add(&encoder->chunker, &item) : element_too_large(encoder);
    buf_clear(&encoder->item_key);
    buf_clear(&encoder->item_value);
}

// --- streams

static uint64_t parse_number(struct element_encoder *encoder, struct slice text)
{
    uint64_t number = 0;
    require(encoder, integer_read_unsigned(text, &number),
            "a count or a time in the stream is not a whole number");
    return number;
}

static struct element_id parse_id(struct element_encoder *encoder, struct slice text)
{
    struct element_id id = {0};
    const uint8_t *dash = text.length > 0 ? memchr(text.bytes, '-', text.length) : NULL;
    size_t at = dash != NULL ? (size_t)(dash - text.bytes) : 0;
    require(encoder,
            dash != NULL && integer_read_unsigned(slice_of(text.bytes, at), &id.ms) &&
                integer_read_unsigned(slice_of(dash + 1, text.length - at - 1), &id.sequence),
            "a stream id is invalid; expected two numbers such as 1700000000000-0");
    return id;
}

static bool is_before(struct element_id a, struct element_id b)
{
    return a.ms != b.ms ? a.ms < b.ms : a.sequence < b.sequence;
}

static void append_id(struct buf *out, struct element_id id, void (*append)(struct buf *, uint64_t))
{
    append(out, id.ms);
    append(out, id.sequence);
}

// Returns the number that identifies a stream's consumer `name` within `group`. If `group` is 0,
// `name` is a consumer group instead. If `is_new` is set, assigns a new number. The result is never
// 0.
static uint64_t number_of(struct element_encoder *encoder, uint64_t group, struct slice name,
                          bool is_new)
{
    struct buf key;
    buf_init(&key, SIZE_MAX);
    buf_append_u64_be(&key, group);
    buf_append_slice(&key, name);
    const json_t *known = byte_keys_get(encoder->numbers, buf_slice(&key));
    uint64_t number = is_new ? ++encoder->stream.next_number : (uint64_t)json_integer_value(known);
    require(encoder, is_new == (known == NULL),
            "each group and consumer of a stream must be listed once, and before it is used");
    if (is_new)
        byte_keys_put(encoder->numbers, buf_slice(&key), json_integer((json_int_t)number));
    buf_release(&key);
    return number;
}

static void add_entry(struct element_encoder *encoder, const struct slice *parts)
{
    struct element_id id = parse_id(encoder, parts[0]);
    size_t words = 0;
    for (struct cursor in = cursor_of(parts[1]); cursor_left(&in) > 0; words++)
        (void)cursor_counted(&in);
    require(encoder, words > 0 && words % 2 == 0, "a stream entry needs fields with values");
    require(encoder, is_before(encoder->stream.top_id, id),
            "the ids of a stream's entries must be ascending, and greater than 0-0");
    encoder->stream.top_id = id;
    encoder->stream.length++;
    append_id(&encoder->item_key, id, buf_append_u64_be);
    buf_append_slice(&encoder->item_value, parts[1]);
    emit(encoder, PART_ENTRIES);
}

static void add_group(struct element_encoder *encoder, const struct slice *parts)
{
    bool is_unknown = slice_equal(parts[2], slice_of_text("-1"));
    buf_append_slice(&encoder->item_key, parts[0]);
    buf_append_varint(&encoder->item_value, number_of(encoder, 0, parts[0], true));
    append_id(&encoder->item_value, parse_id(encoder, parts[1]), buf_append_varint);
    buf_append_varint(&encoder->item_value, is_unknown ? 0 : parse_number(encoder, parts[2]) + 1);
    emit(encoder, PART_GROUPS);
}

static void add_consumer(struct element_encoder *encoder, const struct slice *parts)
{
    uint64_t group = number_of(encoder, 0, parts[0], false);
    buf_append_u64_be(&encoder->item_key, group);
    buf_append_slice(&encoder->item_key, parts[1]);
    buf_append_varint(&encoder->item_value, number_of(encoder, group, parts[1], true));
    buf_append_varint(&encoder->item_value, parse_number(encoder, parts[2]));
    buf_append_varint(&encoder->item_value, parse_number(encoder, parts[3]));
    emit(encoder, PART_CONSUMERS);
}

static void add_pending(struct element_encoder *encoder, const struct slice *parts)
{
    uint64_t group = number_of(encoder, 0, parts[0], false);
    uint64_t consumer = number_of(encoder, group, parts[1], false);
    struct element_id id = parse_id(encoder, parts[2]);
    buf_append_u64_be(&encoder->item_key, group);
    append_id(&encoder->item_key, id, buf_append_u64_be);
    buf_append_varint(&encoder->item_value, consumer);
    buf_append_varint(&encoder->item_value, parse_number(encoder, parts[3]));
    buf_append_varint(&encoder->item_value, parse_number(encoder, parts[4]));
    buf_append_slice(&encoder->item_value, parts[1]);
    emit(encoder, PART_PENDING);
    buf_append_u64_be(&encoder->item_key, group);
    buf_append_u64_be(&encoder->item_key, consumer);
    append_id(&encoder->item_key, id, buf_append_u64_be);
    emit(encoder, PART_CONSUMER_PENDING);
}

static void set_state(struct element_encoder *encoder, const struct slice *parts)
{
    encoder->stream.last_id = parse_id(encoder, parts[0]);
    encoder->stream.max_deleted_id = parse_id(encoder, parts[1]);
    encoder->stream.entries_added = parse_number(encoder, parts[2]);
}

// Adds the stream's metadata. The imported file may omit it, so the last ID and the count of added
// entries are raised to match the imported entries if necessary.
static void add_metadata(struct element_encoder *encoder)
{
    const struct element_stream *stream = &encoder->stream;
    struct buf *out = &encoder->item_value;
    append_id(out, is_before(stream->last_id, stream->top_id) ? stream->top_id : stream->last_id,
              buf_append_varint);
    append_id(out, stream->max_deleted_id, buf_append_varint);
    buf_append_varint(out, stream->entries_added > stream->length ? stream->entries_added
                                                                  : stream->length);
    buf_append_varint(out, stream->next_number + 1);
    emit(encoder, CHUNK_METADATA);
}

// --- the other types

static void add_value(struct element_encoder *encoder, const struct slice *parts)
{
    buf_append_slice(&encoder->item_value, parts[0]);
    emit(encoder, 0);
}

static void add_member(struct element_encoder *encoder, const struct slice *parts)
{
    buf_append_slice(&encoder->item_key, parts[0]);
    emit(encoder, 0);
}

static void add_scored(struct element_encoder *encoder, const struct slice *parts)
{
    uint64_t score = SCORE_ZERO;
    require(encoder, score_parse(parts[1], &score), "a score is not a number");
    buf_append_u64_be(&encoder->item_key, score);
    add_member(encoder, parts);
}

static void add_field(struct element_encoder *encoder, const struct slice *parts)
{
    buf_append_slice(&encoder->item_value, parts[1]);
    add_member(encoder, parts);
}

static void add_field_expiry(struct element_encoder *encoder, const struct slice *parts)
{
    uint64_t at_ms = 0;
    require(encoder,
            integer_read_unsigned(parts[1], &at_ms) && at_ms > 0 && at_ms <= FIELD_EXPIRY_MS_MAX,
            "the expiry time of a field must be a positive Unix time in milliseconds, below 2^46");
    buf_append_slice(&encoder->item_key, parts[0]);
    buf_append_u64_be(&encoder->item_value, at_ms);
    emit(encoder, CHUNK_FIELD_EXPIRY);
}

static void add_piece(struct element_encoder *encoder, const struct slice *parts)
{
    uint64_t offset = 0;
    require(encoder,
            integer_read_unsigned(parts[0], &offset) &&
                offset <= STRING_BYTES_MAX - parts[1].length,
            "an offset must be a whole number, and a string may have at most 512 MiB");
    buf_append_u64_be(&encoder->item_key, offset);
    add_value(encoder, parts + 1);
}

enum err element_encoder_add(struct element_encoder *encoder, const struct element *element)
{
    static void (*const adders[ELEMENT_KINDS])(struct element_encoder *, const struct slice *) = {
        [ELEMENT_LIST_VALUE] = add_value,         [ELEMENT_SET_MEMBER] = add_member,
        [ELEMENT_SCORED_MEMBER] = add_scored,     [ELEMENT_HASH_FIELD] = add_field,
        [ELEMENT_STREAM_ENTRY] = add_entry,       [ELEMENT_STREAM_GROUP] = add_group,
        [ELEMENT_STREAM_CONSUMER] = add_consumer, [ELEMENT_STREAM_PENDING] = add_pending,
        [ELEMENT_STREAM_STATE] = set_state,       [ELEMENT_FIELD_EXPIRY] = add_field_expiry,
        [ELEMENT_STRING_PIECE] = add_piece};
    CHECK(encoder->is_open && element_forms[element->kind].type == encoder->chunker.entry.type);
    if (encoder->chunker.entry.type != VALUE_STREAM &&
        (element->parts[0].length > VALUE_BYTES_MAX || element->parts[1].length > VALUE_BYTES_MAX))
        return element_too_large(encoder);
    adders[element->kind](encoder, element->parts);
    return encoder->error;
}

enum err element_encoder_finish(struct element_encoder *encoder)
{
    encoder->is_open = false;
    if (encoder->chunker.entry.type == VALUE_STREAM)
        add_metadata(encoder);
    require(encoder, encoder->chunker.item_count > 0,
            "the collection has no items; only a stream can be empty");
    return encoder->error != ERR_OK ? encoder->error : chunker_finish(&encoder->chunker);
}
