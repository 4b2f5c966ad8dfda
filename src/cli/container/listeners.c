#include "cli/container/listeners.h"

#include "base/address.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static int listen_at(const struct sockaddr *address, socklen_t length, bool has_both_families)
{
    const int on = 1;
    const int is_ipv6_only = !has_both_families;
    int listener = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (listener < 0)
        return -1;
    (void)setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (address->sa_family == AF_INET6)
        (void)setsockopt(listener, IPPROTO_IPV6, IPV6_V6ONLY, &is_ipv6_only, sizeof is_ipv6_only);
    if (bind(listener, address, length) == 0 && listen(listener, SOMAXCONN) == 0)
        return listener;
    close(listener);
    return -1;
}

// An empty `host` stands for both families.
static int listen_on_host(const char *host, uint16_t port)
{
    char service[sizeof "65535"];
    struct addrinfo *found;
    snprintf(service, sizeof service, "%u", port);
    if (getaddrinfo(host[0] != '\0' ? host : "::", service,
                    &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) != 0)
        return -1;
    int listener = listen_at(found->ai_addr, found->ai_addrlen, host[0] == '\0');
    freeaddrinfo(found);
    return listener;
}

int listeners_open_port(struct slice address)
{
    char whole[NI_MAXHOST];
    char host[NI_MAXHOST];
    snprintf(whole, sizeof whole, "%.*s", (int)address.length, (const char *)address.bytes);
    struct slice named = address_host(whole);
    snprintf(host, sizeof host, "%.*s", (int)named.length, (const char *)named.bytes);
    int listener = listen_on_host(host, address_port(whole));
    return listener < 0 && named.length == 0 ? listen_on_host("0.0.0.0", address_port(whole))
                                             : listener;
}

int listeners_open_path(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat status;
    if (strlen(path) >= sizeof address.sun_path)
        return -1;
    if (lstat(path, &status) == 0 && S_ISSOCK(status.st_mode))
        (void)unlink(path);
    memcpy(address.sun_path, path, strlen(path));
    return listen_at((const struct sockaddr *)&address, sizeof address, false);
}

struct slice listeners_next_address(const char **list)
{
    struct slice address = slice_of(*list, strcspn(*list, ", "));
    *list += address.length;
    *list += strspn(*list, ", ");
    return address;
}

// Redis looks a host name up only for IPv4, whereas the node would prefer IPv6 for `localhost`.
static void append_resolved(struct buf *out, struct slice address)
{
    char whole[NI_MAXHOST];
    char host[NI_MAXHOST];
    struct addrinfo *found = NULL;
    snprintf(whole, sizeof whole, "%.*s", (int)address.length, (const char *)address.bytes);
    snprintf(host, sizeof host, "%.*s", (int)strcspn(whole, ":["), whole);
    if (host[0] != '\0' &&
        getaddrinfo(host, NULL, &(struct addrinfo){.ai_family = AF_INET}, &found) == 0 &&
        getnameinfo(found->ai_addr, found->ai_addrlen, host, sizeof host, NULL, 0,
                    NI_NUMERICHOST) == 0)
        buf_append_format(out, "%s:%u", host, address_port(whole));
    else
        buf_append_slice(out, address);
    if (found != NULL)
        freeaddrinfo(found);
}

void listeners_select(const char *list, struct buf *out)
{
    while (*list != '\0') {
        bool is_optional = *list == '-';
        list += is_optional;
        struct slice address = listeners_next_address(&list);
        int probe = is_optional ? listeners_open_port(address) : -1;
        if (probe >= 0)
            close(probe);
        if (is_optional && probe < 0)
            continue;
        if (out->length > 0)
            buf_append_u8(out, ',');
        append_resolved(out, address);
    }
    buf_append_u8(out, 0);
}

// Returns the listener that occupies the port, or -1.
static int occupy_free_port(uint16_t preferred_port, char out[LOOPBACK_ADDRESS_BYTES])
{
    struct sockaddr_in address = {0};
    socklen_t length = sizeof address;
    int listener = listen_on_host("127.0.0.1", preferred_port);
    if (listener < 0)
        listener = listen_on_host("127.0.0.1", 0);
    if (listener >= 0 && getsockname(listener, (struct sockaddr *)&address, &length) != 0) {
        close(listener);
        return -1;
    }
    snprintf(out, LOOPBACK_ADDRESS_BYTES, "127.0.0.1:%u", ntohs(address.sin_port));
    return listener;
}

enum err listeners_find_free_pair(uint16_t preferred_port, char first[LOOPBACK_ADDRESS_BYTES],
                                  char second[LOOPBACK_ADDRESS_BYTES], struct errmsg *detail)
{
    int held = occupy_free_port(preferred_port, second);
    int other = held >= 0 ? occupy_free_port(0, first) : -1;
    enum err error = other >= 0 ? ERR_OK
                                : errmsg_set(detail, ERR_NETWORK, "cannot listen on 127.0.0.1: %s",
                                             strerror(errno));
    if (held >= 0)
        close(held);
    if (other >= 0)
        close(other);
    return error;
}
