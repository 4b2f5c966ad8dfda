// Validates the addresses in brusiod's options.
//
// Only the syntax is checked. An invalid address is rejected at startup, with a message on standard
// error that shows the expected form.
#ifndef BRUSIO_PROG_BRUSIOD_DAEMON_ADDRESSES_H
#define BRUSIO_PROG_BRUSIOD_DAEMON_ADDRESSES_H

#include "adapter/net/net_address.h"
#include "port/net.h"

enum address_use {
    ADDRESS_OF_NODE,     // HOST:PORT only
    ADDRESS_FOR_CLIENTS, // a listen address; :PORT means all interfaces
    ADDRESS_CLIENTS_USE  // an advertised HTTP address; the port is optional
};

// Prints an error about an option to standard error. Always returns false.
bool option_refuse(const char *option, const char *why);

bool address_is_good(enum address_use use, const char *option, const char *text);

// Derives the address to advertise from the first address in `listen`, a list of valid listen
// addresses. If its host is a wildcard, such as 0.0.0.0, that host is replaced by the first
// non-wildcard host in `others`. Entries of `others` may be NULL.
void address_reach(const char *listen, const char *const *others, size_t count,
                   char out[NET_ADDRESS_TEXT_BYTES]);

// Appends the comma-separated addresses in `text` to `list`. Returns false if an address is
// invalid or there are too many.
bool addresses_add(enum address_use use, const char *option, const char *text,
                   char list[NET_SEEDS_BYTES_MAX]);

#endif
