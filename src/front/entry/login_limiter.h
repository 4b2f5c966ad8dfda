// Limits the rate of failed logins per client address.
//
// An address may fail LOGIN_BURST times in a burst, and then once every LOGIN_INTERVAL_US. Memory
// is fixed: addresses that hash to the same bucket share a limit, and so do IPv6 addresses in one
// /64.
#ifndef BRUSIO_FRONT_ENTRY_LOGIN_LIMITER_H
#define BRUSIO_FRONT_ENTRY_LOGIN_LIMITER_H

#include "base/slice.h"

#define LOGIN_LIMITER_BUCKETS 256u
#define LOGIN_BURST 10u
#define LOGIN_INTERVAL_US (UINT64_C(2) * 1000 * 1000)

struct sockaddr;

// A zeroed value has no failures recorded. `seed` must be secret, so that an attacker cannot choose
// an address that collides with another one.
struct login_limiter {
    uint64_t seed;
    // For each bucket of client addresses: the time at which its failed logins will have expired.
    uint64_t expiry_us[LOGIN_LIMITER_BUCKETS];
    uint64_t last[LOGIN_LIMITER_BUCKETS]; // per bucket: hash of the last wrong token
    uint64_t latest_expiry_us;            // of all buckets
};

// Returns false if no address has a recent failure, so that the caller need not find out its own.
static inline bool login_limiter_may_throttle(const struct login_limiter *login_limiter,
                                              uint64_t now_us)
{
    return login_limiter->latest_expiry_us > now_us;
}

// Returns the microseconds until the address may try to log in again, or 0 if it may try now.
uint64_t login_limiter_wait_us(const struct login_limiter *login_limiter,
                               const struct sockaddr *address, uint64_t now_us);
void login_limiter_add(struct login_limiter *login_limiter, const struct sockaddr *address,
                       uint64_t now_us);
// Records a failed login like login_limiter_add, but does not count a repeat of the last wrong
// token. A misconfigured program that keeps retrying therefore does not lock out other clients at
// its address. Returns false for a repeat.
bool login_limiter_add_distinct(struct login_limiter *login_limiter, const struct sockaddr *address,
                                struct slice given, uint64_t now_us);

#endif
