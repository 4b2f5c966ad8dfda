// The HTTP proxy through which a guest can reach a member's guest port, with the CONNECT method of
// RFC 9110. TLS runs through the tunnel, so the proxy can neither read nor alter the messages.
//
// This module only reads the environment and handles text. Its parsers accept any bytes.
#ifndef BRUSIO_ADAPTER_GUEST_PORT_GUEST_PROXY_H
#define BRUSIO_ADAPTER_GUEST_PORT_GUEST_PROXY_H

#include "adapter/net/net_address.h"
#include "base/buf.h"

#define GUEST_PROXY_LOGIN_BYTES_MAX 1024u
#define GUEST_PROXY_REQUEST_BYTES_MAX 4096u
#define GUEST_PROXY_RESPONSE_BYTES_MAX 16384u

struct guest_proxy {
    struct net_address address;                 // the port is 0 if there is no proxy
    uint8_t login[GUEST_PROXY_LOGIN_BYTES_MAX]; // "user:password"
    size_t login_bytes;
    const char *exceptions; // borrowed; the value of `no_proxy`, or NULL
};

// Parses "[http://][user:password@]host[:port][/]". After an error, `out` is no proxy.
WARN_UNUSED enum err guest_proxy_parse(const char *url, struct guest_proxy *out,
                                       struct errmsg *detail);

// Reads `https_proxy` or else `all_proxy`, and `no_proxy`, in lower or upper case.
WARN_UNUSED enum err guest_proxy_from_environment(struct guest_proxy *out, struct errmsg *detail);

// Returns false if there is no proxy, or if the host is a loopback address or among the exceptions.
bool guest_proxy_serves(const struct guest_proxy *proxy, const struct net_address *target);

void guest_proxy_append_request(struct buf *out, const struct guest_proxy *proxy,
                                const struct net_address *target);

// Returns ERR_OK if the tunnel is open, and ERR_RETRY if the response is incomplete.
WARN_UNUSED enum err guest_proxy_read_response(struct slice response, struct errmsg *detail);

#endif
