// Commands that treat a string as an array of bits.
#include "base/check.h"
#include "base/integer.h"
#include "core/command/bits.h"
#include "core/command/command.h"
#include "core/txn/key_part.h"

#include <stdlib.h>

#define OFFSET_END (INT64_C(8) * STRING_BYTES_MAX)

// BITCOUNT and BITPOS read the string in parts of this size. BITPOS often ends in the first one.
enum { SCAN_BITS = 8 * 4 * PAGED_STRING_PAGE_BYTES };

// Returns the bytes that hold `width` bits from `offset` on, as far as they exist.
static struct slice read_bytes(struct txn *txn, const struct key *key, uint64_t offset,
                               uint64_t width)
{
    return key_read_part(txn, key, offset / 8, (offset % 8 + width + 7) / 8);
}

static uint64_t read_bits(struct txn *txn, const struct key *key, uint64_t offset, unsigned width)
{
    return bits_get(read_bytes(txn, key, offset, width), offset % 8, width);
}

static void write_bits(struct txn *txn, struct key *key, uint64_t offset, unsigned width,
                       uint64_t value)
{
    uint8_t bytes[sizeof value + 1] = {0};
    uint8_t *at = bytes;
    (void)slice_copy_to(&at, read_bytes(txn, key, offset, width));
    bits_set(bytes, offset % 8, width, value);
    key_write_part(txn, key, offset / 8, slice_of(bytes, (offset % 8 + width + 7) / 8));
}

// Parses a bit offset. If `width` is not 0, "#n" stands for n times `width`.
static bool read_offset(struct call *call, size_t i, unsigned width, uint64_t *out)
{
    struct slice text = call_argument(call, i);
    bool is_index = width > 0 && slice_begins(text, slice_of_text("#"));
    int64_t unit = is_index ? width : 1;
    int64_t number = 0;
    if (is_index)
        text = slice_of(text.bytes + 1, text.length - 1);
    if (!integer_read(text, &number) || number < 0 || number > (OFFSET_END - 1) / unit)
        return call_error(call, "bit offset is not an integer or out of range");
    *out = (uint64_t)(number * unit);
    return true;
}

static void getbit(struct call *call)
{
    uint64_t offset = 0;
    struct key key;
    if (read_offset(call, 2, 0, &offset) && call_open_parts(call, 1, &key))
        writer_integer(call->out, (int64_t)read_bits(call->txn, &key, offset, 1));
}

static void setbit(struct call *call)
{
    uint64_t offset = 0;
    int64_t bit = 0;
    struct key key;
    if (!read_offset(call, 2, 0, &offset) ||
        !call_integer_in(call, 3, 0, 1, "bit is not an integer or out of range", &bit) ||
        !call_open_parts(call, 1, &key))
        return;
    int64_t former = (int64_t)read_bits(call->txn, &key, offset, 1);
    if (former != bit || offset / 8 >= key.value.length) {
        write_bits(call->txn, &key, offset, 1, (uint64_t)bit);
        key_notify(call->txn, &key, EVENT_SETBIT);
    }
    writer_integer(call->out, former);
}

// --- ranges

// The inclusive range of BITCOUNT or BITPOS. A negative position counts from the end.
struct range {
    int64_t first;
    int64_t last;
    bool is_in_bits;
};

// Reads BYTE or BIT, if argument `i` exists.
static bool read_unit(struct call *call, size_t i, struct range *range)
{
    range->is_in_bits = call_is(call, i, "bit");
    return i >= call_count(call) || range->is_in_bits || call_is(call, i, "byte") ||
           call_syntax_error(call);
}

static int64_t from_start(int64_t position, int64_t size)
{
    return position >= 0 ? position : position + size > 0 ? position + size : 0;
}

