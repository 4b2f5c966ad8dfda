// The addresses of the reverse proxies whose X-Forwarded-* headers a node accepts.
//
// An IPv4 address and its IPv4-mapped IPv6 form are the same address, because a dual-stack socket
// reports the mapped form. Other IPv6 ranges, including ::/0, contain no IPv4 address.
//
// This module does not resolve host names.
#ifndef BRUSIO_FRONT_ENTRY_TRUSTED_PROXIES_H
#define BRUSIO_FRONT_ENTRY_TRUSTED_PROXIES_H

#include "base/err.h"
#include "front/entry/ip_address.h"

#define TRUSTED_PROXIES_MAX 64u

struct ip_range {
    union ip_address address;
    unsigned prefix_bits;
};

// A zeroed value trusts no address.
struct trusted_proxies {
    struct ip_range ranges[TRUSTED_PROXIES_MAX];
    unsigned count;
};

// Adds the addresses and CIDR ranges in `list`, which are separated by commas or spaces. Host bits
// of a range are ignored. Returns ERR_INVALID or ERR_TOO_LARGE at the first entry that cannot be
// added.
WARN_UNUSED enum err trusted_proxies_add(struct trusted_proxies *proxies, const char *list,
                                         struct errmsg *detail);

bool trusted_proxies_contain(const struct trusted_proxies *proxies,
                             const union ip_address *address);

#endif
