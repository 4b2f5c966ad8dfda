// Logs the damage that the node finds in its data store, and its repairs.
#ifndef BRUSIO_PROG_BRUSIOD_DAMAGE_WATCH_H
#define BRUSIO_PROG_BRUSIOD_DAMAGE_WATCH_H

#include "host/host.h"

struct damage_watch {
    uint64_t event_count; // of the events that have been logged
    uint64_t unrepaired_pairs;
};

// The host must have a cluster map.
void damage_watch_poll(struct damage_watch *watch, const struct host *host);

#endif
