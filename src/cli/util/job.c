#include "cli/util/job.h"

#include "cli/util/descendants.h"
#include "cli/util/interrupt.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum {
    JOB_POLL_MS = 20,
    WAIT_MS_MAX = 1000, // the longest poll(); poll's timer stops while the machine is suspended
    GRACE_MS = 10000,   // between SIGTERM and SIGKILL, unless the deadline comes first
    DETACH_MS = 200,    // time for a daemon to call setsid() after its parent has exited
    REPEAT_MS = 1000,   // signals this close together count as one: timeout(1) sends two
    STATUS_NOT_RUN = 127,
    STATUS_SIGNAL = 128,
};

#define NEVER UINT64_MAX

// The one-byte message that tells the supervisor process to stop the job. The parent's only other
// message is a new struct job_deadline. The supervisor sends back one struct job_result and exits.
static const char stop_request = 0;

static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

uint64_t job_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

// --- the supervisor process

struct supervisor {
    int socket;    // -1 after the parent has exited
    pid_t command; // 0 after the command has exited
    struct job_deadline deadline;
    enum descendants_scope scope;
    uint64_t terminate_ms; // when SIGTERM is or was sent; NEVER while the job may run
    uint64_t kill_ms;      // when SIGKILL is due for a reason other than the deadline
    bool is_terminated;    // SIGTERM was sent
    struct job_result result;
};

static _Noreturn void exec_command(char *const *arguments, pid_t supervisor, const sigset_t *mask)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != supervisor)
        _exit(STATUS_NOT_RUN);
    interrupt_end();
    sigprocmask(SIG_SETMASK, mask, NULL);
    execvp(arguments[0], arguments);
    fprintf(stderr, "brusio: cannot run %s: %s\n", arguments[0], strerror(errno));
    _exit(STATUS_NOT_RUN);
}

static void schedule_stop(struct supervisor *supervisor, uint64_t terminate_ms, uint64_t kill_ms)
{
    supervisor->terminate_ms = earlier(supervisor->terminate_ms, terminate_ms);
    supervisor->kill_ms = earlier(supervisor->kill_ms, kill_ms);
}

// Waits briefly for a message from the supervisor's parent process, and applies it.
static void receive(struct supervisor *supervisor)
{
    struct pollfd ready = {.fd = supervisor->socket, .events = POLLIN};
    struct job_deadline deadline;
    if (poll(&ready, 1, JOB_POLL_MS) <= 0)
        return;
    ssize_t length = recv(supervisor->socket, &deadline, sizeof deadline, 0);
    uint64_t now_ms = job_now_ms();
    if (length == sizeof deadline) {
        supervisor->deadline = deadline;
    } else if (length == sizeof stop_request) {
        bool is_repeated =
            supervisor->is_terminated && now_ms >= supervisor->terminate_ms + REPEAT_MS;
        schedule_stop(supervisor, now_ms, is_repeated ? now_ms : NEVER);
    } else {
        supervisor->socket = -1;
        schedule_stop(supervisor, now_ms, now_ms + GRACE_MS);
    }
}

// Collects the children that have exited. Returns false if no child is left.
static bool reap(struct supervisor *supervisor)
{
    int status;
    pid_t child;
    while ((child = waitpid(-1, &status, WNOHANG)) > 0) {
        if (child != supervisor->command)
            continue;
        uint64_t now_ms = job_now_ms();
        supervisor->command = 0;
        supervisor->result.status =
            WIFEXITED(status) ? WEXITSTATUS(status) : STATUS_SIGNAL + WTERMSIG(status);
        if (WIFEXITED(status) && supervisor->terminate_ms == NEVER)
            supervisor->scope = DESCENDANTS_IN_SESSION;
        schedule_stop(supervisor, now_ms + DETACH_MS, now_ms + GRACE_MS);
    }
    return child == 0;
}

static void send_due_signals(struct supervisor *supervisor)
{
    uint64_t now_ms = job_now_ms();
    if (now_ms >= supervisor->deadline.terminate_ms) {
        supervisor->result.missed_deadline |= supervisor->command != 0;
        schedule_stop(supervisor, now_ms, supervisor->deadline.kill_ms);
    }
    if (now_ms >= supervisor->kill_ms) {
        // Kill the command directly too, because descendants_signal finds nothing without /proc.
        if (supervisor->command != 0)
            kill(supervisor->command, SIGKILL);
        descendants_signal(supervisor->scope, SIGKILL);
    } else if (now_ms >= supervisor->terminate_ms && !supervisor->is_terminated) {
        supervisor->is_terminated = true;
        descendants_signal(supervisor->scope, SIGTERM);
        descendants_signal(supervisor->scope, SIGCONT); // a suspended process cannot handle SIGTERM
    }
}

static bool only_daemons_are_left(const struct supervisor *supervisor)
{
    return supervisor->scope == DESCENDANTS_IN_SESSION &&
           descendants_signal(DESCENDANTS_IN_SESSION, 0) == 0;
}

