// Classifies this node's free space for its status report (rule 80).
#ifndef BRUSIO_CORE_NODE_HEALTH_ROOM_MONITOR_H
#define BRUSIO_CORE_NODE_HEALTH_ROOM_MONITOR_H

#include "core/strong/catch_up/copy_space.h"

struct room_monitor {
    uint64_t full_since_us; // 0 if the store is not full
    uint64_t measure_us;    // when `is_ample` is next computed, which visits every slot
    bool is_ample;
};

// Call this several times per second.
enum room room_monitor_tick(struct room_monitor *monitor, const struct storage *storage,
                            uint64_t now_us);

#endif
