#include "cli/backup/follow_loop.h"

#include "cli/util/interrupt.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <termios.h>
#include <unistd.h>

enum { IDLE_MS = 10, QUIET_MS = 250, STATUS_MS = 1000, STATUS_BYTES = 2 * ERRMSG_BYTES_MAX };

// How often a source that has become a replica is asked again, because its failover may be under
// way.
enum { SUCCESSOR_ATTEMPTS_MAX = 5 };

#define END_UNKNOWN UINT64_MAX

static atomic_bool is_finishing;

struct loop {
    struct follower *follower;
    bool reads_terminal;
    uint64_t status_ms;        // when the status is due
    char status[STATUS_BYTES]; // as it was last printed

    uint64_t end;    // of the source's stream, when it was last asked
    uint64_t ask_ms; // when to ask again
    unsigned successor_attempts;
    bool has_caught_up;
    uint64_t writes;        // the follower's count when it last reached `end`
    struct errmsg obstacle; // why the import cannot finish yet
};

static void note_request(int number)
{
    (void)number;
    is_finishing = true;
}

void follow_loop_catch_signal(void)
{
    struct sigaction action = {.sa_handler = note_request, .sa_flags = SA_RESTART};
    sigemptyset(&action.sa_mask);
    sigaction(SIGUSR1, &action, NULL);
}

// A background job would be stopped if it read from the terminal.
static void await_request(struct loop *loop, int timeout_ms)
{
    pid_t foreground = loop->reads_terminal ? tcgetpgrp(STDIN_FILENO) : -1;
    bool may_read = loop->reads_terminal && (foreground < 0 || foreground == getpgrp());
    struct pollfd input = {.fd = may_read ? STDIN_FILENO : -1, .events = POLLIN};
    char byte = 0;
    if (poll(&input, 1, timeout_ms) <= 0)
        return;
    loop->reads_terminal = read(STDIN_FILENO, &byte, 1) == 1;
    if (byte == '\n')
        is_finishing = true;
}

static void print_status(struct loop *loop)
{
    const struct follower *follower = loop->follower;
    const struct output *output = &follower->session->output;
    uint64_t lag = redis_replica_received(follower->replica) - follower->position;
    const char *state = !redis_replica_is_connected(follower->replica) ? "reconnecting"
                        : is_finishing                                 ? "finishing"
                                                                       : "following";
    const char *obstacle = loop->obstacle.text[0] != '\0' ? loop->obstacle.text : NULL;
    char status[STATUS_BYTES];
    loop->status_ms = interrupt_now_ms() + STATUS_MS;
    snprintf(status, sizeof status,
             "%s: %" PRIu64 " bytes behind, %" PRIu64 " commands applied%s%s", state, lag,
             follower->commands, obstacle != NULL ? "; " : "", loop->obstacle.text);
    if (strcmp(status, loop->status) == 0)
        return;
    memcpy(loop->status, status, sizeof status);
    if (output->json)
        output_json(json_pack("{ss,sI,sI,ss*}", "status", state, "lag_bytes", (json_int_t)lag,
                              "commands", (json_int_t)follower->commands, "message", obstacle));
    else
        printf(output->terminal ? "\r\033[K%s" : "%s\n", status);
    fflush(stdout);
}

static void ask_for_end(struct loop *loop)
{
    enum err error = redis_replica_find_end(loop->follower->replica, &loop->end, &loop->obstacle);
    loop->successor_attempts = error == ERR_FOREIGN ? loop->successor_attempts + 1 : 0;
    if (error != ERR_OK)
        loop->ask_ms = interrupt_now_ms() + STATUS_MS;
}

// Returns true if the follower has reached the end of the stream twice, without a write in between.
static bool has_everything(struct loop *loop)
{
    const struct follower *follower = loop->follower;
    if (loop->end == END_UNKNOWN && interrupt_now_ms() >= loop->ask_ms)
        ask_for_end(loop);
    if (follower->position < loop->end)
        return false;
    if (loop->has_caught_up && follower->writes == loop->writes)
        return true;
    if (loop->has_caught_up)
        errmsg_set(&loop->obstacle, ERR_BUSY, "Redis still gets writes");
    loop->has_caught_up = true;
    loop->writes = follower->writes;
    loop->end = END_UNKNOWN;
    loop->ask_ms = interrupt_now_ms() + QUIET_MS;
    return false;
}

enum err follow_loop_run(struct follower *follower, struct errmsg *detail)
{
    const struct output *output = &follower->session->output;
    struct loop loop = {.follower = follower,
                        .reads_terminal = session_asks(follower->session),
                        .end = END_UNKNOWN};
    enum err error = ERR_OK;
    if (loop.reads_terminal)
        tcflush(STDIN_FILENO, TCIFLUSH); // an Enter during the snapshot was not a request
    if (!output->json)
        printf("To finish, stop the application, and %srun 'kill -USR1 %d'.\n",
               loop.reads_terminal ? "press Enter or " : "", (int)getpid());
    while (error == ERR_OK && !(is_finishing && has_everything(&loop))) {
        bool is_idle = redis_replica_received(follower->replica) ==
                       follower->position + follower->pending.length;
        await_request(&loop, is_idle ? IDLE_MS : 0);
        error = interrupt_seen() ? errmsg_set(detail, ERR_TIMEOUT, "interrupted")
                                 : follower_step(follower, detail);
        if (error == ERR_OK && loop.successor_attempts >= SUCCESSOR_ATTEMPTS_MAX)
            error = errmsg_set(detail, ERR_FOREIGN, "%s", loop.obstacle.text);
        if (error == ERR_OK && interrupt_now_ms() >= loop.status_ms)
            print_status(&loop);
    }
    if (output->terminal && !output->json)
        putchar('\n');
    return error;
}
