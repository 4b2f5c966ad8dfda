#include "core/command/dump.h"

#include "base/integer.h"

enum {
    TYPE_STRING = 0,
    VERSION = 9,
    VERSION_NEWEST = 80, // Valkey's own RDB versions start at 80
    END_BYTES = 10,
    // Length encodings, selected by the top two bits of the first byte or by the whole byte.
    BITS_14 = 1,
    BYTES_4 = 0x80,
    BYTES_8 = 0x81,
    IS_INTEGER_1 = 0xc0,
    IS_INTEGER_2 = 0xc1,
    IS_INTEGER_4 = 0xc2,
    IS_COMPRESSED = 0xc3,
    LITERALS_MAX = 32,
};

// A CRC is linear, so only the entries for single bits need the polynomial.
static void make_table(uint64_t table[256])
{
    uint64_t entry = 1;
    table[0] = 0;
    for (unsigned bit = 128; bit > 0; bit /= 2) {
        entry = entry >> 1 ^ ((entry & 1) != 0 ? UINT64_C(0x95ac9329ac4bc9b5) : 0);
        for (unsigned byte = 0; byte < 256; byte += 2 * bit)
            table[byte + bit] = table[byte] ^ entry;
    }
}

// CRC-64/Jones, reflected, with initial value 0.
static uint64_t crc64(struct slice bytes)
{
    uint64_t table[256];
    uint64_t sum = 0;
    make_table(table);
    for (size_t i = 0; i < bytes.length; i++)
        sum = table[(uint8_t)sum ^ bytes.bytes[i]] ^ sum >> 8;
    return sum;
}

static void append_little_endian(struct buf *out, uint64_t value, unsigned bytes)
{
    for (unsigned i = 0; i < bytes; i++)
        buf_append_u8(out, (uint8_t)(value >> 8 * i));
}

void dump_write(struct buf *out, struct slice value)
{
    size_t begin = out->length;
    buf_append_u8(out, TYPE_STRING);
    if (value.length < 1 << 6) {
        buf_append_u8(out, (uint8_t)value.length);
    } else {
        buf_append_u8(out, BYTES_4);
        buf_append_u8(out, (uint8_t)(value.length >> 24));
        buf_append_u8(out, (uint8_t)(value.length >> 16));
        buf_append_u8(out, (uint8_t)(value.length >> 8));
        buf_append_u8(out, (uint8_t)value.length);
    }
    buf_append_slice(out, value);
    append_little_endian(out, VERSION, 2);
    append_little_endian(out, crc64(slice_of(out->bytes + begin, out->length - begin)), 8);
}

static uint64_t read_little_endian(struct cursor *in, unsigned bytes)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < bytes; i++)
        value |= (uint64_t)cursor_u8(in) << 8 * i;
    return value;
}

static uint64_t read_length(struct cursor *in, uint8_t first)
{
    uint64_t length = first & 0x3f;
    unsigned more = first >> 6 == BITS_14 ? 1 : first == BYTES_4 ? 4 : first == BYTES_8 ? 8 : 0;
    if (more > 1)
        length = 0;
    for (unsigned i = 0; i < more; i++)
        length = length << 8 | cursor_u8(in);
    in->failed |= first > BYTES_8;
    return length;
}

static void append_integer(struct buf *value, struct cursor *in, unsigned bytes)
{
    char text[INTEGER_TEXT_BYTES_MAX];
    unsigned shift = 64 - 8 * bytes;
    int64_t number = (int64_t)(read_little_endian(in, bytes) << shift) >> shift;
    buf_append(value, text, integer_write(number, text));
}

// Decompresses LZF, which consists of literal runs and back-references of up to 8 KiB.
static void append_expanded(struct buf *value, struct cursor *in, uint64_t length)
{
    while (cursor_left(in) > 0 && !in->failed && value->length < length && !value->overflown) {
        unsigned control = cursor_u8(in);
        if (control < LITERALS_MAX) {
            buf_append_slice(value, cursor_bytes(in, control + 1));
            continue;
        }
        unsigned count = control >> 5;
        count += count == 7 ? cursor_u8(in) : 0;
        size_t distance = ((size_t)(control & 0x1f) << 8 | cursor_u8(in)) + 1;
        in->failed |= distance > value->length;
        for (unsigned i = 0; i < count + 2 && !in->failed && !value->overflown; i++)
            buf_append_u8(value, value->bytes[value->length - distance]);
    }
    in->failed |= !value->overflown && value->length != length;
}

static void append_string(struct buf *value, struct cursor *in)
{
    uint8_t first = cursor_u8(in);
    if (first >= IS_INTEGER_1 && first <= IS_INTEGER_4) {
        append_integer(value, in, 1u << (first - IS_INTEGER_1));
    } else if (first == IS_COMPRESSED) {
        uint64_t bytes = read_length(in, cursor_u8(in));
        uint64_t length = read_length(in, cursor_u8(in));
        in->failed |= bytes != cursor_left(in);
        append_expanded(value, in, length);
    } else {
        uint64_t length = read_length(in, first);
        in->failed |= length != cursor_left(in);
        buf_append_slice(value, cursor_bytes(in, cursor_left(in)));
    }
}

enum err dump_read(struct slice bytes, struct buf *value)
{
    if (bytes.length <= END_BYTES)
        return ERR_CORRUPT;
    struct cursor in = cursor_of(slice_of(bytes.bytes, bytes.length - END_BYTES));
    struct cursor end = cursor_of(slice_of(bytes.bytes + bytes.length - END_BYTES, END_BYTES));
    uint64_t version = read_little_endian(&end, 2);
    uint64_t sum = read_little_endian(&end, 8);
    // Redis writes a checksum of 0 when checksums are disabled.
    if (version > VERSION_NEWEST ||
        (sum != 0 && sum != crc64(slice_of(bytes.bytes, bytes.length - 8))))
        return ERR_CORRUPT;
    if (cursor_u8(&in) != TYPE_STRING)
        return ERR_INVALID;
    append_string(value, &in);
    if (value->overflown)
        return ERR_TOO_LARGE;
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_INVALID;
}
