// The two parts of "host:port", as addresses stand in maps, options and files.
//
// Does not judge the host: what is typed is checked where it is used (adapter/net/net_address.h).
#ifndef BRUSIO_BASE_ADDRESS_H
#define BRUSIO_BASE_ADDRESS_H

#include "base/slice.h"

// Without the brackets of IPv6, as Redis writes it. Borrows from `address`.
struct slice address_host(const char *address);

// 0 when there is none.
uint16_t address_port(const char *address);

#endif
