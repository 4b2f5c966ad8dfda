// Runs a command under a deadline that is enforced even if this process is killed or suspended.
//
//     this process --socket--> supervisor --> command --> its descendants
//
// The command stays in the process group of this process, so the terminal, Ctrl-C, Ctrl-Z and
// pipelines work as they would without a supervisor. The supervisor has its own process group and
// blocks all signals, so signals that are sent to the job do not affect it.
//
// To stop the job, the supervisor sends SIGTERM to every descendant, and later SIGKILL. It does so
//  1. when the deadline is not extended in time;
//  2. when this process exits or is killed;
//  3. when the command exits and leaves processes behind. If the command exited by itself,
//     processes that have started their own session (daemons) keep running.
// If the supervisor is killed, this process kills the job instead.
//
// A process that runs as another user, such as a child of sudo, may be impossible to signal. The
// supervisor then waits for it to exit.
#ifndef BRUSIO_CLI_UTIL_JOB_H
#define BRUSIO_CLI_UTIL_JOB_H

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

// Both times are on the clock of job_now_ms.
struct job_deadline {
    uint64_t terminate_ms; // when the job gets SIGTERM
    uint64_t kill_ms;      // when the job gets SIGKILL
};

struct job {
    pid_t supervisor;
    int socket;
};

struct job_result {
    int status;           // the command's exit code, or 128 plus the signal that killed it
    bool missed_deadline; // the deadline passed before the command exited
};

// Returns the time of a monotonic clock that keeps running while the machine is suspended.
uint64_t job_now_ms(void);

// Starts `arguments`, a NULL-terminated argument vector. A process can run only one job at a time.
// After this call, a SIGTERM, SIGHUP or SIGINT to this process sends SIGTERM to the job, and a
// second such signal sends SIGKILL. Ctrl-C is not forwarded, because the terminal sends it to the
// command too. Returns ERR_IO if the supervisor cannot be started.
WARN_UNUSED enum err job_start(struct job *job, char *const *arguments,
                               struct job_deadline deadline, struct errmsg *detail);

// Replaces the deadline at which the job's processes are stopped. This cannot revive a job that has
// already missed its deadline.
void job_set_deadline(const struct job *job, struct job_deadline deadline);

// Waits until the job is over, but not past `until_ms`. Returns true and fills `out` when all its
// processes have exited; `job` must not be used after that.
bool job_wait(struct job *job, uint64_t until_ms, struct job_result *out);

#endif
