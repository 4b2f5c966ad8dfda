#include "cli/util/process.h"

#include "base/check.h"
#include "cli/util/file.h"
#include "cli/util/interrupt.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    STAT_BYTES_MAX = 4096,
    THREADS_FIELD = 20,
    START_TIME_FIELD = 22,
    POLL_MS = 20,
    KILLED_WAIT_MS = 10000
};

bool process_parse_stat(const char *stat, char *state, uint64_t *start_time)
{
    // The second field is the program's name in parentheses, and may itself hold blanks and
    // parentheses.
    const char *at = strrchr(stat, ')');
    if (at == NULL || at[1] != ' ' || at[2] == '\0')
        return false;
    at += 2;
    *state = *at;
    for (int field = 3; field < START_TIME_FIELD; field++) {
        at = strchr(at, ' ');
        if (at == NULL)
            return false;
        at++;
        // Its first thread is a zombie before the others have ended and given up files and ports.
        if (field + 1 == THREADS_FIELD && *state == 'Z' && strtoul(at, NULL, 10) > 1)
            *state = 'R';
    }
    char *end;
    errno = 0;
    *start_time = strtoull(at, &end, 10);
    return end != at && errno == 0;
}

// A small file of /proc as text; "" when it cannot be read.
static void read_text(const char *path, char *text, size_t text_bytes)
{
    struct buf bytes;
    buf_init(&bytes, text_bytes - 1);
    if (file_read(&bytes, path, NULL) != ERR_OK)
        buf_clear(&bytes);
    if (bytes.length > 0)
        memcpy(text, bytes.bytes, bytes.length);
    text[bytes.length] = '\0';
    text[strcspn(text, "\n")] = '\0';
    buf_release(&bytes);
}

static bool read_stat(pid_t pid, char *state, uint64_t *start_time)
{
    char path[64];
    char text[STAT_BYTES_MAX];
    snprintf(path, sizeof path, "/proc/%ld/stat", (long)pid);
    read_text(path, text, sizeof text);
    return process_parse_stat(text, state, start_time);
}

static void read_boot_id(char boot_id[BOOT_ID_BYTES])
{
    read_text("/proc/sys/kernel/random/boot_id", boot_id, BOOT_ID_BYTES);
}

enum process_state process_state(const struct process *process)
{
    char state;
    uint64_t start_time;
    char boot_id[BOOT_ID_BYTES];
    if (process->pid <= 0 || !read_stat(process->pid, &state, &start_time))
        return PROCESS_ENDED;
    read_boot_id(boot_id);
    if (start_time != process->start_time || strcmp(boot_id, process->boot_id) != 0 ||
        state == 'Z' || state == 'X')
        return PROCESS_ENDED;
    return state == 'T' || state == 't' ? PROCESS_FROZEN : PROCESS_RUNS;
}

bool process_running(const struct process *process)
{
    return process_state(process) != PROCESS_ENDED;
}

// Starts the program in a session of its own. Returns 0 or the error number.
static int spawn_detached(char *const *arguments, int log, pid_t *child)
{
    sigset_t blocked, defaults;
    sigemptyset(&blocked);
    sigemptyset(&defaults);
    sigaddset(&defaults, SIGPIPE);
    sigaddset(&defaults, SIGINT);
    // The child must not keep the descriptors that this process has inherited, and musl has no file
    // action that closes them all.
    if (syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) != 0)
        return errno;
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t actions;
    CHECK(posix_spawnattr_init(&attributes) == 0 &&
          posix_spawnattr_setsigmask(&attributes, &blocked) == 0 &&
          posix_spawnattr_setsigdefault(&attributes, &defaults) == 0 &&
          posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK |
                                                    POSIX_SPAWN_SETSIGDEF) == 0);
    CHECK(posix_spawn_file_actions_init(&actions) == 0 &&
          posix_spawn_file_actions_adddup2(&actions, log, STDOUT_FILENO) == 0 &&
          posix_spawn_file_actions_adddup2(&actions, log, STDERR_FILENO) == 0 &&
          posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0) == 0);
    int reason = posix_spawn(child, arguments[0], &actions, &attributes, arguments, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return reason;
}

enum err process_spawn(struct process *process, char *const *arguments, const char *log_path,
                       struct errmsg *detail)
{
    *process = (struct process){0};
    int log = open(log_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (log < 0)
        return errmsg_set(detail, ERR_IO, "cannot open %s: %s", log_path, strerror(errno));
    pid_t child = 0;
    int reason = spawn_detached(arguments, log, &child);
    close(log);
    if (reason != 0)
        return errmsg_set(detail, ERR_IO, "cannot run %s: %s", arguments[0], strerror(reason));
    // An unreaped child keeps its /proc entry, so its start time can be read even if it ends at
    // once.
    char state;
    if (!read_stat(child, &state, &process->start_time)) {
        kill(child, SIGKILL);
        waitpid(child, NULL, 0);
        return errmsg_set(detail, ERR_IO, "cannot read /proc/%ld/stat", (long)child);
    }
    process->pid = child;
    read_boot_id(process->boot_id);
    return ERR_OK;
}

void process_signal(const struct process *process, int signal)
{
    if (process->pid <= 0)
        return;
    // The descriptor holds on to one process: if that is ours after it was opened, it stays ours,
    // even when the pid is given to another between the look and the signal. Only glibc 2.36 and
    // later have wrappers for the two system calls.
    int descriptor = (int)syscall(SYS_pidfd_open, process->pid, 0);
    bool kernel_is_old = descriptor < 0 && errno == ENOSYS;
    if (process_running(process)) {
        if (descriptor >= 0)
            syscall(SYS_pidfd_send_signal, descriptor, signal, NULL, 0);
        else if (kernel_is_old)
            kill(process->pid, signal);
    }
    if (descriptor >= 0)
        close(descriptor);
}

// A running process gets no SIGCONT, because it may already be exiting. That signal would cancel
// the stop for which LeakSanitizer waits during the exit, and the process would hang.
void process_terminate(const struct process *process)
{
    bool is_frozen = process_state(process) == PROCESS_FROZEN;
    process_signal(process, SIGTERM);
    if (is_frozen)
        process_signal(process, SIGCONT);
}

bool process_wait(const struct process *process, uint64_t limit_ms)
{
    uint64_t end_ms = interrupt_now_ms() + limit_ms;
    while (process_running(process)) {
        if (interrupt_now_ms() >= end_ms)
            return false;
        interrupt_sleep(POLL_MS);
    }
    return true;
}

enum err process_stop(const struct process *process, uint64_t grace_ms, bool *forced,
                      struct errmsg *detail)
{
    process_signal(process, SIGTERM);
    bool ended = process_wait(process, grace_ms);
    if (forced != NULL)
        *forced = !ended;
    if (!ended) {
        process_signal(process, SIGKILL);
        ended = process_wait(process, KILLED_WAIT_MS);
    }
    return ended ? ERR_OK
                 : errmsg_set(detail, ERR_TIMEOUT, "process %ld did not exit", (long)process->pid);
}

bool process_reap(const struct process *process, char *how, size_t how_bytes)
{
    int status;
    if (process->pid <= 0 || waitpid(process->pid, &status, WNOHANG) != process->pid)
        return false;
    if (WIFSIGNALED(status))
        snprintf(how, how_bytes, "signal %d", WTERMSIG(status));
    else
        snprintf(how, how_bytes, "exit code %d", WEXITSTATUS(status));
    return true;
}
