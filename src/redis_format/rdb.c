#include "redis_format/rdb.h"

#include "base/integer.h"
#include "redis_format/rdb_checksum.h"

#define SIGN_BIT (UINT64_C(1) << 63)

enum {
    // The top two bits of a length's first byte, or the whole byte, select its encoding.
    LENGTH_14_BITS = 0x40,
    LENGTH_4_BYTES = 0x80,
    LENGTH_8_BYTES = 0x81,
    STRING_INTEGER_1 = 0xc0,
    STRING_INTEGER_4 = 0xc2,
    STRING_COMPRESSED = 0xc3,

    LZF_LITERALS_MAX = 32,
    STEP_BYTES = 64 << 10,
    VERSION_BYTES = 2,
    CHECKSUM_BYTES = 8,
};

static uint64_t little_endian(struct slice bytes)
{
    uint64_t value = 0;
    for (size_t i = 0; i < bytes.length; i++)
        value |= (uint64_t)bytes.bytes[i] << 8 * i;
    return value;
}

// --- reading

void rdb_reader_init(struct rdb_reader *reader, struct input input, uint64_t now_ms)
{
    *reader = (struct rdb_reader){.input = input, .now_ms = now_ms, .expansion_left = UINT64_MAX};
}

uint64_t rdb_reader_checksum(struct rdb_reader *reader)
{
    size_t length = reader->unsummed_bytes;
    if (length > 0)
        reader->checksum = rdb_checksum_add(reader->checksum,
                                            slice_of(reader->input.window.bytes - length, length));
    reader->unsummed_bytes = 0;
    return reader->checksum;
}

void rdb_fail(struct rdb_reader *reader, enum err error)
{
    if (reader->error == ERR_OK)
        reader->error = error;
}

bool rdb_require(struct rdb_reader *reader, bool condition)
{
    if (!condition)
        rdb_fail(reader, ERR_INVALID);
    return reader->error == ERR_OK;
}

// The input discards the bytes that have been read, so they enter the checksum first.
static bool refill(struct rdb_reader *reader, size_t length)
{
    (void)rdb_reader_checksum(reader);
    reader->is_truncated = input_peek(&reader->input, length).length < length;
    return rdb_require(reader, !reader->is_truncated);
}

struct slice rdb_read_bytes(struct rdb_reader *reader, size_t length)
{
    if (reader->error != ERR_OK)
        return slice_of(NULL, 0);
    if (reader->input.window.length < length && !refill(reader, length))
        return slice_of(NULL, 0);
    struct slice bytes = slice_of(reader->input.window.bytes, length);
    input_skip(&reader->input, length);
    reader->offset += length;
    reader->unsummed_bytes += length;
    return bytes;
}

uint64_t rdb_read_little_endian(struct rdb_reader *reader, unsigned bytes)
{
    return little_endian(rdb_read_bytes(reader, bytes));
}

static uint64_t finish_length(struct rdb_reader *reader, uint64_t first)
{
    if (first < LENGTH_14_BITS)
        return first;
    if (first < LENGTH_4_BYTES)
        return (first - LENGTH_14_BITS) << 8 | rdb_read_little_endian(reader, 1);
    (void)rdb_require(reader, first <= LENGTH_8_BYTES);
    struct cursor in = cursor_of(rdb_read_bytes(reader, first == LENGTH_4_BYTES ? 4 : 8));
    return first == LENGTH_4_BYTES ? cursor_u32_be(&in) : cursor_u64_be(&in);
}

uint64_t rdb_read_length(struct rdb_reader *reader)
{
    return finish_length(reader, rdb_read_little_endian(reader, 1));
}

static void skip_oversized(struct rdb_reader *reader, uint64_t length, struct buf *out)
{
    out->overflown = true;
    while (length > 0 && reader->error == ERR_OK)
        length -= rdb_read_bytes(reader, length < STEP_BYTES ? length : STEP_BYTES).length;
}

// Decompresses LZF, which consists of literal runs and back-references of up to 8 KiB.
static bool expand(struct cursor in, uint64_t length, struct buf *out)
{
    while (cursor_left(&in) > 0 && out->length < length && !out->overflown) {
        unsigned control = cursor_u8(&in);
        if (control < LZF_LITERALS_MAX) {
            buf_append_slice(out, cursor_bytes(&in, control + 1));
            continue;
        }
        size_t count = (control >> 5) + 2 + (control >> 5 == 7 ? cursor_u8(&in) : 0u);
        size_t distance = ((size_t)(control & 0x1f) << 8 | cursor_u8(&in)) + 1;
        uint8_t *copy = distance <= out->length ? buf_extend(out, count) : NULL;
        if (copy == NULL)
            return false;
        const uint8_t *original = copy - distance;
        if (distance >= count)
            memcpy(copy, original, count);
        for (size_t i = 0; distance < count && i < count; i++) // the copy repeats its own start
            copy[i] = original[i];
    }
    return cursor_finish(&in) == ERR_OK && out->length == length && !out->overflown;
}

