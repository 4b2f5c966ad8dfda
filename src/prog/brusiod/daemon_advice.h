// What an operator is told when a node does not get on: once for each reason, and what to do.
#ifndef BRUSIO_PROG_BRUSIOD_DAEMON_ADVICE_H
#define BRUSIO_PROG_BRUSIOD_DAEMON_ADVICE_H

#include "prog/brusiod/daemon_options.h"
#include "host/host.h"

struct daemon_advice {
    bool is_new; // the directory held no node before
    uint64_t begun_ms;
    bool is_alone_told;
    uint64_t full_told_ms; // 0: there was room since
};

// To be asked in each turn of the loop until the node serves. `met`: it has reached another node.
void daemon_advise(struct daemon_advice *advice, const struct daemon_options *options,
                   const struct host *host, bool met, uint64_t now_ms);

// To be asked now and then: says what is full when users' writes are refused for it, and when they
// no longer are.
void daemon_advise_on_room(struct daemon_advice *advice, const struct host *host, uint64_t now_ms);

// Once a new node serves: another member, down, at the same address is most likely what this one
// was before its directory was empty.
void daemon_advise_on_twin(const struct daemon_advice *advice, const struct host *host);

// What to do about what has ended the node (host_failure), to follow its sentence.
const char *daemon_advise_after(enum err failure);

#endif
