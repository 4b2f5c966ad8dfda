// Reads and writes the bits of a string. Bit 0 is the highest bit of the first byte, and the string
// counts as padded with zeros.
#ifndef BRUSIO_CORE_COMMAND_BITS_H
#define BRUSIO_CORE_COMMAND_BITS_H

#include "base/slice.h"

// Returns `width` bits, at most 64, that start at `offset`.
uint64_t bits_get(struct slice string, uint64_t offset, unsigned width);
// Stores the lowest `width` bits of `value`. The string must be long enough.
void bits_set(uint8_t *string, uint64_t offset, unsigned width, uint64_t value);

// Counts the set bits from offset `start` up to, but not including, `end`. Here and in bits_find,
// the range must lie within the string.
uint64_t bits_count(struct slice string, uint64_t start, uint64_t end);
// Returns the offset of the first bit that equals `wanted`, or `end` if there is none.
uint64_t bits_find(struct slice string, uint64_t start, uint64_t end, bool wanted);

enum bit_operation { BIT_AND, BIT_OR, BIT_XOR, BIT_NOT, BIT_OPERATION_COUNT };

// Applies the operation to the first `source.length` bytes of `result` and to `source`. BIT_NOT
// stores the inverse of `source`.
void bits_combine(enum bit_operation operation, uint8_t *result, struct slice source);

#endif
