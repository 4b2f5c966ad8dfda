// One request to one endpoint, over libcurl.
//
// Promise: it ends within `timeout_ms`, but for an answer that goes on, and at once when an
// interrupt is seen. A request is sent once: what became of one without an answer is not known.
#ifndef BRUSIO_CLI_CLIENT_TRANSFER_H
#define BRUSIO_CLI_CLIENT_TRANSFER_H

#include "cli/client/client.h"

enum transfer_end {
    TRANSFER_ANSWERED,
    TRANSFER_UNSENT,     // nothing of the request was sent
    TRANSFER_UNANSWERED, // it was sent, in part at least
    TRANSFER_NO_ADDRESS, // the endpoint is none
    TRANSFER_TOO_LARGE,  // the answer is
};

struct transfer {
    void *multi; // borrowed; keeps connections
    long timeout_ms;
    // Asked when nothing has come for a while, ever more seldom: false ends the exchange. May be
    // NULL.
    bool (*goes_on)(void *context);
    void *context;
    // Of an exchange without an answer:
    const char *reason; // static
    bool timed_out;
};

// How any request goes to a node: directly, and over TLS only to one that BRUSIO_CA_FILE, or else
// the system, vouches for. `curl` is libcurl's handle.
void transfer_set_way(void *curl);

enum transfer_end transfer_run(struct transfer *transfer, const struct target *target, size_t at,
                               const struct request *request, struct answer *answer);

#endif
