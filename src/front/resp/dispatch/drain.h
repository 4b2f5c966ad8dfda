// Lets the commands of Redis clients finish before a node leaves the cluster (rule 102).
//
// A node cannot write after its handover or its removal, or after other nodes have stopped and left
// too few. Before each of these, it holds the commands that would suffer, and waits for those that
// have begun. The members coordinate this in their health reports (core/fitness/health.h).
//
// Invariants
//  1. A stop or a removal waits for at most PENDING_POP_TIMEOUT_MS.
//  2. Another node's stop holds commands only if they could not be confirmed without that node.
//  3. A removal that does not take place holds commands for at most twice the time of 1.
//
// This module closes no connection. A held command waits until the hold ends or the node exits.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_DRAIN_H
#define BRUSIO_FRONT_RESP_DISPATCH_DRAIN_H

#include "front/resp/connection/resp.h"

// Each time is the end of a wait, or 0 while there is none.
struct drain {
    uint64_t stop_us;
    uint64_t removal_us;
};

// Begins a planned stop. This call or a later drain_update calls host_stop.
void drain_begin_stop(struct drain *drain, struct resp *resp);
// Call it periodically.
void drain_update(struct drain *drain, struct resp *resp);

#endif
