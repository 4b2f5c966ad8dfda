// The scores of sorted sets: IEEE 754 doubles in an encoding that sorts as unsigned integers.
//
// The protocol code (src/core) uses no floating point, so it compares scores as integers and calls
// this module for everything else. There is no NaN, and -0 is the same score as 0.
#ifndef BRUSIO_BASE_SCORE_H
#define BRUSIO_BASE_SCORE_H

#include "base/slice.h"

#define SCORE_MINUS_INFINITY UINT64_C(0x000fffffffffffff)
#define SCORE_ZERO UINT64_C(0x8000000000000000)
#define SCORE_ONE UINT64_C(0xbff0000000000000)
#define SCORE_INFINITY UINT64_C(0xfff0000000000000)
#define SCORE_TEXT_BYTES_MAX 32

// Returns false for the bit patterns of NaN and -0.
static inline bool score_is_valid(uint64_t score)
{
    return score >= SCORE_MINUS_INFINITY && score <= SCORE_INFINITY && score != SCORE_ZERO - 1;
}

// Convert between a score and its number. NaN becomes the score 0.
uint64_t score_of_double(double value);
double score_to_double(uint64_t score);

// Parses a score as ZADD does: the syntax of strtod, without leading spaces, overflow or underflow.
bool score_parse(struct slice text, uint64_t *out);
// Parses the end of a range as ZCOUNT does. It also accepts empty text, leading spaces and numbers
// that overflow or underflow, and it ignores everything after a NUL byte.
bool score_parse_bound(struct slice text, uint64_t *out);

// Writes the shortest text that parses to the same score, in the notation of Redis 7.2. Returns its
// length. The text is not NUL-terminated.
size_t score_format(uint64_t score, char out[SCORE_TEXT_BYTES_MAX]);

// Add or multiply two scores. If the result is NaN, they return false and set `out` to the score 0.
bool score_add(uint64_t left, uint64_t right, uint64_t *out);
bool score_multiply(uint64_t left, uint64_t right, uint64_t *out);

#endif
