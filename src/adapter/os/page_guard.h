// Turns SIGBUS into an error return. Reading a memory-mapped file raises that signal if the disk
// fails or another process truncates the file. SIGSEGV, which a damaged offset in the file can
// cause, is treated in the same way.
//
// Guarantees
//  1. A SIGBUS inside page_guard_run aborts `work` instead of the process. Each thread is guarded
//     independently.
//  2. A SIGBUS outside page_guard_run goes to the previously installed handler.
//
// `work` can be aborted at any read of the mapping, so the caller must release whatever `work` had
// opened. `work` must not call page_guard_run.
#ifndef BRUSIO_ADAPTER_OS_PAGE_GUARD_H
#define BRUSIO_ADAPTER_OS_PAGE_GUARD_H

#include "base/err.h"

#include <stdbool.h>

// Installs the signal handler, unless it is already installed.
void page_guard_install(void);

// Runs `work`. Returns false if it was aborted because a memory-mapped page could not be read.
WARN_UNUSED bool page_guard_run(void (*work)(void *context), void *context);

// Aborts the function that page_guard_run is running on this thread, as an unreadable memory-mapped
// page would. Returns normally if the thread is not inside page_guard_run.
void page_guard_leave(void);

#endif