// Converts a range to bit offsets within the string. Returns false if it is empty.
static bool resolve(struct range range, size_t length, uint64_t *start, uint64_t *end)
{
    int64_t unit = range.is_in_bits ? 1 : 8;
    int64_t size = (int64_t)length * 8 / unit;
    int64_t first = from_start(range.first, size);
    int64_t last = from_start(range.last, size);
    last = last < size ? last : size - 1;
    if (first > last)
        return false;
    *start = (uint64_t)(first * unit);
    *end = (uint64_t)((last + 1) * unit);
    return true;
}

// A walk through the bits from `next` up to `end`. The current part consists of the bits of `bytes`
// from `first` up to `limit`, and `bytes` starts at bit `base` of the string.
struct bitmap_walk {
    struct txn *txn;
    const struct key *key;
    struct txn_mark mark;
    uint64_t next;
    uint64_t end;
    struct slice bytes;
    uint64_t base;
    uint64_t first;
    uint64_t limit;
};

static bool next_part(struct bitmap_walk *walk)
{
    if (walk->next == walk->end)
        return false;
    uint64_t stop = walk->next - walk->next % SCAN_BITS + SCAN_BITS;
    stop = stop < walk->end ? stop : walk->end;
    (void)txn_evict(walk->txn, walk->mark);
    walk->bytes = read_bytes(walk->txn, walk->key, walk->next, stop - walk->next);
    walk->first = walk->next % 8;
    walk->base = walk->next - walk->first;
    walk->limit = stop - walk->base;
    walk->next = stop;
    return walk->txn->error == ERR_OK;
}

static uint64_t count_bits(struct txn *txn, const struct key *key, uint64_t start, uint64_t end)
{
    struct bitmap_walk walk = {
        .txn = txn, .key = key, .mark = txn_mark(txn), .next = start, .end = end};
    uint64_t count = 0;
    while (next_part(&walk))
        count += bits_count(walk.bytes, walk.first, walk.limit);
    return count;
}

// Returns `end` if no bit equals `wanted`.
static uint64_t find_bit(struct txn *txn, const struct key *key, uint64_t start, uint64_t end,
                         bool wanted)
{
    struct bitmap_walk walk = {
        .txn = txn, .key = key, .mark = txn_mark(txn), .next = start, .end = end};
    while (next_part(&walk)) {
        uint64_t found = bits_find(walk.bytes, walk.first, walk.limit, wanted);
        if (found < walk.limit)
            return walk.base + found;
    }
    return end;
}

static bool read_bitcount_range(struct call *call, struct range *range)
{
    size_t count = call_count(call);
    if (count == 3 || count > 5)
        return call_syntax_error(call);
    return count == 2 || (call_integer(call, 2, &range->first) &&
                          call_integer(call, 3, &range->last) && read_unit(call, 4, range));
}

static void bitcount(struct call *call)
{
    struct range range = {.last = -1};
    struct key key;
    uint64_t start = 0;
    uint64_t end = 0;
    if (!read_bitcount_range(call, &range) || !call_open_parts(call, 1, &key))
        return;
    bool is_empty = (range.first < 0 && range.first > range.last) ||
                    !resolve(range, key.value.length, &start, &end);
    writer_integer(call->out, is_empty ? 0 : (int64_t)count_bits(call->txn, &key, start, end));
}

static bool read_bitpos_range(struct call *call, struct range *range)
{
    size_t count = call_count(call);
    return (count <= 6 || call_syntax_error(call)) &&
           (count < 4 || call_integer(call, 3, &range->first)) && read_unit(call, 5, range) &&
           (count < 5 || call_integer(call, 4, &range->last));
}

static void bitpos(struct call *call)
{
    struct range range = {.last = -1};
    struct key key;
    int64_t bit = 0;
    uint64_t start = 0;
    uint64_t end = 0;
    if (!call_integer(call, 2, &bit) ||
        !call_integer_in(call, 2, 0, 1, "The bit argument must be 1 or 0.", &bit) ||
        !read_bitpos_range(call, &range) || !call_open_parts(call, 1, &key))
        return;
    if (!resolve(range, key.value.length, &start, &end)) {
        writer_integer(call->out, !key.exists && bit == 0 ? 0 : -1);
        return;
    }
    // A search for a 0 bit without an explicit end treats the string as padded with zeros, so it
    // finds the first bit after the string.
    bool includes_padding = bit == 0 && call_count(call) < 5;
    uint64_t found = find_bit(call->txn, &key, start, end, bit == 1);
    writer_integer(call->out, found < end || includes_padding ? (int64_t)found : -1);
}

