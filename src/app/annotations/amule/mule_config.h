// What aMule's own configuration (amule.conf) says of how programs reach it.
//
// Promise: total over any bytes; what it does not say is aMule's default.
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_MULE_CONFIG_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_MULE_CONFIG_H

#include "base/slice.h"

struct mule_config {
    bool takes_connections; // External Connections are allowed
    uint64_t port;          // of these
    struct slice address;   // where it listens for them; borrowed, nothing for all addresses
    struct slice password;  // MD5 in hexadecimal digits; borrowed, nothing for none
    bool has_rest;          // it runs amuleapi
    bool needs_rest;        // it takes logins that we cannot make
    uint64_t rest_port;
    struct slice rest_address; // the address that amuleapi binds to; borrowed, empty if not set
};

void mule_config_read(struct slice text, struct mule_config *out);

#endif
