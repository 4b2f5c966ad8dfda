// Runs a node in place of Redis as a child process, and follows the snapshots that it writes.
//
// The node writes its last snapshot as it stops, so only its parent can still act on that one. The
// supervisor forwards signals, reaps orphans, and does not restart the node.
#ifndef BRUSIO_CLI_CONTAINER_SUPERVISOR_H
#define BRUSIO_CLI_CONTAINER_SUPERVISOR_H

#include "cli/container/redis_record.h"
#include "cli/container/user_records.h"

// `daemon` is the command line of brusiod. `time_limit` is NULL, or is passed to `brusio
// time-limit` once the node serves, unless a file in `home` records it as applied. Pending `users`
// are applied then too. Returns the node's exit status, as a shell would report it.
int supervisor_run(char *const *daemon, struct redis_record *record, const char *time_limit,
                   const struct user_records *users, const char *home);

#endif
