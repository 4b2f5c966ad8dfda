// The functions that work on whole blocks are compared with a loop over single bits.

#include "base/random.h"
#include "core/command/bits.h"
#include "testing.h"

enum { BYTES = 2000, ROUNDS = 300 };

static uint8_t bytes[BYTES];
static const struct slice string = {.bytes = bytes, .length = BYTES};

// Fills the string with runs of zeros, of ones and of noise.
static void fill(struct rng *rng)
{
    for (size_t at = 0; at < BYTES;) {
        uint64_t kind = rng_below(rng, 3);
        for (uint64_t left = rng_below(rng, 900); left > 0 && at < BYTES; left--)
            bytes[at++] = kind == 0 ? 0 : kind == 1 ? UINT8_MAX : (uint8_t)rng_u64(rng);
    }
}

TEST(test_bits__counts_and_finds_in_any_range)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned round = 0; round < ROUNDS; round++) {
        fill(&rng);
        uint64_t end = 1 + rng_below(&rng, 8 * (uint64_t)BYTES);
        uint64_t start = rng_below(&rng, end);
        uint64_t count = 0;
        uint64_t first[2] = {end, end};
        for (uint64_t offset = end; offset-- > start;) {
            uint64_t bit = bits_get(string, offset, 1);
            count += bit;
            first[bit] = offset;
        }
        assert_int_equal(bits_count(string, start, end), count);
        assert_int_equal(bits_find(string, start, end, false), first[0]);
        assert_int_equal(bits_find(string, start, end, true), first[1]);
    }
}

TEST(test_bits__combines_exactly_the_bytes_of_the_source)
{
    enum { LENGTH_MAX = 50, OLD = 0x5c };
    uint8_t result[LENGTH_MAX + 1];
    for (size_t i = 0; i < LENGTH_MAX; i++)
        bytes[i] = (uint8_t)(37 * i);
    for (enum bit_operation operation = BIT_AND; operation < BIT_OPERATION_COUNT; operation++) {
        for (size_t length = 0; length <= LENGTH_MAX; length++) {
            memset(result, OLD, sizeof result);
            bits_combine(operation, result, slice_of(bytes, length));
            for (size_t i = 0; i < length; i++) {
                const int expected[] = {OLD & bytes[i], OLD | bytes[i], OLD ^ bytes[i], ~bytes[i]};
                assert_int_equal(result[i], (uint8_t)expected[operation]);
            }
            assert_int_equal(result[length], OLD);
        }
    }
}
