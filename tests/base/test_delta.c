#include "base/delta.h"
#include "base/random.h"
#include "testing.h"

enum { BASE_BYTES = 1000, CHANGE_BYTES_MAX = 60, CHANGES_MAX = 6, FRAMING_BYTES = 24 };

struct sample {
    struct rng rng;
    unsigned alphabet;
    uint8_t base[BASE_BYTES];
    uint8_t result[BASE_BYTES + CHANGES_MAX * CHANGE_BYTES_MAX];
    size_t length;
};

static void fill(struct sample *sample, uint8_t *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++)
        bytes[i] = (uint8_t)rng_below(&sample->rng, sample->alphabet);
}

static void begin(struct sample *sample, uint64_t seed, unsigned alphabet)
{
    *sample = (struct sample){.alphabet = alphabet, .length = BASE_BYTES};
    rng_init(&sample->rng, seed);
    fill(sample, sample->base, BASE_BYTES);
    memcpy(sample->result, sample->base, BASE_BYTES);
}

static void replace(struct sample *sample, size_t at, size_t removed, size_t added)
{
    memmove(sample->result + at + added, sample->result + at + removed,
            sample->length - at - removed);
    fill(sample, sample->result + at, added);
    sample->length += added - removed;
}

// Fails the test if the delta is accepted with a wrong result.
static bool applies(const struct sample *sample, struct slice delta)
{
    static uint8_t result[DELTA_RESULT_BYTES_MAX];
    if (!delta_apply(slice_of(sample->base, BASE_BYTES), delta, result))
        return false;
    assert_true(slice_equal(slice_of(result, delta_result_length(delta)),
                            slice_of(sample->result, sample->length)));
    return true;
}

static struct buf encode(const struct sample *sample)
{
    struct buf delta;
    buf_init(&delta, SIZE_MAX);
    delta_encode(slice_of(sample->base, BASE_BYTES), slice_of(sample->result, sample->length),
                 &delta);
    assert_true(applies(sample, buf_slice(&delta)));
    return delta;
}

TEST(test_delta__reproduces_random_changes_even_of_repetitive_bytes)
{
    static const unsigned alphabets[] = {1, 2, 256};
    struct sample sample;
    for (unsigned seed = 0; seed < 2000; seed++) {
        begin(&sample, seed, alphabets[seed % 3]);
        for (unsigned i = 0; i < seed % (CHANGES_MAX + 1); i++) {
            size_t removed = rng_below(&sample.rng, CHANGE_BYTES_MAX);
            size_t at = rng_below(&sample.rng, sample.length - removed + 1);
            replace(&sample, at, removed, rng_below(&sample.rng, CHANGE_BYTES_MAX));
        }
        struct buf delta = encode(&sample);
        buf_release(&delta);
    }
}

// A page's record also changes at both ends, in its version and in its offsets.
TEST(test_delta__is_about_as_long_as_the_added_bytes)
{
    struct sample sample;
    for (size_t size = 0; size < CHANGE_BYTES_MAX; size++) {
        begin(&sample, size, 256);
        replace(&sample, BASE_BYTES - 2, 2, 2);
        replace(&sample, 400, CHANGE_BYTES_MAX - size, size);
        replace(&sample, 0, 2, 2);
        struct buf delta = encode(&sample);
        assert_true(delta.length <= size + 4 + FRAMING_BYTES);
        buf_release(&delta);
    }
}

TEST(test_delta__rejects_damage_and_a_different_base)
{
    struct sample sample;
    begin(&sample, 1, 256);
    replace(&sample, 400, 10, 30);
    struct buf delta = encode(&sample);
    for (size_t bit = 0; bit < 8 * delta.length; bit++) {
        assert_false(applies(&sample, slice_of(delta.bytes, bit / 8)));
        delta.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_false(applies(&sample, buf_slice(&delta)));
        delta.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    sample.base[700]++;
    assert_false(applies(&sample, buf_slice(&delta)));
    buf_release(&delta);
}

TEST(test_delta__a_new_prefix_of_any_length_needs_only_the_end_of_the_base)
{
    enum { PREFIX_BYTES = 20 };
    struct sample sample;
    struct buf delta;
    for (size_t size = 0; size < 2 * PREFIX_BYTES; size++) {
        begin(&sample, size, 256);
        replace(&sample, 0, PREFIX_BYTES, size);
        buf_init(&delta, size + FRAMING_BYTES);
        delta_encode_prefix(slice_of(sample.result, sample.length), sample.length - size, &delta);
        assert_true(applies(&sample, buf_slice(&delta)));
        sample.base[PREFIX_BYTES]++;
        assert_false(applies(&sample, buf_slice(&delta)));
        assert_false(delta_apply(slice_of(sample.base, 1), buf_slice(&delta), sample.result));
        buf_release(&delta);
    }
}
