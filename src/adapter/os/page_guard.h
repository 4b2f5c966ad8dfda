// Reading a file through a memory map whose disk may fail to give a page, or that others cut short.
//
// Promise
//  1. A page that cannot be read while page_guard_run runs `work` ends `work` where it stands, and
//     not the process: in each thread for itself.
//  2. What others do with the signal (SIGBUS) outside of it stays as it was.
//
// `work` may be left at any read of the map: what it had opened is for the caller to close, if it
// can, and it must not call page_guard_run.
#ifndef BRUSIO_ADAPTER_OS_PAGE_GUARD_H
#define BRUSIO_ADAPTER_OS_PAGE_GUARD_H

#include "base/err.h"

#include <stdbool.h>

// Takes over the signal, unless that is done.
void page_guard_install(void);

// False: `work` was left, for a page could not be read.
WARN_UNUSED bool page_guard_run(void (*work)(void *context), void *context);

// Leaves the `work` of this thread, as a page that cannot be read does. Returns when there is none.
void page_guard_leave(void);

#endif
