// HyperLogLog counters in the string format of Redis, so that values can move between the two.
//
// A counter has 16,384 registers of 6 bits (Flajolet et al., 2007). Its string starts with a header
// of 16 bytes: "HYLL", the encoding, three unused bytes, and a cached estimate in little-endian
// order, whose highest bit marks it as stale. The registers follow in one of two encodings:
//
//   dense   all registers, packed from the lowest bit of each byte upwards
//   sparse  runs of equal registers: 00xxxxxx is x + 1 zeros, 01xxxxxx yyyyyyyy is xy + 1 zeros,
//           and 1vvvvvxx is x + 1 registers with the value v + 1
#ifndef BRUSIO_REDIS_FORMAT_HYPERLOGLOG_H
#define BRUSIO_REDIS_FORMAT_HYPERLOGLOG_H

#include "base/slice.h"

#define HYPERLOGLOG_REGISTERS 16384u
#define HYPERLOGLOG_BYTES_MAX (16 + HYPERLOGLOG_REGISTERS * 6 / 8)

// A decoded HyperLogLog counter. A zeroed struct is an empty counter.
struct hyperloglog {
    uint8_t registers[HYPERLOGLOG_REGISTERS];
    bool is_dense; // as in Redis, a counter never returns to the sparse encoding
};

// Returns whether a string has the header of a counter, and the right length if it is dense.
bool hyperloglog_is_valid(struct slice encoded);
// `encoded` must pass hyperloglog_is_valid.
bool hyperloglog_is_dense(struct slice encoded);

// Merges the encoded counter into `counter`. `encoded` must pass hyperloglog_is_valid. Returns
// false if its registers are corrupt.
bool hyperloglog_merge(struct hyperloglog *counter, struct slice encoded);

// Adds an element to the counter. Returns whether a register has changed.
bool hyperloglog_add(struct hyperloglog *counter, struct slice element);
// Does the same to a dense counter, without decoding it. The first change copies the counter to
// `memory`, and makes `encoded` point there.
bool hyperloglog_add_dense(struct slice *encoded, struct slice element,
                           uint8_t memory[HYPERLOGLOG_BYTES_MAX]);

// Estimates the number of distinct elements, with a standard error of 0.81%.
uint64_t hyperloglog_estimate(const struct hyperloglog *counter);

// Encodes the counter as a Redis string in `memory`, and returns the part that is used. The cached
// estimate in the header is marked as stale.
struct slice hyperloglog_encode(const struct hyperloglog *counter,
                                uint8_t memory[HYPERLOGLOG_BYTES_MAX]);

#endif