// --- BITOP

// Applies a BITOP operation to `result` and `source`, and leaves the outcome in `result`. The
// shorter string is treated as padded with zeros.
static void combine_bitmaps(struct buf *result, enum bit_operation operation, struct slice source)
{
    if (source.length > result->length) {
        size_t added = source.length - result->length;
        memset(buf_extend(result, added), 0, added);
    }
    bits_combine(operation, result->bytes, source);
    if (operation == BIT_AND && source.length < result->length)
        memset(result->bytes + source.length, 0, result->length - source.length);
}

// Computes the part of the result from `offset` on that fits into `part`.
static bool combine_sources(struct call *call, enum bit_operation operation, uint64_t offset,
                            struct buf *part)
{
    struct key source;
    struct txn_mark mark = txn_mark(call->txn);
    size_t processed_bytes = 0;
    buf_clear(part);
    for (size_t i = 3; i < call_count(call); i++) {
        if (!call_open_parts(call, i, &source))
            return false;
        struct slice bytes = key_read_part(call->txn, &source, offset, part->max);
        if (i == 3 && operation != BIT_NOT)
            buf_append_slice(part, bytes);
        else
            combine_bitmaps(part, operation, bytes);
        // Limit the total bytes processed here. The transaction's own read limit counts each key
        // only once, but BITOP can name the same key many times.
        processed_bytes += operation == BIT_AND ? part->length : bytes.length;
        if (processed_bytes > TXN_READ_BYTES_MAX)
            txn_fail(call->txn, ERR_TOO_LARGE);
        (void)txn_evict(call->txn, mark);
    }
    return true;
}

// The destination may be a source, so it is replaced only after the last part.
static void store_in_pages(struct call *call, enum bit_operation operation, struct buf *part,
                           struct key *destination)
{
    struct paged_string result = key_new_paged(call->txn, destination);
    struct txn_mark mark = txn_mark(call->txn);
    do {
        paged_string_write(call->txn, &result, result.length, buf_slice(part));
        (void)txn_evict(call->txn, mark);
    } while (part->length == part->max && combine_sources(call, operation, result.length, part));
    key_put_paged(call->txn, destination, &result, 0);
}

// `part` holds the first part of the result.
static void bitmap_store_result(struct call *call, enum bit_operation operation, struct buf *part)
{
    struct key destination;
    (void)key_open_target(call->txn, call_argument(call, 2), &destination);
    if (part->length == part->max || key_needs_pages(call->txn, &destination, buf_slice(part)))
        store_in_pages(call, operation, part, &destination);
    else if (part->length > 0)
        key_put(call->txn, &destination, VALUE_STRING, buf_slice(part), 0);
    else if (key_remove(call->txn, &destination))
        key_notify(call->txn, &destination, EVENT_DEL);
    if (destination.exists)
        key_notify(call->txn, &destination, EVENT_SET);
    writer_integer(call->out, (int64_t)destination.value.length);
}

// The inverse of a sparse bitmap is dense, so a source of a few bytes can exceed every write limit.
static bool reserve_inverse(struct call *call)
{
    struct key source;
    if (!call_open_parts(call, 3, &source))
        return false;
    if (source.is_paged && source.paged.length > VALUE_BYTES_MAX)
        txn_reserve(call->txn, paged_string_omitted_bytes(call->txn, &source.paged));
    return true;
}

