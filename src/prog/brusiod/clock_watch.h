// Logs when the system clock disagrees with other nodes.
//
// It writes one line when the skew is detected and one when it ends. If there is no other node to
// compare with, it writes one line for each jump of the clock.
#ifndef BRUSIO_PROG_BRUSIOD_CLOCK_WATCH_H
#define BRUSIO_PROG_BRUSIOD_CLOCK_WATCH_H

#include "host/host.h"

struct clock_watch {
    uint64_t look_ms; // time of the next check
    bool is_wrong;    // a clock skew has been logged and has not ended
    int64_t jump_ms;  // size of the last clock jump that was seen
};

// Checks the system clock, at most once per second. Call it in every iteration of the event loop.
void clock_watch_poll(struct clock_watch *watch, const struct host *host, uint64_t now_ms);

#endif
