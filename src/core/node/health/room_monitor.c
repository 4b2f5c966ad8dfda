#include "core/node/health/room_monitor.h"

enum {
    MEASURE_INTERVAL_US = 500 * 1000,
    // If all disks fill together, the other members report a low room within this time.
    FULL_AFTER_US = 2 * 1000 * 1000
};

enum room room_monitor_tick(struct room_monitor *monitor, const struct storage *storage,
                            uint64_t now_us)
{
    if (now_us >= monitor->measure_us) {
        monitor->measure_us = now_us + MEASURE_INTERVAL_US;
        monitor->is_ample = copy_space_is_ample(storage);
    }
    if (monitor->is_ample || !storage_is_full(storage)) {
        monitor->full_since_us = 0;
        return monitor->is_ample ? ROOM_AMPLE : ROOM_LOW;
    }
    if (monitor->full_since_us == 0)
        monitor->full_since_us = now_us;
    return now_us >= monitor->full_since_us + FULL_AFTER_US ? ROOM_FULL : ROOM_LOW;
}
