// The Redis Cluster address of each member. A member that has such an address broadcasts it after
// each new cluster map, and repeats it at intervals that grow from one second to eight.
//
// An address is returned only if it came from the member's current process, as listed in the
// cluster map. Just after a start no addresses are known, and callers must handle that.
#ifndef BRUSIO_CORE_NODE_REDIS_ADDRESSES_H
#define BRUSIO_CORE_NODE_REDIS_ADDRESSES_H

#include "core/map/agreement.h"

struct redis_address {
    uint64_t store_id;
    uint64_t incarnation;
    char address[ADDRESS_BYTES_MAX + 1]; // "host:port"
};

struct redis_addresses {
    char own[ADDRESS_BYTES_MAX + 1]; // empty if this node has no Redis Cluster address
    // time of the last broadcast of `own`; 0 if there was none since the last cluster map
    uint64_t told_us;
    uint64_t interval_us;                      // until the next broadcast
    struct redis_address heard[NODES_MAX + 1]; // indexed by node id
};

// Copies `own`, which may be NULL. It must not exceed ADDRESS_BYTES_MAX, or the process aborts.
void redis_addresses_init(struct redis_addresses *addresses, const char *own);

void redis_addresses_on_map(struct redis_addresses *addresses, struct effects *effects);
void redis_addresses_tick(struct redis_addresses *addresses, const struct agreement *agreement,
                          struct effects *effects);

// Records the Redis Cluster address that a member advertised. An invalid address is ignored.
void redis_addresses_record(struct redis_addresses *addresses, const struct map_node *from,
                            struct slice address);

// Returns the member's Redis Cluster address, or NULL if it is unknown. The string is valid until
// the member advertises another address.
const char *redis_addresses_find(const struct redis_addresses *addresses,
                                 const struct agreement *agreement, node_id node);

#endif
