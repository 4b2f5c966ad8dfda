#include "cli/keyfile/element_decoder.h"

#include "base/check.h"
#include "base/score.h"
#include "json/members.h"

#include <inttypes.h>

void element_decoder_init(struct element_decoder *decoder)
{
    *decoder = (struct element_decoder){.groups = json_object()};
    buf_init(&decoder->metadata, CHUNK_BYTES_MAX);
}

void element_decoder_release(struct element_decoder *decoder)
{
    json_decref(decoder->groups);
    buf_release(&decoder->metadata);
}

void element_decoder_open(struct element_decoder *decoder, const struct snapshot_entry *entry)
{
    decoder->type = (enum value_type)entry->type;
    decoder->in = cursor_of(entry->value);
    decoder->header = chunk_read_header(&decoder->in);
    decoder->in.failed |= !value_type_has_chunks(entry->type);
    if (decoder->header.position > 0)
        return;
    decoder->has_entries = false;
    CHECK(json_object_clear(decoder->groups) == 0);
    buf_clear(&decoder->metadata);
}

// One chunk item that is being converted.
struct conversion {
    struct element_decoder *decoder;
    struct cursor key;
    struct cursor value;
    struct element *out;
};

static struct slice rest_of(struct cursor *in)
{
    return cursor_bytes(in, cursor_left(in));
}

static void set_number(struct conversion *item, size_t part, uint64_t number)
{
    char *text = item->decoder->texts[part];
    snprintf(text, ELEMENT_TEXT_BYTES_MAX, "%" PRIu64, number);
    item->out->parts[part] = slice_of_text(text);
}

static void set_id(struct conversion *item, size_t part, struct cursor *in,
                   uint64_t (*read)(struct cursor *))
{
    char *text = item->decoder->texts[part];
    uint64_t ms = read(in);
    snprintf(text, ELEMENT_TEXT_BYTES_MAX, "%" PRIu64 "-%" PRIu64, ms, read(in));
    item->out->parts[part] = slice_of_text(text);
}

// --- streams

static void convert_entry(struct conversion *item)
{
    item->out->kind = ELEMENT_STREAM_ENTRY;
    item->decoder->has_entries = true;
    set_id(item, 0, &item->key, cursor_u64_be);
    item->out->parts[1] = rest_of(&item->value);
}

static void convert_group(struct conversion *item)
{
    struct slice name = rest_of(&item->key);
    set_number(item, 0, cursor_varint(&item->value));
    members_put(item->decoder->groups, item->decoder->texts[0],
                json_stringn_nocheck(name.length > 0 ? (const char *)name.bytes : "", name.length));
    item->out->kind = ELEMENT_STREAM_GROUP;
    item->out->parts[0] = name;
    set_id(item, 1, &item->value, cursor_varint);
    uint64_t entries_read = cursor_varint(&item->value);
    set_number(item, 2, entries_read - 1);
    if (entries_read == 0)
        item->out->parts[2] = slice_of_text("-1"); // Redis uses -1 for an unknown count
}

static void set_group(struct conversion *item)
{
    set_number(item, 0, cursor_u64_be(&item->key));
    const json_t *name = json_object_get(item->decoder->groups, item->decoder->texts[0]);
    item->key.failed |= name == NULL;
    item->out->parts[0] = slice_of_json(name);
}

static void convert_consumer(struct conversion *item)
{
    item->out->kind = ELEMENT_STREAM_CONSUMER;
    set_group(item);
    item->out->parts[1] = rest_of(&item->key);
    (void)cursor_varint(&item->value); // the consumer's number
    set_number(item, 2, cursor_varint(&item->value));
    set_number(item, 3, cursor_varint(&item->value));
}

static void convert_pending(struct conversion *item)
{
    item->out->kind = ELEMENT_STREAM_PENDING;
    set_group(item);
    set_id(item, 2, &item->key, cursor_u64_be);
    (void)cursor_varint(&item->value); // the consumer's number
    set_number(item, 3, cursor_varint(&item->value));
    set_number(item, 4, cursor_varint(&item->value));
    item->out->parts[1] = rest_of(&item->value);
}