static void read_compressed(struct rdb_reader *reader, struct buf *out)
{
    uint64_t bytes = rdb_read_length(reader);
    uint64_t length = rdb_read_length(reader);
    if (length > out->max) {
        skip_oversized(reader, bytes, out);
    } else if (length > reader->expansion_left) {
        rdb_fail(reader, ERR_TOO_LARGE);
    } else if (rdb_require(reader, bytes / 2 <= length)) {
        reader->expansion_left -= length;
        (void)rdb_require(reader, expand(cursor_of(rdb_read_bytes(reader, bytes)), length, out));
    }
}

// Reads in steps, so that the input's buffer does not grow to the size of the string.
static void read_plain(struct rdb_reader *reader, uint64_t length, struct buf *out)
{
    for (uint64_t left = length; left > 0 && reader->error == ERR_OK; left = length - out->length)
        buf_append_slice(out, rdb_read_bytes(reader, left < STEP_BYTES ? left : STEP_BYTES));
}

void rdb_read_string(struct rdb_reader *reader, struct buf *out)
{
    uint64_t first = rdb_read_little_endian(reader, 1);
    buf_clear(out);
    if (first >= STRING_INTEGER_1 && first <= STRING_INTEGER_4) {
        char text[INTEGER_TEXT_BYTES_MAX];
        unsigned bytes = 1u << (first - STRING_INTEGER_1);
        unsigned shift = 64 - 8 * bytes;
        int64_t number = (int64_t)(rdb_read_little_endian(reader, bytes) << shift) >> shift;
        buf_append(out, text, integer_write(number, text));
    } else if (first == STRING_COMPRESSED) {
        read_compressed(reader, out);
    } else {
        uint64_t length = finish_length(reader, first);
        if (length > out->max)
            skip_oversized(reader, length, out);
        else
            read_plain(reader, length, out);
    }
}

void rdb_skip_string(struct rdb_reader *reader)
{
    struct buf nothing;
    buf_init(&nothing, 0);
    rdb_read_string(reader, &nothing);
    buf_release(&nothing);
}

uint64_t rdb_score_from_bits(uint64_t bits)
{
    // SIGN_BIT alone is the double -0, which is stored as the score 0.
    return bits > SIGN_BIT ? ~bits : bits | SIGN_BIT;
}

uint64_t rdb_score_to_bits(uint64_t score)
{
    return score >= SIGN_BIT ? score - SIGN_BIT : ~score;
}

// --- writing

void rdb_append_little_endian(struct buf *out, uint64_t value, unsigned bytes)
{
    for (unsigned i = 0; i < bytes; i++)
        buf_append_u8(out, (uint8_t)(value >> 8 * i));
}

void rdb_append_length(struct buf *out, uint64_t length)
{
    if (length < 1u << 6) {
        buf_append_u8(out, (uint8_t)length);
    } else if (length < 1u << 14) {
        buf_append_u16_be(out, (uint16_t)(LENGTH_14_BITS << 8 | length));
    } else if (length <= UINT32_MAX) {
        buf_append_u8(out, LENGTH_4_BYTES);
        buf_append_u32_be(out, (uint32_t)length);
    } else {
        buf_append_u8(out, LENGTH_8_BYTES);
        buf_append_u64_be(out, length);
    }
}

void rdb_append_string(struct buf *out, struct slice string)
{
    rdb_append_length(out, string.length);
    buf_append_slice(out, string);
}

void rdb_append_integer_string(struct buf *out, uint64_t number)
{
    char text[INTEGER_TEXT_BYTES_MAX];
    if (number > INT32_MAX) {
        rdb_append_string(out, slice_of(text, integer_write((int64_t)number, text)));
        return;
    }
    buf_append_u8(out, STRING_INTEGER_4);
    rdb_append_little_endian(out, number, 4);
}

// --- DUMP payloads

void rdb_payload_finish(struct buf *out, uint64_t version)
{
    rdb_append_little_endian(out, version, VERSION_BYTES);
    rdb_append_little_endian(out, rdb_checksum_add(0, buf_slice(out)), CHECKSUM_BYTES);
}

bool rdb_payload_open(struct rdb_reader *reader, struct slice payload, uint64_t now_ms)
{
    struct input input;
    if (payload.length <= VERSION_BYTES + CHECKSUM_BYTES)
        return false;
    struct slice checked = slice_of(payload.bytes, payload.length - CHECKSUM_BYTES);
    struct slice body = slice_of(payload.bytes, checked.length - VERSION_BYTES);
    uint64_t checksum = little_endian(slice_of(payload.bytes + checked.length, CHECKSUM_BYTES));
    input_init_slice(&input, body);
    rdb_reader_init(reader, input, now_ms);
    reader->version = little_endian(slice_of(payload.bytes + body.length, VERSION_BYTES));
    // Redis writes a checksum of 0 when checksums are disabled.
    return reader->version <= RDB_VERSION_VALKEY_9 &&
           (checksum == 0 || checksum == rdb_checksum_add(0, checked));
}
