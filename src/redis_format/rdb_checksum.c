#include "redis_format/rdb_checksum.h"

#include <endian.h>

#define X_TO_THE_0 (UINT64_C(1) << 63)
#define CRC_POLYNOMIAL UINT64_C(0x95ac9329ac4bc9b5)

// A CRC is linear, so the entry for a byte is the XOR of the entries for its bits. The arguments of
// TABLE are those eight entries, from the highest bit to the lowest.
#define IF_BIT(byte, bit, entry) ((((byte) >> (bit)) & 1) * UINT64_C(entry))
#define ENTRY(byte, a, b, c, d, e, f, g, h)                                                        \
    (IF_BIT(byte, 7, a) ^ IF_BIT(byte, 6, b) ^ IF_BIT(byte, 5, c) ^ IF_BIT(byte, 4, d) ^           \
     IF_BIT(byte, 3, e) ^ IF_BIT(byte, 2, f) ^ IF_BIT(byte, 1, g) ^ IF_BIT(byte, 0, h))
#define ENTRIES_4(first, ...)                                                                      \
    ENTRY(first, __VA_ARGS__), ENTRY((first) + 1, __VA_ARGS__), ENTRY((first) + 2, __VA_ARGS__),   \
        ENTRY((first) + 3, __VA_ARGS__)
#define ENTRIES_16(first, ...)                                                                     \
    ENTRIES_4(first, __VA_ARGS__), ENTRIES_4((first) + 4, __VA_ARGS__),                            \
        ENTRIES_4((first) + 8, __VA_ARGS__), ENTRIES_4((first) + 12, __VA_ARGS__)
#define ENTRIES_64(first, ...)                                                                     \
    ENTRIES_16(first, __VA_ARGS__), ENTRIES_16((first) + 16, __VA_ARGS__),                         \
        ENTRIES_16((first) + 32, __VA_ARGS__), ENTRIES_16((first) + 48, __VA_ARGS__)
#define TABLE(...)                                                                                 \
    {                                                                                              \
        ENTRIES_64(0, __VA_ARGS__), ENTRIES_64(64, __VA_ARGS__), ENTRIES_64(128, __VA_ARGS__),     \
            ENTRIES_64(192, __VA_ARGS__)                                                           \
    }

// tables[n][byte] is the checksum of that byte followed by n zero bytes. The numbers are x^64 to
// x^127 modulo the polynomial, so each is multiply_by_x of the one before.
static const uint64_t tables[8][256] = {
    TABLE(0x95ac9329ac4bc9b5, 0xdf7adabd7a6e2d6f, 0xfa11fe77117cdf02, 0x7d08ff3b88be6f81,
          0xab28ecb46814fe75, 0xc038e5739841b68f, 0xf5b0e190606b12f2, 0x7ad870c830358979),
    TABLE(0xa8c0ab4db4510d09, 0xc1ccc68f76634f31, 0xf54af06e177a6e2d, 0xef09eb1ea7f6fea3,
          0xe22866a6ffb0b6e4, 0x711433537fd85b72, 0x388a19a9bfec2db9, 0x89e99ffd73bddf69),
    TABLE(0xd1585cd715952601, 0xfd00bd4226815ab5, 0xeb2ccd88bf0b64ef, 0xe03af5edf3ce7bc2,
          0x701d7af6f9e73de1, 0xada22e52d0b85745, 0xc37d8400c417e217, 0xf4125129ce4038be),
    TABLE(0x7a092894e7201c5f, 0xa8a80763dfdbc79a, 0x545403b1efede3cd, 0xbf8692f15bbd3853,
          0xca6fda510195559c, 0x6537ed2880caaace, 0x329bf69440655567, 0x8ce168638c796306),
    TABLE(0x4670b431c63cb183, 0xb694c9314f559174, 0x5b4a6498a7aac8ba, 0x2da5324c53d5645d,
          0x837e0a0f85a17b9b, 0xd413962e6e9b7478, 0x6a09cb17374dba3c, 0x3504e58b9ba6dd1e),
    TABLE(0x1a8272c5cdd36e8f, 0x98edaa4b4aa27ef2, 0x4c76d525a5513f79, 0xb397f9bb7ee35609,
          0xcc676ff4133a62b1, 0xf39f24d3a5d6f8ed, 0xec6301407ea0b5c3, 0xe39d1389931b9354),
    TABLE(0x71ce89c4c98dc9aa, 0x38e744e264c6e4d5, 0x89df31589e28bbdf, 0xd1430b85e35f945a,
          0x68a185c2f1afca2d, 0xa1fc51c8d49c2ca3, 0xc552bbcdc605dfe4, 0x62a95de6e302eff2),
    TABLE(0x3154aef3718177f9, 0x8d06c450148b7249, 0xd32ff101a60e7091, 0xfc3b6ba97f4cf1fd,
          0xebb126fd13edb14b, 0xe074005725bd1110, 0x703a002b92de8888, 0x381d0015c96f4444),
};

// Takes eight bytes per step (Kounavis and Berry, "slicing-by-8").
uint64_t rdb_checksum_add(uint64_t sum, struct slice bytes)
{
    size_t at = 0;
    for (; bytes.length - at >= sizeof sum; at += sizeof sum) {
        uint64_t word;
        memcpy(&word, bytes.bytes + at, sizeof word);
        word = le64toh(word) ^ sum;
        sum = 0;
#pragma GCC unroll 8
        for (unsigned i = 0; i < sizeof word; i++)
            sum ^= tables[sizeof word - 1 - i][(uint8_t)(word >> 8 * i)];
    }
    for (; at < bytes.length; at++)
        sum = tables[0][(uint8_t)sum ^ bytes.bytes[at]] ^ sum >> 8;
    return sum;
}

// A checksum is a polynomial over GF(2) whose highest bit is the coefficient of x^0.
static uint64_t multiply_by_x(uint64_t polynomial)
{
    return polynomial >> 1 ^ ((polynomial & 1) != 0 ? CRC_POLYNOMIAL : 0);
}

static uint64_t multiply_polynomials(uint64_t left, uint64_t right)
{
    uint64_t product = 0;
    for (; left != 0; left <<= 1, right = multiply_by_x(right))
        product ^= (left & X_TO_THE_0) != 0 ? right : 0;
    return product;
}

// Each later byte multiplies the first checksum by x^8.
uint64_t rdb_checksum_join(uint64_t first, uint64_t second, uint64_t second_length)
{
    for (uint64_t power = X_TO_THE_0 >> 8; second_length > 0; second_length /= 2) {
        if (second_length % 2 == 1)
            first = multiply_polynomials(first, power);
        power = multiply_polynomials(power, power);
    }
    return first ^ second;
}
