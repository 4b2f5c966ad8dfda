// Logs refused requests with a rate limit, so that a client cannot flood the log.
//
// At most one line is written every REFUSAL_US. It includes the number of refusals that were not
// logged. Secrets are never logged.
#ifndef BRUSIO_FRONT_ENTRY_REFUSALS_H
#define BRUSIO_FRONT_ENTRY_REFUSALS_H

#include <stdint.h>

#define REFUSAL_US (UINT64_C(1) * 1000 * 1000)

// The reason that is logged when a scoped token is used for keys outside its scope.
#define REFUSAL_OUT_OF_SCOPE "the request is outside the token's scope"

struct sockaddr;

// A zeroed value is ready for use.
struct refusals {
    uint64_t next_us; // when the next log line may be written
    uint64_t suppressed;
};

// Logs a refused request, subject to the rate limit. `who` is the token's name, or NULL for an
// invalid token. `what` is the reason for the refusal.
void refusals_log(struct refusals *refusals, uint64_t now_us, const struct sockaddr *address,
                  const char *who, const char *what);

#endif