static void convert_state(struct conversion *item)
{
    item->out->kind = ELEMENT_STREAM_STATE;
    set_id(item, 0, &item->value, cursor_varint);
    set_id(item, 1, &item->value, cursor_varint);
    set_number(item, 2, cursor_varint(&item->value));
}

// Converts one stored item of a stream to an element to export. Returns false for items that yield
// no element here: the stream's metadata, and the per-consumer index of pending entries.
static bool convert_stream_item(struct conversion *item, uint8_t part)
{
    static void (*const converters[])(struct conversion *) = {[PART_ENTRIES] = convert_entry,
                                                              [PART_GROUPS] = convert_group,
                                                              [PART_CONSUMERS] = convert_consumer,
                                                              [PART_PENDING] = convert_pending};
    if (part <= PART_PENDING)
        converters[part](item);
    else if (part == CHUNK_METADATA)
        buf_append_slice(&item->decoder->metadata, rest_of(&item->value));
    else
        item->key.failed = part != PART_CONSUMER_PENDING;
    return part <= PART_PENDING;
}

// --- all types

static void convert_scored(struct conversion *item)
{
    char *text = item->decoder->texts[1];
    uint64_t score = cursor_u64_be(&item->key);
    item->key.failed |= !score_is_valid(score);
    item->out->kind = ELEMENT_SCORED_MEMBER;
    item->out->parts[0] = rest_of(&item->key);
    item->out->parts[1] = slice_of(text, item->key.failed ? 0 : score_format(score, text));
}

static void convert_field_expiry(struct conversion *item)
{
    item->out->kind = ELEMENT_FIELD_EXPIRY;
    item->out->parts[0] = rest_of(&item->key);
    set_number(item, 1, cursor_u64_be(&item->value));
}

static void convert_piece(struct conversion *item)
{
    item->out->kind = ELEMENT_STRING_PIECE;
    set_number(item, 0, cursor_u64_be(&item->key));
    item->out->parts[1] = rest_of(&item->value);
}

static bool convert(struct element_decoder *decoder, const struct chunk_item *from,
                    struct element *out)
{
    struct conversion item = {decoder, cursor_of(from->key), cursor_of(from->value), out};
    bool is_element = true;
    if (decoder->type == VALUE_LIST)
        *out = (struct element){ELEMENT_LIST_VALUE, {from->value}};
    else if (decoder->type == VALUE_SET)
        *out = (struct element){ELEMENT_SET_MEMBER, {from->key}};
    else if (decoder->type == VALUE_HASH && from->part == CHUNK_FIELD_EXPIRY)
        convert_field_expiry(&item);
    else if (decoder->type == VALUE_HASH)
        *out = (struct element){ELEMENT_HASH_FIELD, {from->key, from->value}};
    else if (decoder->type == VALUE_SORTED_SET)
        convert_scored(&item);
    else if (decoder->type == VALUE_LONG_STRING)
        convert_piece(&item);
    else
        is_element = convert_stream_item(&item, from->part);
    decoder->in.failed |= item.key.failed || item.value.failed;
    return is_element && !decoder->in.failed;
}

bool element_decoder_next(struct element_decoder *decoder, struct element *out)
{
    struct chunk_item item;
    while (chunk_next_item(&decoder->in, &item))
        if (convert(decoder, &item, out))
            return true;
    if (decoder->in.failed || !decoder->header.is_last || decoder->metadata.length == 0)
        return false;
    struct conversion state = {
        .decoder = decoder, .value = cursor_of(buf_slice(&decoder->metadata)), .out = out};
    convert_state(&state);
    buf_clear(&decoder->metadata);
    decoder->in.failed = state.value.failed;
    return !decoder->in.failed;
}
