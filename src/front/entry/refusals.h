// Says in the log who was refused, without letting them fill it.
//
// Promise: at most one line each REFUSAL_US, which counts those that got none. No line has a token.
#ifndef BRUSIO_FRONT_ENTRY_REFUSALS_H
#define BRUSIO_FRONT_ENTRY_REFUSALS_H

#include <stdint.h>

#define REFUSAL_US (UINT64_C(1) * 1000 * 1000)

// The reason that is logged when a scoped token is used for other keys.
#define REFUSAL_OUT_OF_SCOPE "the request is outside the token's scope"

struct sockaddr;

// Zeroed: nobody has been refused.
struct refusals {
    uint64_t next_us; // when the next line may be written
    uint64_t unsaid;
};

// `who` is the name of a token, or NULL for a wrong one; `what` says what was refused, and why.
void refusals_tell(struct refusals *refusals, uint64_t now_us, const struct sockaddr *address,
                   const char *who, const char *what);

#endif
