#include "redis_format/rdb_packed.h"

#include "base/check.h"
#include "redis_format/rdb.h"

enum {
    END_MARK = 0xff,
    ZIPLIST_HEADER_BYTES = 10,
    ZIPLIST_LONG_LINK = 0xfe,
    ZIPMAP_LONG_LENGTH = 0xfe,
    LISTPACK_HEADER_BYTES = 6,
    LISTPACK_LONG_STRING_HEAD_BYTES = 5,
    LISTPACK_COUNT_UNKNOWN = 0xffff,
    LISTPACK_STRING_6_BITS = 0x80,
    LISTPACK_INTEGER_13_BITS = 0xc0,
    LISTPACK_STRING_12_BITS = 0xe0,
    LISTPACK_STRING_32_BITS = 0xf0,
    LISTPACK_INTEGER_16_BITS = 0xf1,
    LISTPACK_INTEGER_64_BITS = 0xf4,
};

static uint64_t read_little_endian(struct cursor *in, unsigned bytes)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < bytes; i++)
        value |= (uint64_t)cursor_u8(in) << 8 * i;
    return value;
}

// Formats the two's complement integer in the low `bits` bits of `value`.
static struct slice format_signed(struct packed *packed, uint64_t value, unsigned bits)
{
    CHECK(bits > 0 && bits <= 64);
    int64_t number = (int64_t)(value << (64 - bits)) >> (64 - bits);
    return slice_of(packed->digits, integer_write(number, packed->digits));
}

static struct slice read_integer(struct packed *packed, unsigned bytes)
{
    return format_signed(packed, read_little_endian(&packed->in, bytes), 8 * bytes);
}

static struct slice fail(struct packed *packed)
{
    packed->in.failed = true;
    return slice_of(NULL, 0);
}

struct packed packed_open(enum packing packing, struct slice bytes)
{
    struct packed packed = {.packing = packing, .in = cursor_of(bytes)};
    if (packing == PACKING_ZIPMAP) { // its first byte is only an estimate of the count
        if (bytes.length < 2 || bytes.bytes[bytes.length - 1] != END_MARK)
            packed.in.failed = true;
        else
            packed.in = cursor_of(slice_of(bytes.bytes + 1, bytes.length - 2));
        return packed;
    }
    uint64_t size = read_little_endian(&packed.in, 4);
    if (packing == PACKING_INTSET) {
        uint64_t count = read_little_endian(&packed.in, 4);
        bool is_valid = size == 2 || size == 4 || size == 8;
        packed.width = is_valid ? (unsigned)size : 8;
        packed.in.failed |= !is_valid || count * size != cursor_left(&packed.in);
        return packed;
    }
    size_t header = packing == PACKING_ZIPLIST ? ZIPLIST_HEADER_BYTES : LISTPACK_HEADER_BYTES;
    if (size != bytes.length || size <= header || bytes.bytes[size - 1] != END_MARK)
        packed.in.failed = true;
    else
        packed.in = cursor_of(slice_of(bytes.bytes + header, size - header - 1));
    return packed;
}

static struct slice next_in_ziplist(struct packed *packed)
{
    struct cursor *in = &packed->in;
    if (cursor_u8(in) == ZIPLIST_LONG_LINK)
        cursor_bytes(in, 4);
    size_t first = cursor_u8(in);
    if (first < 0x40)
        return cursor_bytes(in, first);
    if (first < 0x80)
        return cursor_bytes(in, (first & 0x3f) << 8 | cursor_u8(in));
    if (first > 0xf0 && first < 0xfe)
        return format_signed(packed, first - 0xf1, 8);
    switch (first) {
    case 0x80:
        return cursor_bytes(in, cursor_u32_be(in));
    case 0xfe:
        return read_integer(packed, 1);
    case 0xc0:
        return read_integer(packed, 2);
    case 0xf0:
        return read_integer(packed, 3);
    case 0xd0:
        return read_integer(packed, 4);
    case 0xe0:
        return read_integer(packed, 8);
    default:
        return fail(packed);
    }
}

