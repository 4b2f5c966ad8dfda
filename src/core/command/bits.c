#include "core/command/bits.h"

// GCC and Clang compile operations on this type to the vector instructions of any 64-bit CPU.
typedef uint64_t word_pair __attribute__((vector_size(16)));

enum {
    WORD_BITS = 64,
    PAIR_BYTES = sizeof(word_pair),
    BLOCK_BYTES = 16 * PAIR_BYTES,
    BLOCK_BITS = 8 * BLOCK_BYTES
};

static inline word_pair load_pair(const uint8_t *bytes)
{
    word_pair pair;
    memcpy(&pair, bytes, sizeof pair);
    return pair;
}

static bool bit_at(struct slice string, uint64_t offset)
{
    return offset / 8 < string.length && (string.bytes[offset / 8] & 0x80 >> offset % 8) != 0;
}

uint64_t bits_get(struct slice string, uint64_t offset, unsigned width)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < width; i++)
        value = value << 1 | bit_at(string, offset + i);
    return value;
}

void bits_set(uint8_t *string, uint64_t offset, unsigned width, uint64_t value)
{
    for (; width > 0; width--, offset++) {
        unsigned mask = 0x80u >> offset % 8;
        unsigned others = string[offset / 8] & ~mask;
        string[offset / 8] = (uint8_t)((value >> (width - 1) & 1) != 0 ? others | mask : others);
    }
}

// Reads the 64 bits at bit `offset` as one word, in native byte order. Returns false if `offset` is
// not on a byte boundary or fewer than 64 bits remain before `end`.
static bool read_word(struct slice string, uint64_t offset, uint64_t end, uint64_t *word)
{
    if (offset % 8 != 0 || end - offset < WORD_BITS)
        return false;
    memcpy(word, string.bytes + offset / 8, sizeof *word);
    return true;
}

// Counts the set bits of each word. The baseline of x86-64 has no instruction for that.
static inline word_pair count_each_word(word_pair bits)
{
    bits -= bits >> 1 & UINT64_C(0x5555555555555555);
    bits = (bits & UINT64_C(0x3333333333333333)) + (bits >> 2 & UINT64_C(0x3333333333333333));
    bits = (bits + (bits >> 4)) & UINT64_C(0x0f0f0f0f0f0f0f0f);
    bits += bits >> 8;
    bits += bits >> 16;
    return (bits + (bits >> 32)) & UINT64_C(0x7f);
}

// Adds two bits to `digit` at each position, and returns the carries.
static inline word_pair add_with_carry(word_pair *digit, word_pair left, word_pair right)
{
    word_pair differ = left ^ right;
    word_pair carries = (left & right) | (differ & *digit);
    *digit ^= differ;
    return carries;
}

// Adds four pairs of words to the two lowest digits, and returns the carries of weight 4.
static inline word_pair add_four_pairs(word_pair digits[2], const uint8_t *bytes)
{
    word_pair first = add_with_carry(&digits[0], load_pair(bytes), load_pair(bytes + PAIR_BYTES));
    word_pair second = add_with_carry(&digits[0], load_pair(bytes + 2 * (size_t)PAIR_BYTES),
                                      load_pair(bytes + 3 * (size_t)PAIR_BYTES));
    return add_with_carry(&digits[1], first, second);
}

static inline word_pair add_eight_pairs(word_pair digits[3], const uint8_t *bytes)
{
    word_pair first = add_four_pairs(digits, bytes);
    word_pair second = add_four_pairs(digits, bytes + 4 * (size_t)PAIR_BYTES);
    return add_with_carry(&digits[2], first, second);
}

// The Harley-Seal method (Mula, Kurz and Lemire, "Faster population counts using AVX2
// instructions", 2018) keeps a binary counter for each bit position, and counts only its overflows.
static uint64_t count_blocks(const uint8_t *bytes, size_t block_count)
{
    enum { DIGITS = 4 };
    word_pair digits[DIGITS] = {{0}};
    word_pair sums = {0};
    for (size_t i = 0; i < block_count; i++, bytes += BLOCK_BYTES) {
        word_pair first = add_eight_pairs(digits, bytes);
        word_pair second = add_eight_pairs(digits, bytes + BLOCK_BYTES / 2);
        sums += count_each_word(add_with_carry(&digits[3], first, second));
    }
    for (size_t i = DIGITS; i-- > 0;)
        sums = sums + sums + count_each_word(digits[i]);
    return sums[0] + sums[1];
}

uint64_t bits_count(struct slice string, uint64_t start, uint64_t end)
{
    uint64_t count = 0;
    uint64_t word = 0;
    for (; start < end && start % 8 != 0; start++)
        count += bit_at(string, start);
    size_t block_count = (end - start) / BLOCK_BITS;
    if (block_count > 0)
        count += count_blocks(string.bytes + start / 8, block_count);
    start += block_count * BLOCK_BITS;
    while (start < end) {
        bool is_word = read_word(string, start, end, &word);
        count += is_word ? (uint64_t)__builtin_popcountll(word) : bit_at(string, start);
        start += is_word ? WORD_BITS : 1;
    }
    return count;
}

// Returns whether a whole block starts at bit `offset`, and all of its bytes are equal.
static bool is_uniform_block(struct slice string, uint64_t offset, uint64_t end)
{
    return end - offset >= BLOCK_BITS &&
           memcmp(string.bytes + offset / 8, string.bytes + offset / 8 + 1, BLOCK_BYTES - 1) == 0;
}

uint64_t bits_find(struct slice string, uint64_t start, uint64_t end, bool wanted)
{
    uint64_t word = 0;
    while (start < end && bit_at(string, start) != wanted) {
        if (read_word(string, start, end, &word) && word == (wanted ? 0 : UINT64_MAX))
            start += is_uniform_block(string, start, end) ? BLOCK_BITS : WORD_BITS;
        else
            start++;
    }
    return start;
}

static inline word_pair combine_pairs(enum bit_operation operation, word_pair left, word_pair right)
{
    return operation == BIT_AND   ? left & right
           : operation == BIT_OR  ? left | right
           : operation == BIT_XOR ? left ^ right
                                  : ~right;
}

static inline void combine_part(enum bit_operation operation, uint8_t *result,
                                const uint8_t *source, size_t length)
{
    word_pair left = {0};
    word_pair right = {0};
    memcpy(&left, result, length);
    memcpy(&right, source, length);
    left = combine_pairs(operation, left, right);
    memcpy(result, &left, length);
}

void bits_combine(enum bit_operation operation, uint8_t *result, struct slice source)
{
    size_t done = 0;
    for (; source.length - done >= PAIR_BYTES; done += PAIR_BYTES)
        combine_part(operation, result + done, source.bytes + done, PAIR_BYTES);
    if (done < source.length)
        combine_part(operation, result + done, source.bytes + done, source.length - done);
}
