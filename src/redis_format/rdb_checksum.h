// The checksum of RDB files and DUMP payloads: CRC-64/Jones, reflected, with the initial value 0.
#ifndef BRUSIO_REDIS_FORMAT_RDB_CHECKSUM_H
#define BRUSIO_REDIS_FORMAT_RDB_CHECKSUM_H

#include "base/slice.h"

// Returns the checksum of some bytes, whose checksum is `sum`, followed by `bytes`.
uint64_t rdb_checksum_add(uint64_t sum, struct slice bytes);
// Returns the checksum of two consecutive parts, given that of each part.
uint64_t rdb_checksum_join(uint64_t first, uint64_t second, uint64_t second_length);

#endif
