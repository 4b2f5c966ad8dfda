// Sends signals to all processes that descend from the calling process.
//
// A process group is not enough for this, because shells with job control, timeout(1) and many
// other programs put their children into new groups. The descendants are found in /proc instead.
#ifndef BRUSIO_CLI_UTIL_DESCENDANTS_H
#define BRUSIO_CLI_UTIL_DESCENDANTS_H

#include <stddef.h>

enum descendants_scope {
    DESCENDANTS_ALL,
    DESCENDANTS_IN_SESSION, // skips processes that have called setsid(), such as daemons
};

// Makes the calling process a subreaper. Orphaned descendants then become its children, instead of
// children of init, and can still be found.
void descendants_adopt_orphans(void);

// Sends `signal` to the descendants and returns how many there are, including zombies. Signal 0
// only counts them. A process that is forked during the call can be missed, so a caller that needs
// all of them to exit repeats the call.
size_t descendants_signal(enum descendants_scope scope, int signal);

#endif
