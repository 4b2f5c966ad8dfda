// The second phase of `brusio import --follow`: it shows the lag, and finishes on request.
//
// The request is SIGUSR1, or Enter on a terminal. It takes effect once everything is applied that
// the source has sent, and the source has had no write for a moment.
#ifndef BRUSIO_CLI_BACKUP_FOLLOW_LOOP_H
#define BRUSIO_CLI_BACKUP_FOLLOW_LOOP_H

#include "cli/backup/follower.h"

// From now on, SIGUSR1 is remembered instead of ending the process.
void follow_loop_catch_signal(void);

// Returns ERR_OK when the copy is complete.
WARN_UNUSED enum err follow_loop_run(struct follower *follower, struct errmsg *detail);

#endif
