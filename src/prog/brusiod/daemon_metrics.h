// Metrics for /metrics that come from outside the core: the process, disk, WAL and peer
// connections.
#ifndef BRUSIO_PROG_BRUSIOD_DAEMON_METRICS_H
#define BRUSIO_PROG_BRUSIOD_DAEMON_METRICS_H

#include "adapter/net/net_tcp.h"
#include "base/memory_account.h"
#include "store/engine/store_logged.h"
#include "base/buf.h"

struct daemon_metrics {
    const struct memory_account *memory; // borrowed
    const char *directory;
    struct store_logged *data;
    const struct net_tcp *net;
    uint64_t busy_us; // the total length of the long turns of the event loop
};

// Call it once, when the process starts.
void daemon_metrics_note_start(void);

void daemon_metrics_append(const struct daemon_metrics *metrics, struct buf *out);

#endif
