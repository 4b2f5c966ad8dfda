// Implements front/resp/connection/resp_process.h for the daemon.
//
// A save or SYNC runs `brusio export` as a child process, which reads a snapshot through the node's
// HTTP port. That keeps one encoder of RDB files, and its work off the event loop.
#ifndef BRUSIO_PROG_BRUSIOD_REDIS_PROCESS_H
#define BRUSIO_PROG_BRUSIOD_REDIS_PROCESS_H

#include "prog/brusiod/daemon_options.h"

#include <sys/types.h>

struct exporter {
    pid_t pid;  // 0 unless it runs
    int errors; // an anonymous file with its standard error, while it runs
};

enum { REDIS_EXPORTS_MAX = 4 };

// The pointers are borrowed. The other fields start zeroed.
struct redis_process {
    const struct daemon_options *options;
    const char *token; // the root token in effect
    uint16_t http_port;
    struct exporter save;
    bool is_exporting[REDIS_EXPORTS_MAX]; // each export for SYNC has a number, which names its file
};

// The result borrows `process`.
struct resp_process redis_process_port(struct redis_process *process);
// Cancels a running save, which leaves the previous file.
void redis_process_release(struct redis_process *process);

#endif