static struct slice read_listpack_element(struct packed *packed)
{
    static const unsigned integer_bytes[] = {2, 3, 4, 8};
    struct cursor *in = &packed->in;
    size_t first = cursor_u8(in);
    if (first < LISTPACK_STRING_6_BITS)
        return format_signed(packed, first, 8);
    if (first < LISTPACK_INTEGER_13_BITS)
        return cursor_bytes(in, first & 0x3f);
    if (first < LISTPACK_STRING_12_BITS)
        return format_signed(packed, first << 8 | cursor_u8(in), 13);
    if (first < LISTPACK_STRING_32_BITS)
        return cursor_bytes(in, (first & 0xf) << 8 | cursor_u8(in));
    if (first == LISTPACK_STRING_32_BITS)
        return cursor_bytes(in, read_little_endian(in, 4));
    if (first <= LISTPACK_INTEGER_64_BITS)
        return read_integer(packed, integer_bytes[first - LISTPACK_INTEGER_16_BITS]);
    return fail(packed);
}

// Returns the size of the shortest back-link after a listpack element of this size.
static unsigned link_bytes(size_t size)
{
    return 1u + (size >= 1u << 7) + (size >= 1u << 14) + (size >= 1u << 21) + (size >= 1u << 28);
}

static bool has_two_links(size_t size)
{
    return size > 127 && link_bytes(size + 1) > link_bytes(size);
}

// Each value has the number of unused bytes that follow it.
static struct slice next_in_zipmap(struct packed *packed)
{
    struct cursor *in = &packed->in;
    uint64_t length = cursor_u8(in);
    if (length == END_MARK)
        return fail(packed);
    if (length == ZIPMAP_LONG_LENGTH)
        length = read_little_endian(in, 4);
    size_t unused = packed->is_at_value ? cursor_u8(in) : 0;
    struct slice element = cursor_bytes(in, length);
    cursor_bytes(in, unused);
    packed->is_at_value = !packed->is_at_value;
    return element;
}

struct slice packed_next(struct packed *packed)
{
    if (packed->packing == PACKING_INTSET)
        return read_integer(packed, packed->width);
    if (packed->packing == PACKING_ZIPLIST)
        return next_in_ziplist(packed);
    if (packed->packing == PACKING_ZIPMAP)
        return next_in_zipmap(packed);
    size_t before = cursor_left(&packed->in);
    struct slice element = read_listpack_element(packed);
    size_t size = before - cursor_left(&packed->in);
    // Only the long form of a back-link starts with a zero.
    bool is_long = cursor_u8(&packed->in) == 0 && has_two_links(size);
    cursor_bytes(&packed->in, link_bytes(size) - 1 + is_long);
    return element;
}

int64_t packed_next_integer(struct packed *packed)
{
    int64_t number = 0;
    if (integer_read(packed_next(packed), &number))
        return number;
    packed->in.failed = true;
    return 0;
}

// --- writing

static void append_link(struct buf *elements, size_t size, enum listpack_links links)
{
    unsigned bytes = link_bytes(size) + (links == LISTPACK_LINKS_LONG && has_two_links(size));
    for (unsigned i = 0; i < bytes; i++)
        buf_append_u8(elements,
                      (uint8_t)((size >> 7 * (bytes - 1 - i) & 0x7f) | (i > 0 ? 0x80 : 0)));
}

bool listpack_string_depends_on_links(struct slice string)
{
    return has_two_links(LISTPACK_LONG_STRING_HEAD_BYTES + string.length);
}

void listpack_append_string(struct buf *elements, struct slice string, enum listpack_links links)
{
    size_t start = elements->length;
    if (string.length < 1u << 6) {
        buf_append_u8(elements, (uint8_t)(LISTPACK_STRING_6_BITS | string.length));
    } else {
        buf_append_u8(elements, LISTPACK_STRING_32_BITS);
        rdb_append_little_endian(elements, string.length, 4);
    }
    buf_append_slice(elements, string);
    append_link(elements, elements->length - start, links);
}

void listpack_append_integer(struct buf *elements, int64_t number)
{
    size_t start = elements->length;
    if (number >= 0 && number < LISTPACK_STRING_6_BITS) {
        buf_append_u8(elements, (uint8_t)number);
    } else {
        buf_append_u8(elements, LISTPACK_INTEGER_64_BITS);
        rdb_append_little_endian(elements, (uint64_t)number, 8);
    }
    append_link(elements, elements->length - start, LISTPACK_LINKS_SHORT);
}

void listpack_write(struct buf *out, struct slice elements)
{
    size_t size = LISTPACK_HEADER_BYTES + elements.length + 1;
    rdb_append_length(out, size);
    rdb_append_little_endian(out, size, 4);
    rdb_append_little_endian(out, LISTPACK_COUNT_UNKNOWN, 2);
    buf_append_slice(out, elements);
    buf_append_u8(out, END_MARK);
}