// Runs with all signals blocked. `mask` is the signal mask for the command.
static _Noreturn void supervise(int socket, char *const *arguments, struct job_deadline deadline,
                                const sigset_t *mask)
{
    struct supervisor supervisor = {.socket = socket,
                                    .deadline = deadline,
                                    .terminate_ms = NEVER,
                                    .kill_ms = NEVER,
                                    .result.status = STATUS_NOT_RUN};
    pid_t self = getpid();
    prctl(PR_SET_NAME, "job-supervisor"); // `killall -9 brusio` must not match this process
    descendants_adopt_orphans();
    supervisor.result.missed_deadline = job_now_ms() >= deadline.terminate_ms;
    if (!supervisor.result.missed_deadline) {
        supervisor.command = fork();
        if (supervisor.command == 0)
            exec_command(arguments, self, mask);
        if (supervisor.command < 0)
            fprintf(stderr, "brusio: cannot run %s: %s\n", arguments[0], strerror(errno));
    }
    setpgid(0, 0);
    while (reap(&supervisor) && !only_daemons_are_left(&supervisor)) {
        send_due_signals(&supervisor);
        receive(&supervisor);
    }
    send(socket, &supervisor.result, sizeof supervisor.result, MSG_NOSIGNAL);
    _exit(0);
}

// --- the parent process

// The socket to the running job's supervisor process, or -1.
static volatile sig_atomic_t signal_socket = -1;

static void forward_signal(int signal, siginfo_t *info, void *context)
{
    (void)context;
    int saved_errno = errno;
    bool is_from_keyboard = info->si_code == SI_KERNEL && signal != SIGHUP;
    if (!is_from_keyboard)
        send(signal_socket, &stop_request, sizeof stop_request, MSG_NOSIGNAL | MSG_DONTWAIT);
    errno = saved_errno;
}

static void forward_signals(int socket)
{
    struct sigaction action = {.sa_sigaction = forward_signal, .sa_flags = SA_SIGINFO};
    struct sigaction hangup;
    signal_socket = socket;
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGQUIT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) // respect nohup
        sigaction(SIGHUP, &action, NULL);
}

enum err job_start(struct job *job, char *const *arguments, struct job_deadline deadline,
                   struct errmsg *detail)
{
    int sockets[2];
    sigset_t all;
    sigset_t mask;
    enum err e = ERR_OK;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0)
        return errmsg_set(detail, ERR_IO, "cannot run %s: %s", arguments[0], strerror(errno));
    descendants_adopt_orphans();
    signal(SIGCHLD, SIG_DFL); // waitpid returns no status while SIGCHLD is ignored
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &mask);
    *job = (struct job){.supervisor = fork(), .socket = sockets[0]};
    if (job->supervisor == 0) {
        close(sockets[0]);
        supervise(sockets[1], arguments, deadline, &mask);
    }
    if (job->supervisor < 0) {
        e = errmsg_set(detail, ERR_IO, "cannot run %s: %s", arguments[0], strerror(errno));
        close(sockets[0]);
    } else {
        forward_signals(job->socket);
        if (interrupt_seen()) // a signal arrived before forwarding was set up
            send(job->socket, &stop_request, sizeof stop_request, MSG_NOSIGNAL);
        interrupt_clear();
    }
    close(sockets[1]);
    sigprocmask(SIG_SETMASK, &mask, NULL);
    return e;
}

void job_set_deadline(const struct job *job, struct job_deadline deadline)
{
    send(job->socket, &deadline, sizeof deadline, MSG_NOSIGNAL | MSG_DONTWAIT);
}

// Kills the job's processes, which became children of this process when the supervisor died.
static void kill_orphans(void)
{
    while (descendants_signal(DESCENDANTS_ALL, SIGKILL) > 0) {
        interrupt_sleep(JOB_POLL_MS);
        while (waitpid(-1, NULL, WNOHANG) > 0)
            continue;
    }
}

bool job_wait(struct job *job, uint64_t until_ms, struct job_result *out)
{
    struct pollfd ready = {.fd = job->socket, .events = POLLIN};
    uint64_t now_ms = job_now_ms();
    uint64_t wait_ms = until_ms > now_ms ? earlier(until_ms - now_ms, WAIT_MS_MAX) : 0;
    if (poll(&ready, 1, (int)wait_ms) <= 0)
        return false;
    ssize_t length = recv(job->socket, out, sizeof *out, 0);
    // If the supervisor process exited with unread messages, the first recv fails with ECONNRESET.
    // The second recv returns the supervisor's result.
    if (length < 0 && errno == ECONNRESET)
        length = recv(job->socket, out, sizeof *out, 0);
    signal_socket = -1;
    close(job->socket);
    while (waitpid(job->supervisor, NULL, 0) < 0 && errno == EINTR)
        continue;
    if (length != sizeof *out) {
        kill_orphans();
        *out = (struct job_result){.status = STATUS_SIGNAL + SIGKILL};
    }
    interrupt_init();
    return true;
}
