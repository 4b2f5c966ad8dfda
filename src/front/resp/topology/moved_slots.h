// The slots of database 0 whose primary role this node has recently handed over while it was up.
//
// The node forwards their commands instead of redirecting them. Redis Cluster clients thus find the
// new owner by their periodic refresh, and are not sent to a node that they still regard as down.
#ifndef BRUSIO_FRONT_RESP_TOPOLOGY_MOVED_SLOTS_H
#define BRUSIO_FRONT_RESP_TOPOLOGY_MOVED_SLOTS_H

#include "front/resp/connection/resp.h"
#include "wire/slot_set.h"

// A zeroed struct is empty.
struct moved_slots {
    bool had_one_primary;
    struct slot_set owned;
    uint32_t forwarded_until_s[SLOTS];
};

// Call it for each new cluster map.
void moved_slots_on_map(struct resp *resp);
bool moved_slots_include(const struct resp *resp, uint16_t slot);

#endif
