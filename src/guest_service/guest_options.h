// The daemon's settings that concern the guest port. All strings are borrowed.
#ifndef BRUSIO_GUEST_SERVICE_GUEST_OPTIONS_H
#define BRUSIO_GUEST_SERVICE_GUEST_OPTIONS_H

#include "adapter/net/net_address.h"
#include "port/store.h"

struct guest_options {
    const char *data_directory;
    bool roams; // the node is not a member
    bool is_guest;
    const char *guest_listen;     // NULL: no guest port
    uint16_t usual_port;          // tried before a free one if `guest_listen` has port 0; or 0
    const char *guest_advertised; // NULL: `reached`, with the port that the listener gets
    struct net_address reached;   // `guest_listen` with a wildcard host replaced, if possible
    uint16_t beacon_port;         // 0: no beacons
    const char *beacon_address;   // NULL: the broadcast address of each network
    enum durability durability;
    uint64_t store_bytes_max;
};

#endif
