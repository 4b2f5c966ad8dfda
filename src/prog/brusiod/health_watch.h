// Logs when a member's disk becomes slow or a link between two members breaks, and when the fault
// ends. These faults are logged even if no node can be excluded because of them.
#ifndef BRUSIO_PROG_BRUSIOD_HEALTH_WATCH_H
#define BRUSIO_PROG_BRUSIOD_HEALTH_WATCH_H

#include "host/host.h"

struct health_watch {
    uint64_t check_ms;   // time of the next check
    node_set slow_disks; // as logged
    // By node id: the broken links to nodes with higher ids, as last seen and as logged.
    node_set seen_links[NODES_MAX + 1];
    node_set logged_links[NODES_MAX + 1];
};

// Checks the health reports, at most twice per second. Call it in every iteration of the event
// loop.
void health_watch_poll(struct health_watch *watch, const struct host *host, uint64_t now_ms);

#endif
