#include "front/entry/login_limiter.h"

#include "base/hash.h"

#include <netinet/in.h>

enum { NETWORK_BYTES = 8 };

static struct slice address_key(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        const struct sockaddr_in *four = (const void *)address;
        return slice_of(&four->sin_addr, sizeof four->sin_addr);
    }
    if (address->sa_family != AF_INET6)
        return slice_of(NULL, 0);
    const struct in6_addr *six = &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
    // A dual-stack socket reports an IPv4 client as ::ffff:a.b.c.d. Use the four IPv4 bytes.
    if (IN6_IS_ADDR_V4MAPPED(six))
        return slice_of(six->s6_addr + 12, 4);
    return slice_of(six->s6_addr, NETWORK_BYTES);
}

static unsigned bucket_of(const struct login_limiter *login_limiter, const struct sockaddr *address)
{
    return (unsigned)(hash64(address_key(address), login_limiter->seed) % LOGIN_LIMITER_BUCKETS);
}

uint64_t login_limiter_wait_us(const struct login_limiter *login_limiter,
                               const struct sockaddr *address, uint64_t now_us)
{
    uint64_t expiry_us = login_limiter->expiry_us[bucket_of(login_limiter, address)];
    uint64_t most_us = now_us + (LOGIN_BURST - 1) * LOGIN_INTERVAL_US;
    return expiry_us > most_us ? expiry_us - most_us : 0;
}

void login_limiter_add(struct login_limiter *login_limiter, const struct sockaddr *address,
                       uint64_t now_us)
{
    uint64_t *expiry_us = &login_limiter->expiry_us[bucket_of(login_limiter, address)];
    *expiry_us = (*expiry_us > now_us ? *expiry_us : now_us) + LOGIN_INTERVAL_US;
    if (*expiry_us > login_limiter->latest_expiry_us)
        login_limiter->latest_expiry_us = *expiry_us;
}

bool login_limiter_add_distinct(struct login_limiter *login_limiter, const struct sockaddr *address,
                                struct slice given, uint64_t now_us)
{
    uint64_t *last = &login_limiter->last[bucket_of(login_limiter, address)];
    uint64_t hash = hash64(given, login_limiter->seed) | 1;
    bool is_distinct = *last != hash;
    if (is_distinct)
        login_limiter_add(login_limiter, address, now_us);
    *last = hash;
    return is_distinct;
}
