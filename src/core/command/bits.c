#include "core/command/bits.h"

enum { WORD_BITS = 64 };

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

uint64_t bits_count(struct slice string, uint64_t start, uint64_t end)
{
    uint64_t count = 0;
    uint64_t word = 0;
    while (start < end) {
        bool is_word = read_word(string, start, end, &word);
        count += is_word ? (uint64_t)__builtin_popcountll(word) : bit_at(string, start);
        start += is_word ? WORD_BITS : 1;
    }
    return count;
}

uint64_t bits_find(struct slice string, uint64_t start, uint64_t end, bool wanted)
{
    uint64_t word = 0;
    while (start < end && bit_at(string, start) != wanted) {
        bool skips_word = read_word(string, start, end, &word) && word == (wanted ? 0 : UINT64_MAX);
        start += skips_word ? WORD_BITS : 1;
    }
    return start;
}
