// Log messages that explain why a node is stuck and what the operator can do. Each is logged once.
#ifndef BRUSIO_PROG_BRUSIOD_DAEMON_ADVICE_H
#define BRUSIO_PROG_BRUSIOD_DAEMON_ADVICE_H

#include "prog/brusiod/daemon_options.h"
#include "host/host.h"

struct daemon_advice {
    bool is_new; // the data directory was empty at startup
    uint64_t begun_ms;
    bool is_alone_told;
    uint64_t full_told_ms; // when "store is full" was logged; 0 if the store is not full
};

// Warns if the node cannot find its cluster. Call it in every iteration of the event loop until the
// node serves requests. `met` is true once it has connected to another node.
void daemon_advise(struct daemon_advice *advice, const struct daemon_options *options,
                   const struct host *host, bool met, uint64_t now_ms);

// Logs when writes start or stop being refused for lack of space. Call it periodically.
void daemon_advise_on_space(struct daemon_advice *advice, const struct host *host, uint64_t now_ms);

// Call it when the node starts serving. It warns if this node is new and has the address of a
// member that is down, which usually means that the member's data directory was lost or is not
// mounted.
void daemon_advise_on_reused_address(const struct daemon_advice *advice, const struct host *host);

// Returns advice for a fatal error from host_failure, to be logged after the error's description.
const char *daemon_advise_after(enum err failure);

#endif
