// Sizes in bytes, as people write and read them.
#ifndef BRUSIO_BASE_BYTE_SIZE_H
#define BRUSIO_BASE_BYTE_SIZE_H

#include "base/slice.h"

enum { BYTE_SIZE_TEXT_BYTES = 32 };

// Parses an integer with an optional unit in either case. As in redis.conf, k, m and g are powers
// of 1000, and kb, mb and gb are powers of 1024, like KiB, MiB and GiB. The same holds for t.
bool byte_size_parse(struct slice text, uint64_t *out);

// Formats a size with at most one decimal, rounded down: "512 B", "1.5 KiB" or "32 MiB".
void byte_size_format(uint64_t bytes, char text[BYTE_SIZE_TEXT_BYTES]);

#endif
