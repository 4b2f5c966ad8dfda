// The IPv4 or IPv6 address of a client, without a port.
//
// These functions convert an IPv4-mapped IPv6 address to IPv4, so each client has only one form.
#ifndef BRUSIO_FRONT_ENTRY_IP_ADDRESS_H
#define BRUSIO_FRONT_ENTRY_IP_ADDRESS_H

#include "base/slice.h"

#include <netinet/in.h>
#include <sys/socket.h>

union ip_address {
    struct sockaddr any;
    struct sockaddr_in four;
    struct sockaddr_in6 six;
};

// Returns the IP address of a socket address. The family is AF_UNSPEC if it has none.
union ip_address ip_address_of(const struct sockaddr *address);

// Parses "192.0.2.1", "2001:db8::1" or "[2001:db8::1]". Returns false for any other text.
bool ip_address_parse(struct slice text, union ip_address *out);

bool ip_address_is_loopback(const union ip_address *address);
// Returns whether it is in a range for private or test networks, carrier NAT or a single link.
bool ip_address_is_private(const union ip_address *address);

// Returns the 4 or 16 bytes in network order, or none for AF_UNSPEC. Borrows from `address`.
struct slice ip_address_bytes(const union ip_address *address);

#endif
