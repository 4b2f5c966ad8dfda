// Logs the signal, the release, the last command's name and the stack when the process crashes.
//
// Invariants
//  1. A report contains no keys, values or other arguments.
//  2. The process then dies as it would have without the report, so core dumps and sanitizers work.
//  3. A report that hangs delays the death by only a moment.
#ifndef BRUSIO_PROG_BRUSIOD_CRASH_REPORT_H
#define BRUSIO_PROG_BRUSIOD_CRASH_REPORT_H

#include "host/host.h"
#include "prog/brusiod/exit_notifier.h"

// Call it before a store opens, so that page_guard.h sees the signals first.
void crash_report_install(void);

// Borrows the host whose last command is reported, and the notifier that reports which write was
// running (rule 91). Pass NULL for the host before it is freed.
void crash_report_set_host(const struct host *host, const struct exit_notifier *notifier);

#endif
