// Reads fields of a fixed size, such as keys and hashes.
#ifndef BRUSIO_PEOPLE_COPY_H
#define BRUSIO_PEOPLE_COPY_H

#include "base/buf.h"

// Copies the next `length` bytes to `out`. Fails the cursor and zeroes `out` if fewer are left.
static inline void cursor_copy(struct cursor *in, void *out, size_t length)
{
    struct slice bytes = cursor_bytes(in, length);
    if (in->failed)
        memset(out, 0, length);
    else
        memcpy(out, bytes.bytes, length);
}

#endif
