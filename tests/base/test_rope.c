// Compares ropes with a plain buffer that receives the same bytes.
#include "base/rope.h"

#include "base/hash.h"
#include "base/random.h"
#include "testing.h"

enum { PIECES = 12, PIECE_BYTES_MAX = 3 * ROPE_PART_BYTES_MIN };

static struct shared_slice random_shared(struct rng *rng, size_t length)
{
    struct shared *owner = shared_new(length);
    for (size_t i = 0; i < length; i++)
        owner->bytes[i] = (uint8_t)rng_u64(rng);
    return (struct shared_slice){slice_of(owner->bytes, length), owner};
}

// Appends random pieces, of which some are shared and some only borrowed.
static void fill(struct rng *rng, struct rope *rope, struct buf *expected)
{
    for (unsigned i = 0; i < PIECES; i++) {
        struct shared_slice piece = random_shared(rng, rng_below(rng, PIECE_BYTES_MAX));
        rope_append(rope, rng_one_in(rng, 3) ? (struct shared_slice){.slice = piece.slice} : piece);
        buf_append_slice(expected, piece.slice);
        shared_release(piece.owner);
    }
}

static void assert_has(struct rope_view view, struct slice expected)
{
    struct buf joined;
    buf_init(&joined, SIZE_MAX);
    rope_view_append_to(view, &joined);
    assert_true(slice_equal(buf_slice(&joined), expected));
    assert_int_equal(hash64_view(view, 7), hash64(expected, 7));
    buf_release(&joined);
}

TEST(test_rope__gives_any_range_of_what_was_appended)
{
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct rng rng;
        struct rope rope;
        struct buf expected;
        rng_init(&rng, seed);
        rope_init(&rope, SIZE_MAX);
        buf_init(&expected, SIZE_MAX);
        fill(&rng, &rope, &expected);
        size_t own_at = rope.own.length;
        size_t part_count = rope.part_count;
        size_t before = expected.length;
        fill(&rng, &rope, &expected);
        assert_has(rope_range(&rope, own_at, part_count, expected.length - before),
                   slice_of(expected.bytes + before, expected.length - before));
        struct rope_view rest = rope_view(&rope);
        for (struct cursor in = cursor_of(buf_slice(&expected)); cursor_left(&in) > 0;) {
            size_t length = rng_below(&rng, cursor_left(&in) + 1);
            assert_has(rope_view_take(&rest, length), cursor_bytes(&in, length));
        }
        assert_int_equal(rest.length, 0);
        rope_release(&rope);
        buf_release(&expected);
    }
}

TEST(test_rope__refers_only_to_long_shared_slices)
{
    struct rng rng;
    struct rope rope;
    rng_init(&rng, 1);
    rope_init(&rope, SIZE_MAX);
    struct shared_slice small = random_shared(&rng, ROPE_PART_BYTES_MIN - 1);
    struct shared_slice large = random_shared(&rng, ROPE_PART_BYTES_MIN);
    rope_append(&rope, small);
    rope_append(&rope, large);
    assert_int_equal(small.owner->references, 1);
    assert_int_equal(large.owner->references, 2);
    assert_null(rope_part_at(&rope, 0));
    assert_ptr_equal(rope_part_at(&rope, small.slice.length)->bytes.slice.bytes, large.slice.bytes);
    rope_clear(&rope);
    assert_int_equal(large.owner->references, 1);
    rope_release(&rope);
    shared_release(small.owner);
    shared_release(large.owner);
}

TEST(test_rope__shares_its_own_bytes_once_it_is_frozen)
{
    static const uint8_t bytes[ROPE_PART_BYTES_MIN] = {1, 2, 3};
    struct rope batch;
    struct rope message;
    rope_init(&batch, SIZE_MAX);
    rope_init(&message, SIZE_MAX);
    buf_append(&batch.own, bytes, sizeof bytes);
    rope_freeze(&batch);
    rope_append_view(&message, rope_view(&batch));
    rope_release(&batch);
    assert_int_equal(message.own.length, 0);
    assert_has(rope_view(&message), slice_of(bytes, sizeof bytes));
    rope_release(&message);
}
