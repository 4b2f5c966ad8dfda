// Reads the remote-access settings from aMule's configuration file, amule.conf.
//
// The parser accepts arbitrary bytes. Missing or invalid settings get aMule's defaults. The slices
// in struct mule_config point into the parsed text.
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_MULE_CONFIG_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_MULE_CONFIG_H

#include "base/slice.h"

struct mule_config {
    bool takes_connections; // External Connections (EC) are enabled
    uint64_t port;          // aMule's port for External Connections
    struct slice address;   // aMule's listen address; empty for all interfaces
    struct slice password;  // MD5 of aMule's password in hexadecimal; empty if not set
    bool has_rest;          // amuleapi, aMule's REST server, is enabled
    bool needs_rest;        // aMule's login scheme is too new for brusio's EC client
    uint64_t rest_port;
    struct slice rest_address; // the address that amuleapi binds to; empty if not set
};

void mule_config_read(struct slice text, struct mule_config *out);

#endif
