#include "base/delta.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/rule.h"

enum {
    WORD_BYTES = 8,
    BLOCK_BYTES = 128,
    MATCH_BYTES = 16, // this many equal bytes end a change
    // The base is searched when a change reaches this length, and whenever it doubles.
    SEARCH_FIRST_BYTES = 32
};

// A position in both strings.
struct place {
    const uint8_t *base;
    const uint8_t *result;
};

static size_t distance(struct place from, struct place to)
{
    size_t in_base = (size_t)(to.base - from.base);
    size_t in_result = (size_t)(to.result - from.result);
    return in_base < in_result ? in_base : in_result;
}

static inline struct place advance_by(struct place at, struct place end, size_t width)
{
    for (size_t left = distance(at, end); left >= width && memcmp(at.base, at.result, width) == 0;
         left -= width)
        at = (struct place){at.base + width, at.result + width};
    return at;
}

static inline struct place retreat_by(struct place at, struct place start, size_t width)
{
    for (size_t left = distance(start, at);
         left >= width && memcmp(at.base - width, at.result - width, width) == 0; left -= width)
        at = (struct place){at.base - width, at.result - width};
    return at;
}

// These two move over the bytes that are equal in both strings.
static struct place advance(struct place at, struct place end)
{
    return advance_by(advance_by(advance_by(at, end, BLOCK_BYTES), end, WORD_BYTES), end, 1);
}

static struct place retreat(struct place at, struct place start)
{
    return retreat_by(retreat_by(retreat_by(at, start, BLOCK_BYTES), start, WORD_BYTES), start, 1);
}

// Returns where the change that begins at `at` ends, which is at `end` at the latest.
static struct place find_match(struct place at, struct place end)
{
    size_t base_left = (size_t)(end.base - at.base);
    size_t result_left = (size_t)(end.result - at.result);
    size_t search_offset = SEARCH_FIRST_BYTES;
    for (size_t offset = 0; offset + MATCH_BYTES <= result_left && base_left >= MATCH_BYTES;
         offset += WORD_BYTES) {
        struct place match = {.result = at.result + offset};
        if (offset + MATCH_BYTES <= base_left &&
            memcmp(at.base + offset, match.result, MATCH_BYTES) == 0) {
            match.base = at.base + offset;
        } else if (offset == search_offset) {
            match.base = memmem(at.base, base_left, match.result, MATCH_BYTES);
            search_offset *= 2;
        }
        if (match.base != NULL)
            return retreat(match, at);
    }
    return end;
}

// The strings differ from `at` to `match`, and are equal from there to `end`.
static void append_step(struct place at, struct place match, struct place end, struct buf *out)
{
    buf_append_counted(out, slice_of(at.result, (size_t)(match.result - at.result)));
    buf_append_varint(out, (size_t)(match.base - at.base));
    buf_append_varint(out, (size_t)(end.base - match.base));
}

static void append_header(struct slice result, struct buf *out)
{
    CHECK(result.length > 0 && result.length <= DELTA_RESULT_BYTES_MAX);
    buf_append_varint(out, result.length);
    buf_append_u64_be(out, hash64(result, 0));
}

void delta_encode_prefix(struct slice result, size_t kept_bytes, struct buf *out)
{
    CHECK(kept_bytes <= result.length);
    append_header(result, out);
    buf_append_counted(out, slice_of(result.bytes, result.length - kept_bytes));
    buf_append_varint(out, 0);
    buf_append_varint(out, 0);
}

void delta_encode(struct slice base, struct slice result, struct buf *out)
{
    struct place at = {base.bytes, result.bytes};
    const struct place end = {base.bytes + base.length, result.bytes + result.length};
    const struct place suffix = retreat(end, at);
    append_header(result, out);
    for (struct place match; (match = find_match(at, suffix)).result != suffix.result;) {
        const struct place next = advance(match, suffix);
        append_step(at, match, next, out);
        at = next;
    }
    append_step(at, suffix, end, out);
}

size_t delta_result_length(struct slice delta)
{
    struct cursor in = cursor_of(delta);
    return cursor_varint_max(&in, DELTA_RESULT_BYTES_MAX);
}

bool delta_apply(struct slice base, struct slice delta, uint8_t *out)
{
    struct cursor in = cursor_of(delta);
    struct cursor old = cursor_of(base);
    const struct slice result = slice_of(out, cursor_varint_max(&in, DELTA_RESULT_BYTES_MAX));
    uint64_t checksum = cursor_u64_be(&in);
    size_t left = result.length;
    while (cursor_left(&in) > 0) {
        struct slice added = cursor_counted(&in);
        (void)cursor_bytes(&old, cursor_varint(&in));
        struct slice copied = cursor_bytes(&old, cursor_varint(&in));
        if (added.length + copied.length > left)
            return false;
        left -= added.length + copied.length;
        (void)slice_copy_to(&out, added);
        (void)slice_copy_to(&out, copied);
    }
    size_t left_max = cursor_left(&old) == base.length ? base.length : 0;
    if (in.failed || old.failed || left > left_max)
        return false;
    if (left > 0)
        memcpy(out, base.bytes + base.length - left, left);
    return hash64(result, 0) == checksum || !RULE(CHECK_DELTA);
}
