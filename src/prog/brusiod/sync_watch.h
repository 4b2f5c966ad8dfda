// Passes the typical duration of the WAL's fsyncs to the node, which reports it to all members.
#ifndef BRUSIO_PROG_BRUSIOD_SYNC_WATCH_H
#define BRUSIO_PROG_BRUSIOD_SYNC_WATCH_H

#include "core/node/sync_times.h"
#include "host/host.h"
#include "store/engine/store_logged.h"

struct sync_watch {
    uint64_t sample_ms; // time of the next sample
    uint64_t reported_us;
    struct sync_times times;
};

// Takes a sample, at most twice per second. Call it in every iteration of the event loop.
void sync_watch_poll(struct sync_watch *watch, struct host *host, const struct store_logged *store,
                     uint64_t now_ms);

#endif
