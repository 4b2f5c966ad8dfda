#include "prog/brusiod/exit_notifier.h"

#include "adapter/net/net_oneshot.h"
#include "adapter/net/net_tcp.h"
#include "base/log.h"
#include "core/node/health/exit_notice.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    STATUS_OF_SIGNAL = 128, // plus the signal's number, as in a shell
    SEND_MS_MAX = 10 * 1000
};

// One packet on the socket pair. Each replaces the one before it. The only other kind of packet is
// a struct write_identity, which amends the notice.
struct instructions {
    struct exit_notice notice;
    bool is_plain;
    char key[NET_KEY_BYTES_MAX + 1];
};

// --- the notifier's process

// Scripts that look for the node by its name or its arguments must not find the notifier.
static void set_title(char **arguments)
{
    static const char title[] = "brusio-notifier";
    char *end = arguments[0];
    for (char **argument = arguments; *argument == end; argument++)
        end += strlen(end) + 1;
    size_t room = (size_t)(end - arguments[0]);
    memset(arguments[0], 0, room);
    snprintf(arguments[0], room, "%s", title);
    (void)prctl(PR_SET_NAME, title);
}

// Returns false if the socket has failed, which proves nothing about the node.
static bool await_exit(int socket, struct instructions *out)
{
    for (;;) {
        union {
            struct instructions instructions;
            struct write_identity write;
        } packet;
        ssize_t length = recv(socket, &packet, sizeof packet, 0);
        if (length == (ssize_t)sizeof packet.instructions)
            *out = packet.instructions;
        else if (length == (ssize_t)sizeof packet.write)
            out->notice.fatal_write = packet.write;
        else if (length >= 0 || errno != EINTR)
            return length == 0;
    }
}

static void send_notice(const struct instructions *instructions)
{
    const struct exit_notice *notice = &instructions->notice;
    struct net_recipient voters[VOTERS_MAX];
    struct buf message;
    unsigned timeout_ms = notice->lease_ms < SEND_MS_MAX ? notice->lease_ms : SEND_MS_MAX;
    for (size_t i = 0; i < notice->voter_count; i++)
        voters[i] = (struct net_recipient){notice->voters[i].store_id, notice->voters[i].address};
    buf_init(&message, MESSAGE_BYTES_MAX);
    exit_notice_encode(notice, &message);
    const struct net_oneshot oneshot = {.key = slice_of_text(instructions->key),
                                        .is_plain = instructions->is_plain,
                                        .level = notice->level,
                                        .timeout_ms = timeout_ms,
                                        .recipients = voters,
                                        .recipient_count = notice->voter_count,
                                        .message = buf_slice(&message)};
    log_line(LOG_WARNING,
             "the node's process has died; notified %" PRIu64 " of %" PRIu64 " other voters",
             net_oneshot_send(&oneshot), notice->voter_count);
    buf_release(&message);
}

// SIGCHLD would interrupt the sending of the notice.
static void stop_reaping(void)
{
    (void)signal(SIGCHLD, SIG_DFL);
}

static void run_notifier(int socket, const volatile uint64_t *used_notes, char **arguments)
{
    struct instructions instructions = {0};
    set_title(arguments);
    bool has_exited = await_exit(socket, &instructions);
    stop_reaping();
    instructions.notice.used_notes = *used_notes;
    if (has_exited && instructions.notice.voter_count > 0)
        send_notice(&instructions);
}

// --- the notifier as the first process of a container

static volatile sig_atomic_t node_process;

static void forward_signal(int number)
{
    int saved = errno;
    (void)kill(node_process, number);
    errno = saved;
}

static void forward_signals_to(pid_t node)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP};
    const struct sigaction action = {.sa_handler = forward_signal, .sa_flags = SA_RESTART};
    sigset_t forwarded;
    node_process = node;
    sigemptyset(&forwarded);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        sigaction(numbers[i], &action, NULL);
        sigaddset(&forwarded, numbers[i]);
    }
    sigprocmask(SIG_UNBLOCK, &forwarded, NULL);
}

