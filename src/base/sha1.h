// SHA-1 (FIPS 180-4) in hexadecimal, implemented by Nettle. Redis clients name scripts by it.
//
// SHA-1 is not collision-resistant. Do not use it for anything else.
#ifndef BRUSIO_BASE_SHA1_H
#define BRUSIO_BASE_SHA1_H

#include "base/slice.h"

#define SHA1_HEX_BYTES 40u

struct sha1_hex {
    char text[SHA1_HEX_BYTES + 1]; // lowercase and NUL-terminated
};

struct sha1_hex sha1_hex_of(struct slice bytes);

// Accepts exactly SHA1_HEX_BYTES hexadecimal digits, in either case.
bool sha1_hex_parse(struct slice text, struct sha1_hex *out);

static inline struct slice sha1_hex_slice(const struct sha1_hex *digest)
{
    return slice_of(digest->text, SHA1_HEX_BYTES);
}

#endif
