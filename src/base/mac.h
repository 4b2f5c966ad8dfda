// HMAC-SHA256 (RFC 2104), implemented by Nettle.
//
// Only a holder of the key can compute the MAC of a message. A MAC does not reveal the key, unless
// the key is short enough to guess.
#ifndef BRUSIO_BASE_MAC_H
#define BRUSIO_BASE_MAC_H

#include "base/slice.h"

#define MAC_BYTES 32u

struct mac {
    uint8_t bytes[MAC_BYTES];
};

// Returns the HMAC-SHA256 of `message`. The key and the message may have any length, including 0.
struct mac mac_of(struct slice key, struct slice message);

// Compares in constant time for inputs of equal length, so that timing does not reveal how much of
// a guess was correct.
bool mac_text_equal(struct slice a, struct slice b);

#endif
