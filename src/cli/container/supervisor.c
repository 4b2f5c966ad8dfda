#include "cli/container/supervisor.h"

#include "base/check.h"
#include "base/log.h"
#include "cli/container/programs.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    FOLLOW_INTERVAL_NS = 250 * 1000 * 1000,
    STOPPING_INTERVAL_NS = 10 * 1000 * 1000,
    TIME_LIMIT_ATTEMPTS = 60
};

// Like fork, but the child has the usual signal mask, and is killed with the supervisor.
static pid_t fork_dependent(const sigset_t *blocked)
{
    pid_t child = fork();
    if (child == 0) {
        CHECK(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0);
        CHECK(sigprocmask(SIG_UNBLOCK, blocked, NULL) == 0);
    }
    return child;
}

static bool has_applied(const char *path, const char *limit)
{
    struct buf applied;
    buf_init(&applied, SIZE_MAX);
    bool is_same = file_read(&applied, path, NULL) == ERR_OK &&
                   slice_equal(buf_slice(&applied), slice_of_text(limit));
    buf_release(&applied);
    return is_same;
}

// The cluster stores the time limit, so no setting of the node can choose it. Each value is applied
// once, because a restart must not override a limit that an operator has set since.
_Noreturn static void set_time_limit(const char *limit, const char *home)
{
    char path[FILE_PATH_BYTES_MAX];
    struct errmsg why = {""};
    if (file_path(path, NULL, "%s/applied-time-limit", home) == ERR_OK && has_applied(path, limit))
        _exit(EXIT_SUCCESS);
    const char *const command[] = {"brusio", "--json", "time-limit", limit, NULL};
    const struct program_setup setup = {STDIN_FILENO, open("/dev/null", O_WRONLY), environ};
    for (unsigned attempt = 0; attempt < TIME_LIMIT_ATTEMPTS; attempt++) {
        sleep(1);
        if (programs_run(command, &setup) != 0)
            continue;
        if (file_write(path, slice_of_text(limit), S_IRUSR | S_IWUSR, &why) != ERR_OK)
            log_line(LOG_WARNING, "the next start applies 'lua-time-limit' again: %s", why.text);
        _exit(EXIT_SUCCESS);
    }
    log_line(LOG_ERROR, "cannot apply 'lua-time-limit'; run 'brusio time-limit %s'", limit);
    _exit(EXIT_FAILURE);
}

// Returns whether the node is among the children that have ended.
static bool reap_children(pid_t node, int *status)
{
    for (pid_t ended; (ended = waitpid(-1, status, WNOHANG)) > 0;)
        if (ended == node)
            return true;
    return false;
}

int supervisor_run(char *const *daemon, struct redis_record *record, const char *time_limit,
                   const struct user_records *users, const char *home)
{
    static const int awaited[] = {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGQUIT};
    sigset_t signals;
    int status = 0;
    sigemptyset(&signals);
    for (size_t i = 0; i < sizeof awaited / sizeof *awaited; i++)
        sigaddset(&signals, awaited[i]);
    CHECK(sigprocmask(SIG_BLOCK, &signals, NULL) == 0);
    pid_t node = fork_dependent(&signals);
    if (node == 0) {
        // A terminal's Ctrl-C would otherwise arrive twice, and stop the node without a snapshot.
        (void)setsid();
        _exit((int)programs_replace_process(daemon));
    }
    if (node < 0) {
        log_line(LOG_ERROR, "cannot start %s: %s", daemon[0], strerror(errno));
        return EXIT_CODE_FAILED;
    }
    if (time_limit != NULL && fork_dependent(&signals) == 0)
        set_time_limit(time_limit, home);
    if (users->is_pending && fork_dependent(&signals) == 0)
        _exit(user_records_apply(users) ? EXIT_SUCCESS : EXIT_FAILURE);
    struct timespec interval = {.tv_nsec = FOLLOW_INTERVAL_NS};
    for (bool has_ended = false; !has_ended;) {
        int number = sigtimedwait(&signals, NULL, &interval);
        if (number == SIGTERM || number == SIGINT) // a kill may follow at any time
            interval.tv_nsec = STOPPING_INTERVAL_NS;
        if (number > 0 && number != SIGCHLD)
            (void)kill(node, number);
        has_ended = reap_children(node, &status);
        redis_record_follow(record);
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : STATUS_OF_SIGNAL + WTERMSIG(status);
}
