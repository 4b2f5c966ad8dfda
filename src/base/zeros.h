// Skips the runs of zero bytes of which a sparse bitmap mostly consists.
#ifndef BRUSIO_BASE_ZEROS_H
#define BRUSIO_BASE_ZEROS_H

#include "base/slice.h"

// Returns the bytes without their trailing zeros.
static inline struct slice zeros_trim(struct slice bytes)
{
    static const uint8_t zeros[256];
    while (bytes.length >= sizeof zeros &&
           memcmp(bytes.bytes + bytes.length - sizeof zeros, zeros, sizeof zeros) == 0)
        bytes.length -= sizeof zeros;
    while (bytes.length > 0 && bytes.bytes[bytes.length - 1] == 0)
        bytes.length--;
    return bytes;
}

#endif
