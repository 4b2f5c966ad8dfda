#include "adapter/net/net_address.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

enum { PORT_DIGITS_MAX = 5, PORT_MAX = 65535 };

static enum err parse_port(const char *text, uint16_t *out)
{
    unsigned port = 0;
    size_t digits = strlen(text);
    if (digits == 0 || digits > PORT_DIGITS_MAX)
        return ERR_INVALID;
    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9')
            return ERR_INVALID;
        port = port * 10 + (unsigned)(*text - '0');
    }
    *out = (uint16_t)port;
    return port <= PORT_MAX ? ERR_OK : ERR_INVALID;
}

// Names in other alphabets pass as they are: the resolver judges them.
static bool is_name(const char *host)
{
    for (; *host != '\0'; host++)
        if ((unsigned char)*host <= ' ' || *host == 0x7f || strchr("/?#@,[]%", *host) != NULL)
            return false;
    return true;
}

enum err net_address_parse(const char *text, struct net_address *out)
{
    bool bracketed = text[0] == '[';
    const char *host = bracketed ? text + 1 : text;
    const char *host_end = bracketed ? strchr(host, ']') : strchr(host, ':');
    if (host_end == NULL || host_end == host || host_end - host > NET_HOST_BYTES_MAX)
        return ERR_INVALID;
    const char *colon = bracketed ? host_end + 1 : host_end;
    size_t host_bytes = (size_t)(host_end - host);
    struct sockaddr_storage literal;
    memcpy(out->host, host, host_bytes);
    out->host[host_bytes] = '\0';
    if (*colon != ':' || parse_port(colon + 1, &out->port) != ERR_OK)
        return ERR_INVALID;
    return (bracketed ? net_address_is_literal(out, &literal) : is_name(out->host)) ? ERR_OK
                                                                                    : ERR_INVALID;
}

enum err net_address_check(const char *text, struct net_address *out, struct errmsg *detail)
{
    struct in6_addr v6;
    const char *colon = strchr(text, ':');
    if (net_address_parse(text, out) == ERR_OK)
        return ERR_OK;
    if (strstr(text, "://") != NULL)
        return errmsg_set(detail, ERR_INVALID, "'%.*s' is a URL: write only HOST:PORT",
                          NET_HOST_BYTES_MAX, text);
    if (uv_inet_pton(AF_INET6, text, &v6) == 0 ||
        (colon != NULL && text[0] != '[' && strchr(colon + 1, ':') != NULL))
        return errmsg_set(
            detail, ERR_INVALID,
            "'%.*s': write an IPv6 address in brackets, followed by the port: [::1]:5100",
            NET_HOST_BYTES_MAX, text);
    if (text[0] != '\0' && colon == NULL)
        return errmsg_set(detail, ERR_INVALID, "'%.*s' has no port: write HOST:PORT",
                          NET_HOST_BYTES_MAX, text);
    return errmsg_set(detail, ERR_INVALID, "'%.*s' is not HOST:PORT or [HOST]:PORT",
                      NET_HOST_BYTES_MAX, text);
}

bool net_address_equal(const struct net_address *a, const struct net_address *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}

bool net_address_is_literal(const struct net_address *address, struct sockaddr_storage *out)
{
    *out = (struct sockaddr_storage){0};
    return uv_ip4_addr(address->host, address->port, (struct sockaddr_in *)(void *)out) == 0 ||
           uv_ip6_addr(address->host, address->port, (struct sockaddr_in6 *)(void *)out) == 0;
}

void net_address_choose(const struct addrinfo *found, unsigned attempt, uint16_t port,
                        struct sockaddr_storage *out)
{
    const struct addrinfo *chosen = found;
    unsigned count = 0;
    for (const struct addrinfo *each = found; each != NULL; each = each->ai_next)
        count++;
    for (unsigned i = attempt % count; i > 0; i--)
        chosen = chosen->ai_next;
    *out = (struct sockaddr_storage){0};
    memcpy(out, chosen->ai_addr, chosen->ai_addrlen);
    if (out->ss_family == AF_INET6)
        ((struct sockaddr_in6 *)(void *)out)->sin6_port = htons(port);
    else
        ((struct sockaddr_in *)(void *)out)->sin_port = htons(port);
}

bool net_address_is_wildcard(const struct net_address *address)
{
    struct sockaddr_storage place;
    if (!net_address_is_literal(address, &place))
        return false;
    if (place.ss_family == AF_INET)
        return ((const struct sockaddr_in *)(const void *)&place)->sin_addr.s_addr == INADDR_ANY;
    return IN6_IS_ADDR_UNSPECIFIED(&((const struct sockaddr_in6 *)(const void *)&place)->sin6_addr);
}

void net_address_write(const struct net_address *address, char text[NET_ADDRESS_TEXT_BYTES])
{
    bool is_v6 = strchr(address->host, ':') != NULL;
    snprintf(text, NET_ADDRESS_TEXT_BYTES, is_v6 ? "[%s]:%u" : "%s:%u", address->host,
             (unsigned)address->port);
}

void net_address_format(const struct sockaddr *from, char text[NET_ADDRESS_TEXT_BYTES])
{
    char host[NET_HOST_BYTES_MAX + 1] = "?";
    if (from->sa_family == AF_INET) {
        const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)from;
        (void)uv_ip4_name(v4, host, sizeof host);
        snprintf(text, NET_ADDRESS_TEXT_BYTES, "%s:%u", host, (unsigned)ntohs(v4->sin_port));
    } else if (from->sa_family == AF_INET6) {
        const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)(const void *)from;
        (void)uv_ip6_name(v6, host, sizeof host);
        snprintf(text, NET_ADDRESS_TEXT_BYTES, "[%s]:%u", host, (unsigned)ntohs(v6->sin6_port));
    } else {
        snprintf(text, NET_ADDRESS_TEXT_BYTES, "an unknown address");
    }
}
