#include "app/annotations/amule/ec_packet.h"

enum {
    FLAGS = 0x20, // no compression or encryption
    FLAGS_UNDERSTOOD = 0x20,
    COUNT_PLACE = EC_HEAD_BYTES + 1,
    HASH_BYTES = 16,
};

enum { TYPE_U8 = 2, TYPE_U16, TYPE_U32, TYPE_U64, TYPE_STRING, TYPE_HASH = 9 };

enum err ec_head_read(const uint8_t head[EC_HEAD_BYTES], size_t *body_bytes)
{
    struct cursor in = cursor_of(slice_of(head, EC_HEAD_BYTES));
    uint32_t flags = cursor_u32_be(&in);
    *body_bytes = cursor_u32_be(&in);
    if ((flags & ~(uint32_t)FLAGS_UNDERSTOOD) != 0 || *body_bytes == 0)
        return ERR_INVALID;
    return *body_bytes <= EC_BODY_BYTES_MAX ? ERR_OK : ERR_TOO_LARGE;
}

// --- reading

enum err ec_body_read(struct slice body, uint8_t *operation, struct ec_tags *tags)
{
    tags->in = cursor_of(body);
    *operation = cursor_u8(&tags->in);
    (void)cursor_u16_be(&tags->in);
    return tags->in.failed ? ERR_INVALID : ERR_OK;
}

// Reads the header of a packet's tag (field). Returns the length in bytes of the tag's contents:
// `*child_count` child tags, followed by the value.
static size_t read_head(struct cursor *in, struct ec_tag *tag, uint16_t *child_count)
{
    uint16_t name = cursor_u16_be(in);
    tag->name = name >> 1;
    tag->type = cursor_u8(in);
    size_t length = cursor_u32_be(in);
    *child_count = (name & 1) != 0 ? cursor_u16_be(in) : 0;
    return length;
}

bool ec_tags_next(struct ec_tags *tags, struct ec_tag *tag)
{
    uint16_t child_count;
    uint16_t grandchild_count;
    if (cursor_left(&tags->in) == 0)
        return false;
    size_t length = read_head(&tags->in, tag, &child_count);
    struct slice all = cursor_bytes(&tags->in, length);
    struct cursor in = cursor_of(all);
    for (uint16_t i = 0; i < child_count && !in.failed; i++) {
        struct ec_tag child;
        size_t child_length = read_head(&in, &child, &grandchild_count);
        (void)cursor_bytes(&in, child_length);
    }
    if (tags->in.failed || in.failed) {
        tags->in.failed = true;
        return false;
    }
    size_t value_bytes = cursor_left(&in);
    tag->children.in = cursor_of(slice_of(all.bytes, length - value_bytes));
    tag->value = slice_of(in.next, value_bytes);
    return true;
}

bool ec_tags_find(struct ec_tags tags, uint16_t name, struct ec_tag *tag)
{
    while (ec_tags_next(&tags, tag))
        if (tag->name == name)
            return true;
    return false;
}

uint64_t ec_tag_number(const struct ec_tag *tag)
{
    uint64_t number = 0;
    if (tag->type < TYPE_U8 || tag->type > TYPE_U64 || tag->value.length > sizeof number)
        return 0;
    for (size_t i = 0; i < tag->value.length; i++)
        number = number << 8 | tag->value.bytes[i];
    return number;
}

struct slice ec_tag_text(const struct ec_tag *tag)
{
    size_t length = tag->type == TYPE_STRING ? tag->value.length : 0;
    const uint8_t *end = length > 0 ? memchr(tag->value.bytes, 0, length) : NULL;
    return slice_of(tag->value.bytes, end != NULL ? (size_t)(end - tag->value.bytes) : length);
}

// --- writing

static void put_at(struct buf *out, size_t place, uint32_t number, size_t bytes)
{
    for (size_t i = 0; i < bytes && !out->overflown; i++)
        out->bytes[place + i] = (uint8_t)(number >> (8 * (bytes - 1 - i)));
}

void ec_packet_begin(struct buf *out, uint8_t operation)
{
    buf_append_u32_be(out, FLAGS);
    buf_append_u32_be(out, 0);
    buf_append_u8(out, operation);
    buf_append_u16_be(out, 0);
}

void ec_packet_end(struct buf *out)
{
    put_at(out, 4, (uint32_t)(out->length - EC_HEAD_BYTES), 4);
}

// Writes the header of a packet tag (field) that has no children. The caller appends the value.
static void put_head(struct buf *out, uint16_t name, uint8_t type, size_t length)
{
    if (!out->overflown)
        put_at(out, COUNT_PLACE,
               (uint32_t)(out->bytes[COUNT_PLACE] << 8) + out->bytes[COUNT_PLACE + 1] + 1u, 2);
    buf_append_u16_be(out, (uint16_t)(name << 1));
    buf_append_u8(out, type);
    buf_append_u32_be(out, (uint32_t)length);
}

void ec_put_number(struct buf *out, uint16_t name, uint64_t number)
{
    uint8_t type = TYPE_U8;
    size_t bytes = 1;
    while (bytes < sizeof number && number >> (8 * bytes) != 0) {
        bytes *= 2;
        type++;
    }
    put_head(out, name, type, bytes);
    for (size_t i = bytes; i > 0; i--)
        buf_append_u8(out, (uint8_t)(number >> (8 * (i - 1))));
}

void ec_put_text(struct buf *out, uint16_t name, struct slice text)
{
    put_head(out, name, TYPE_STRING, text.length + 1);
    buf_append_slice(out, text);
    buf_append_u8(out, 0);
}

void ec_put_hash(struct buf *out, uint16_t name, const uint8_t hash[16])
{
    put_head(out, name, TYPE_HASH, HASH_BYTES);
    buf_append(out, hash, HASH_BYTES);
}
