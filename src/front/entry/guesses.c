#include "front/entry/guesses.h"

#include "base/hash.h"

#include <netinet/in.h>

enum { NETWORK_BYTES = 8 };

static struct slice who(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        const struct sockaddr_in *four = (const void *)address;
        return slice_of(&four->sin_addr, sizeof four->sin_addr);
    }
    if (address->sa_family != AF_INET6)
        return slice_of(NULL, 0);
    const struct in6_addr *six = &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
    // An IPv4 client of a dual-stack socket.
    if (IN6_IS_ADDR_V4MAPPED(six))
        return slice_of(six->s6_addr + 12, 4);
    return slice_of(six->s6_addr, NETWORK_BYTES);
}

static unsigned cell_of(const struct guesses *guesses, const struct sockaddr *address)
{
    return (unsigned)(hash64(who(address), guesses->seed) % GUESSES_CELLS);
}

uint64_t guesses_wait_us(const struct guesses *guesses, const struct sockaddr *address,
                         uint64_t now_us)
{
    uint64_t forgotten_us = guesses->forgotten_us[cell_of(guesses, address)];
    uint64_t most_us = now_us + (GUESSES_AT_ONCE - 1) * GUESS_US;
    return forgotten_us > most_us ? forgotten_us - most_us : 0;
}

void guesses_add(struct guesses *guesses, const struct sockaddr *address, uint64_t now_us)
{
    uint64_t *forgotten_us = &guesses->forgotten_us[cell_of(guesses, address)];
    *forgotten_us = (*forgotten_us > now_us ? *forgotten_us : now_us) + GUESS_US;
}

void guesses_add_new(struct guesses *guesses, const struct sockaddr *address, struct slice given,
                     uint64_t now_us)
{
    uint64_t *last = &guesses->last[cell_of(guesses, address)];
    uint64_t hash = hash64(given, guesses->seed) | 1;
    if (*last != hash)
        guesses_add(guesses, address, now_us);
    *last = hash;
}
