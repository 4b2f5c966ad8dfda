// Says in the log when the time of day of this machine cannot be right, and when it is again.
//
// Promise: one line when that begins, with what to do, and one when it ends; one line for a jump of
// a clock that cannot be compared with any other.
#ifndef BRUSIO_PROG_BRUSIOD_CLOCK_WATCH_H
#define BRUSIO_PROG_BRUSIOD_CLOCK_WATCH_H

#include "host/host.h"

struct clock_watch {
    uint64_t look_ms; // not before
    bool is_wrong;    // and that was said
    int64_t jump_ms;  // the last one that was seen
};

// In each turn of the loop.
void clock_watch_look(struct clock_watch *watch, const struct host *host, uint64_t now_ms);

#endif