// Leaves the node itself to await_status.
static void reap_orphans(int number)
{
    int saved = errno;
    siginfo_t child = {0};
    (void)number;
    while (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) == 0 && child.si_pid != 0 &&
           child.si_pid != node_process)
        (void)waitpid(child.si_pid, NULL, 0);
    errno = saved;
}

static void start_reaping(void)
{
    sigset_t exits;
    sigemptyset(&exits);
    sigaddset(&exits, SIGCHLD);
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = reap_orphans}, NULL);
    sigprocmask(SIG_UNBLOCK, &exits, NULL);
}

static int await_status(pid_t process)
{
    int status;
    if (waitpid(process, &status, 0) != process)
        return EXIT_FAILURE;
    return WIFSIGNALED(status) ? STATUS_OF_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

// --- the node's process

static void warn(const char *problem)
{
    log_line(LOG_WARNING,
             "%s: %s; if this node crashes, the failover will wait for its lease to expire",
             problem, strerror(errno));
}

// Returns the result of `fork`, but only in the node's process.
static pid_t fork_notifier(int node_end, int notifier_end, const volatile uint64_t *used_notes,
                           char **arguments)
{
    bool is_first = getpid() == 1;
    pid_t child = fork();
    // Otherwise a signal to the process group would kill both processes, or reach the node twice.
    if (child == 0)
        (void)setsid();
    bool is_notifier = is_first ? child > 0 : child == 0;
    if (!is_notifier)
        return child;
    close(node_end);
    if (is_first) {
        forward_signals_to(child);
        start_reaping();
    }
    run_notifier(notifier_end, used_notes, arguments);
    _exit(is_first ? await_status(child) : EXIT_SUCCESS);
}

void exit_notifier_start(struct exit_notifier *notifier, char **arguments)
{
    int ends[2];
    sigset_t all;
    sigset_t usual;
    uint64_t *used_notes =
        mmap(NULL, sizeof *used_notes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (used_notes == MAP_FAILED ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        warn("cannot create the channels to the exit notifier");
        return;
    }
    // The notifier inherits this mask. When a service's main process dies, systemd signals the
    // remaining ones and waits for them.
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &usual);
    pid_t child = fork_notifier(ends[0], ends[1], used_notes, arguments);
    if (child >= 0) {
        *notifier = (struct exit_notifier){
            .is_running = true, .socket = ends[0], .child = child, .used_notes = used_notes};
    } else {
        warn("cannot start the exit notifier");
        close(ends[0]);
    }
    close(ends[1]);
    sigprocmask(SIG_SETMASK, &usual, NULL);
}

static bool instruct(const struct exit_notifier *notifier, const struct instructions *instructions)
{
    return send(notifier->socket, instructions, sizeof *instructions, MSG_DONTWAIT | MSG_NOSIGNAL) >
           0;
}

void exit_notifier_update(struct exit_notifier *notifier, const struct host *host,
                          const struct daemon_options *options)
{
    const struct cluster_map *map = host_map(host);
    if (!notifier->is_running || map == NULL || map->epoch == notifier->epoch)
        return;
    struct instructions instructions = {.is_plain = options->plain_peers};
    exit_notice_prepare(host_agreement(host), &instructions.notice);
    snprintf(instructions.key, sizeof instructions.key, "%s", options->key);
    if (instruct(notifier, &instructions)) {
        notifier->epoch = map->epoch;
    } else if (errno == EPIPE || errno == ECONNRESET) {
        warn("the exit notifier has stopped");
        exit_notifier_stop(notifier);
    }
}

void exit_notifier_blame(const struct exit_notifier *notifier, const struct write_identity *write)
{
    if (notifier->is_running)
        (void)send(notifier->socket, write, sizeof *write, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void exit_notifier_stop(struct exit_notifier *notifier)
{
    if (!notifier->is_running)
        return;
    notifier->is_running = false;
    if (notifier->child == 0) {
        (void)instruct(notifier, &(struct instructions){0});
    } else if (waitpid(notifier->child, NULL, WNOHANG) == 0) {
        (void)kill(notifier->child, SIGKILL);
        (void)await_status(notifier->child);
    }
}
