// The addresses on the command line of brusiod.
//
// Promise: what is taken can be listened at or connected to, as far as its text tells; anything
// else is refused at once, with a sentence on standard error that says how to write it.
#ifndef BRUSIO_PROG_BRUSIOD_DAEMON_ADDRESSES_H
#define BRUSIO_PROG_BRUSIOD_DAEMON_ADDRESSES_H

#include "adapter/net/net_address.h"
#include "port/net.h"

enum address_use {
    ADDRESS_OF_NODE,     // HOST:PORT and nothing else
    ADDRESS_FOR_CLIENTS, // to listen at: also :PORT, for every address of the machine
    ADDRESS_CLIENTS_USE  // what they connect to: the port of HTTP may be left out
};

// Says on standard error what is wrong with an option. False.
bool option_refuse(const char *option, const char *why);

bool address_is_good(enum address_use use, const char *option, const char *text);

// Writes where clients reach what listens at `listen`, a good one: there; or, if that is every
// address of the machine, at its port of the first of `others` that names a host. These may be
// NULL.
void address_reach(const char *listen, const char *const *others, size_t count,
                   char out[NET_ADDRESS_TEXT_BYTES]);

// Adds the addresses of one --join, separated by commas, to those of earlier ones (`seeds`, as the
// port takes them). False when one is no address to connect to, or is one too many.
bool addresses_add(char seeds[NET_SEEDS_BYTES_MAX], const char *text);

#endif
