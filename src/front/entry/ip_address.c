#include "front/entry/ip_address.h"

#include <arpa/inet.h>

enum { MAPPING_BYTES = 12 };

static union ip_address of_ipv6(const struct in6_addr *six)
{
    if (!IN6_IS_ADDR_V4MAPPED(six))
        return (union ip_address){.six = {.sin6_family = AF_INET6, .sin6_addr = *six}};
    union ip_address address = {.four = {.sin_family = AF_INET}};
    memcpy(&address.four.sin_addr, six->s6_addr + MAPPING_BYTES, sizeof address.four.sin_addr);
    return address;
}

union ip_address ip_address_of(const struct sockaddr *address)
{
    const struct sockaddr_in *four = (const void *)address;
    const struct sockaddr_in6 *six = (const void *)address;
    if (address->sa_family == AF_INET)
        return (union ip_address){.four = {.sin_family = AF_INET, .sin_addr = four->sin_addr}};
    if (address->sa_family == AF_INET6)
        return of_ipv6(&six->sin6_addr);
    return (union ip_address){.any = {.sa_family = AF_UNSPEC}};
}

bool ip_address_parse(struct slice text, union ip_address *out)
{
    char copy[INET6_ADDRSTRLEN] = "";
    struct in_addr four;
    struct in6_addr six;
    bool has_brackets =
        text.length >= 2 && text.bytes[0] == '[' && text.bytes[text.length - 1] == ']';
    if (has_brackets)
        text = slice_of(text.bytes + 1, text.length - 2);
    if (text.length == 0 || text.length >= sizeof copy ||
        memchr(text.bytes, '\0', text.length) != NULL)
        return false;
    memcpy(copy, text.bytes, text.length);
    if (!has_brackets && inet_pton(AF_INET, copy, &four) == 1)
        *out = (union ip_address){.four = {.sin_family = AF_INET, .sin_addr = four}};
    else if (inet_pton(AF_INET6, copy, &six) == 1)
        *out = of_ipv6(&six);
    else
        return false;
    return true;
}

bool ip_address_is_loopback(const union ip_address *address)
{
    if (address->any.sa_family == AF_INET)
        return ntohl(address->four.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    return address->any.sa_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&address->six.sin6_addr);
}

bool ip_address_is_private(const union ip_address *address)
{
    static const struct {
        sa_family_t family;
        unsigned start; // the first two bytes
        unsigned bits;
    } ranges[] = {{AF_INET, 10 << 8, 8},         {AF_INET, 172 << 8 | 16, 12},
                  {AF_INET, 192 << 8 | 168, 16}, {AF_INET, 100 << 8 | 64, 10},
                  {AF_INET, 169 << 8 | 254, 16}, {AF_INET, 198 << 8 | 18, 15},
                  {AF_INET6, 0xfc00, 7},         {AF_INET6, 0xfe80, 10}};
    const uint8_t *bytes = ip_address_bytes(address).bytes;
    for (size_t i = 0; bytes != NULL && i < sizeof ranges / sizeof *ranges; i++)
        if (address->any.sa_family == ranges[i].family &&
            ((unsigned)(bytes[0] << 8 | bytes[1]) ^ ranges[i].start) >> (16 - ranges[i].bits) == 0)
            return true;
    return false;
}

struct slice ip_address_bytes(const union ip_address *address)
{
    if (address->any.sa_family == AF_INET)
        return slice_of(&address->four.sin_addr, sizeof address->four.sin_addr);
    if (address->any.sa_family == AF_INET6)
        return slice_of(&address->six.sin6_addr, sizeof address->six.sin6_addr);
    return slice_of(NULL, 0);
}
