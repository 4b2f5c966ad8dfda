// MD5 (RFC 1321), implemented by Nettle, for third-party protocols that require it.
//
// MD5 is not collision-resistant. Do not use it for anything else.
#ifndef BRUSIO_BASE_MD5_H
#define BRUSIO_BASE_MD5_H

#include "base/slice.h"

#define MD5_BYTES 16u
struct md5 {
    uint8_t bytes[MD5_BYTES];
};

// Returns the MD5 hash of `bytes`, which may have any length, including 0.
struct md5 md5_of(struct slice bytes);

#endif
