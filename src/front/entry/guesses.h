// Limits the rate of failed logins per client address.
//
// An address may fail GUESSES_AT_ONCE times in a burst, and then once every GUESS_US. Memory is
// fixed: addresses that hash to the same bucket share a limit, and so do IPv6 addresses in one /64.
#ifndef BRUSIO_FRONT_ENTRY_GUESSES_H
#define BRUSIO_FRONT_ENTRY_GUESSES_H

#include "base/slice.h"

#define GUESSES_CELLS 256u
#define GUESSES_AT_ONCE 10u
#define GUESS_US (UINT64_C(2) * 1000 * 1000)

struct sockaddr;

// A zeroed value has no failures recorded. `seed` must be secret, so that an attacker cannot choose
// an address that collides with another one.
struct guesses {
    uint64_t seed;
    uint64_t forgotten_us[GUESSES_CELLS]; // when all recorded failures have expired
    uint64_t last[GUESSES_CELLS]; // hash of the last token in guesses_add_new
};

// Returns the microseconds until the address may try again, or 0 if it may try now.
uint64_t guesses_wait_us(const struct guesses *guesses, const struct sockaddr *address,
                         uint64_t now_us);
void guesses_add(struct guesses *guesses, const struct sockaddr *address, uint64_t now_us);
// Like guesses_add, but ignores a repeat of the same wrong token. A misconfigured program that
// keeps retrying therefore does not lock out other clients at its address.
void guesses_add_new(struct guesses *guesses, const struct sockaddr *address, struct slice given,
                     uint64_t now_us);

#endif