static void bitop(struct call *call)
{
    static const char *const names[] = {"and", "or", "xor", "not"};
    enum bit_operation operation = BIT_AND;
    while (operation < BIT_OPERATION_COUNT && !call_is(call, 1, names[operation]))
        operation++;
    struct buf result;
    buf_init(&result, VALUE_BYTES_MAX);
    if (operation == BIT_OPERATION_COUNT)
        call_syntax_error(call);
    else if (operation == BIT_NOT && call_count(call) != 4)
        call_error(call, "BITOP NOT must be called with a single source key.");
    else if ((operation != BIT_NOT || reserve_inverse(call)) &&
             combine_sources(call, operation, 0, &result))
        bitmap_store_result(call, operation, &result);
    buf_release(&result);
}

// --- BITFIELD

__extension__ typedef __int128 wide_integer;

enum field_action { FIELD_GET, FIELD_SET, FIELD_INCRBY };
enum overflow { OVERFLOW_WRAP, OVERFLOW_SATURATE, OVERFLOW_FAIL };

struct field {
    enum field_action action;
    enum overflow overflow;
    bool is_signed;
    unsigned width;
    uint64_t offset;
    int64_t operand;
};

struct fields {
    struct field *items;
    size_t count;
    uint64_t written_length; // the length that the string needs for all writes; 0 without writes
};

static bool read_type(struct call *call, size_t i, struct field *field)
{
    struct slice text = call_argument(call, i);
    int64_t width = 0;
    field->is_signed = slice_begins(text, slice_of_text("i"));
    if ((!field->is_signed && !slice_begins(text, slice_of_text("u"))) ||
        !integer_read(slice_of(text.bytes + 1, text.length - 1), &width) || width < 1 ||
        width > (field->is_signed ? 64 : 63))
        return call_error(call, "Invalid bitfield type. Use something like i16 u8. Note that u64 "
                                "is not supported but i64 is.");
    field->width = (unsigned)width;
    return true;
}

static bool read_overflow(struct call *call, size_t i, enum overflow *out)
{
    *out = call_is(call, i, "sat")    ? OVERFLOW_SATURATE
           : call_is(call, i, "fail") ? OVERFLOW_FAIL
                                      : OVERFLOW_WRAP;
    return *out != OVERFLOW_WRAP || call_is(call, i, "wrap") ||
           call_error(call, "Invalid OVERFLOW type specified");
}

static bool read_fields(struct call *call, struct fields *fields)
{
    struct field field = {0};
    for (size_t i = 2; i < call_count(call);) {
        size_t left = call_count(call) - i - 1;
        if (call_is(call, i, "overflow") && left >= 1) {
            if (!read_overflow(call, i + 1, &field.overflow))
                return false;
            i += 2;
            continue;
        }
        bool writes = (call_is(call, i, "set") || call_is(call, i, "incrby")) && left >= 3;
        if (!writes && (!call_is(call, i, "get") || left < 2))
            return call_syntax_error(call);
        field.action = !writes ? FIELD_GET : call_is(call, i, "set") ? FIELD_SET : FIELD_INCRBY;
        if (!read_type(call, i + 1, &field) ||
            !read_offset(call, i + 2, field.width, &field.offset) ||
            (writes && !call_integer(call, i + 3, &field.operand)))
            return false;
        uint64_t length = (field.offset + field.width + 7) / 8;
        if (writes && length > fields->written_length)
            fields->written_length = length;
        fields->items[fields->count++] = field;
        i += writes ? 4 : 3;
    }
    return true;
}

// Returns the integer in the lowest bits of `bits`.
static int64_t field_value(const struct field *field, uint64_t bits)
{
    CHECK(field->width >= 1);
    uint64_t top = UINT64_C(1) << (field->width - 1);
    uint64_t sign = field->is_signed ? top : 0;
    return (int64_t)(((bits & (top | (top - 1))) ^ sign) - sign);
}

