// Converts between signed 64-bit integers and decimal text.
//
// integer_read accepts only the canonical form that integer_write produces. It rejects a plus sign,
// spaces and leading zeros.
#ifndef BRUSIO_BASE_INTEGER_H
#define BRUSIO_BASE_INTEGER_H

#include "base/slice.h"

#define INTEGER_TEXT_BYTES_MAX 20

bool integer_read(struct slice text, int64_t *out);

// Reads one or more decimal digits. Unlike integer_read, it accepts leading zeros.
bool integer_read_unsigned(struct slice text, uint64_t *out);

// Writes `value` in decimal and returns the number of bytes. The text is not NUL-terminated.
size_t integer_write(int64_t value, char out[INTEGER_TEXT_BYTES_MAX]);

#endif