// Applies SET or INCRBY to `*value` and writes its reply. Returns false if it overflows with
// OVERFLOW FAIL.
static bool field_update(const struct field *field, int64_t *value, struct writer *out)
{
    wide_integer most = ((wide_integer)1 << (field->width - field->is_signed)) - 1;
    wide_integer least = field->is_signed ? -most - 1 : 0;
    int64_t former = *value;
    wide_integer result = field->operand;
    if (field->action == FIELD_INCRBY)
        result += former;
    else if (!field->is_signed)
        result = (uint64_t)field->operand; // as in Redis, a negative value counts as too large
    bool overflows = result < least || result > most;
    if (overflows && field->overflow == OVERFLOW_FAIL) {
        writer_null(out);
        return false;
    }
    if (overflows && field->overflow == OVERFLOW_SATURATE)
        result = result < least ? least : most;
    *value = field_value(field, (uint64_t)result);
    writer_integer(out, field->action == FIELD_SET ? former : *value);
    return true;
}

static void apply_fields(struct call *call, struct key *key, const struct fields *fields)
{
    struct txn *txn = call->txn;
    struct txn_mark mark = txn_mark(txn);
    bool has_grown = fields->written_length > key->value.length;
    bool has_changed = false;
    if (has_grown)
        key_write_part(txn, key, fields->written_length, slice_of(NULL, 0));
    for (size_t i = 0; i < fields->count; i++) {
        const struct field *field = &fields->items[i];
        int64_t former = field_value(field, read_bits(txn, key, field->offset, field->width));
        int64_t value = former;
        if (field->action == FIELD_GET)
            writer_integer(call->out, former);
        else if (field_update(field, &value, call->out))
            has_changed |= has_grown || value != former;
        if (value != former)
            write_bits(txn, key, field->offset, field->width, (uint64_t)value);
        (void)txn_evict(txn, mark);
    }
    if (has_grown || has_changed)
        key_notify(txn, key, has_changed ? EVENT_SETBIT : KEY_EVENT_SILENT);
}

static void run_fields(struct call *call, const struct fields *fields)
{
    struct key key;
    if (fields->written_length > 0 && (call->command->flags & WRITES) == 0) {
        call_error(call, "BITFIELD_RO only supports the GET subcommand");
        return;
    }
    if (!call_open_parts(call, 1, &key))
        return;
    writer_array(call->out, fields->count);
    apply_fields(call, &key, fields);
}

static void bitfield(struct call *call)
{
    struct fields fields = {.items = memory_new(call_count(call) / 3 * sizeof *fields.items)};
    if (read_fields(call, &fields))
        run_fields(call, &fields);
    free(fields.items);
}

const struct command bitmap_commands[] = {
    {"bitcount",
     bitcount,
     -2,
     READS,
     {1, 1, 1},
     .syntax = "key [start end [BYTE|BIT]]",
     .summary = "Count the set bits of a string"},
    {"bitfield",
     bitfield,
     -2,
     WRITES | GROWS,
     {1, 1, 1},
     .syntax = "key [GET type offset|SET type offset value|INCRBY type offset increment|OVERFLOW "
               "WRAP|SAT|FAIL ...]",
     .summary = "Read and write integers of any width in a string"},
    {"bitfield_ro",
     bitfield,
     -2,
     READS,
     {1, 1, 1},
     .syntax = "key [GET type offset ...]",
     .summary = "Read integers of any width in a string"},
    {"bitop",
     bitop,
     -4,
     WRITES | GROWS,
     {2, -1, 1},
     .syntax = "AND|OR|XOR|NOT destination key [key ...]",
     .summary = "Combine strings bit by bit and store the result"},
    {"bitpos",
     bitpos,
     -3,
     READS,
     {1, 1, 1},
     .syntax = "key bit [start [end [BYTE|BIT]]]",
     .summary = "Find the first set or clear bit of a string"},
    {"getbit",
     getbit,
     3,
     READS,
     {1, 1, 1},
     .syntax = "key offset",
     .summary = "Return one bit of a string"},
    {"setbit",
     setbit,
     4,
     WRITES | GROWS,
     {1, 1, 1},
     .syntax = "key offset bit",
     .summary = "Set or clear one bit of a string"},
    {0},
};
