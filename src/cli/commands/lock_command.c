// The command `lock`: runs another program while it holds a lock.
//
// The lock is a key that expires, put only if there is none, and put again long before its end.
// The program is ended before the lease can be, by this machine's clock, and with the process that
// holds the lock. What a clock cannot promise (a machine that sleeps, a write that is late on its
// way) the fencing number does: it is greater with each holder.
#include "cli/commands/lock_command.h"

#include "base/check.h"
#include "cli/util/interrupt.h"
#include "cli/client/kv.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    LEASE_S = 15,
    AGAIN_MS = 200,        // after somebody else was found to have it
    SILENT_MS_MAX = 30000, // without any answer it is not waited for longer
    LOOK_MS = 50,          // at whether the program has ended
    OWNER_BYTES = 64,
    FENCE_BYTES = 24,
    STATUS_NOT_RUN = 127,
    STATUS_SIGNAL = 128,
};

struct lock {
    struct session *session;
    struct slice name;
    char owner[OWNER_BYTES]; // what the key says, and nobody else's does
    uint64_t ttl_s;
    char etag[ETAG_BYTES_MAX];
    bool is_optimistic; // where several may hold it at once
    uint64_t end_ms;    // until then the lease lasts, at least
};

// The program, for the timer that ends it; 0: it has ended.
static volatile sig_atomic_t program;

static void end_program(int signal)
{
    (void)signal;
    if (program != 0)
        kill(program, SIGKILL);
}

// --- the lock

static void name_owner(struct lock *lock)
{
    uint64_t number = 0;
    char host[OWNER_BYTES / 2] = "";
    CHECK(getrandom(&number, sizeof number, 0) == sizeof number);
    (void)gethostname(host, sizeof host - 1);
    snprintf(lock->owner, sizeof lock->owner, "%s %" PRIx64, host, number);
}

// Whether the key says that this process has it: an answer may have been lost.
static bool is_own(struct lock *lock)
{
    struct errmsg detail;
    struct answer answer;
    answer_init(&answer);
    bool own = kv_get(&lock->session->client, session_keyspace(lock->session), lock->name, NULL,
                      &answer, &detail) == ERR_OK &&
               slice_equal(buf_slice(&answer.body), slice_of_text(lock->owner));
    lock->is_optimistic = answer.state[0] != '\0';
    if (own)
        memcpy(lock->etag, answer.etag, sizeof lock->etag);
    answer_release(&answer);
    return own;
}

// ERR_MISMATCH: somebody else has it.
static enum err put(struct lock *lock, const struct kv_condition *condition, struct errmsg *detail)
{
    struct kv_outcome outcome;
    uint64_t begun_ms = interrupt_now_ms();
    enum err e = kv_put_for(&lock->session->client, session_keyspace(lock->session), lock->name,
                            slice_of_text(lock->owner), lock->ttl_s, condition, &outcome, detail);
    if (e == ERR_OK)
        memcpy(lock->etag, outcome.etag, sizeof lock->etag);
    else if ((e == ERR_UNKNOWN || e == ERR_MISMATCH) && is_own(lock))
        return ERR_RETRY; // put anew, it is certain for how long
    if (e == ERR_OK)
        lock->end_ms = begun_ms + lock->ttl_s * 1000;
    return e;
}

static enum err renew(struct lock *lock, struct errmsg *detail)
{
    return put(lock, &(struct kv_condition){.etag = lock->etag}, detail);
}

static bool may_pass(enum err e)
{
    return e == ERR_NETWORK || e == ERR_TIMEOUT || e == ERR_UNAVAILABLE || e == ERR_BUSY ||
           e == ERR_UNKNOWN || e == ERR_RETRY;
}

static enum err acquire(struct lock *lock, struct errmsg *detail)
{
    bool waits = !options_have(&lock->session->options, OPTION_NO_WAIT);
    uint64_t heard_ms = interrupt_now_ms();
    for (;;) {
        enum err e = put(lock, &(struct kv_condition){.absent = true}, detail);
        if (e == ERR_RETRY && lock->etag[0] != '\0')
            e = renew(lock, detail);
        if (e == ERR_MISMATCH)
            heard_ms = interrupt_now_ms();
        bool goes_on = e == ERR_MISMATCH || may_pass(e);
        if (!waits || !goes_on || interrupt_seen() || interrupt_now_ms() > heard_ms + SILENT_MS_MAX)
            return e;
        interrupt_sleep(AGAIN_MS);
    }
}

static void let_go(struct lock *lock)
{
    struct errmsg detail;
    if (lock->etag[0] == '\0')
        return;
    // Otherwise its lease ends it.
    enum err e = kv_delete(&lock->session->client, session_keyspace(lock->session), lock->name,
                           &(struct kv_condition){.etag = lock->etag}, &detail);
    (void)e;
}

// --- the program

// The number of the version with which the lock was taken: its ETag begins with it.
static void set_fence(const char *etag)
{
    char text[FENCE_BYTES];
    snprintf(text, sizeof text, "%" PRIu64, (uint64_t)strtoull(etag, NULL, 16));
    setenv("BRUSIO_FENCE", text, 1);
}

static void run_program(const struct lock *lock, pid_t parent)
{
    char *arguments[OPTION_WORDS_MAX + 1] = {0};
    for (size_t i = 1; i < lock->session->word_count; i++)
        arguments[i - 1] = (char *)(uintptr_t)lock->session->words[i];
    interrupt_end();
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    set_fence(lock->etag);
    if (getppid() != parent)
        _exit(STATUS_NOT_RUN);
    execvp(arguments[0], arguments);
    fprintf(stderr, "brusio: cannot run %s: %s\n", arguments[0], strerror(errno));
    _exit(STATUS_NOT_RUN);
}

// Ends the program at the lease's end, whatever this process waits for then.
static void set_timer(const struct lock *lock)
{
    uint64_t now_ms = interrupt_now_ms();
    uint64_t left_ms = lock->end_ms > now_ms ? lock->end_ms - now_ms : 1;
    struct itimerval timer = {.it_value = {.tv_sec = (time_t)(left_ms / 1000),
                                           .tv_usec = (suseconds_t)(left_ms % 1000 * 1000)}};
    setitimer(ITIMER_REAL, &timer, NULL);
}

// Whether it has; then nobody signals its number any more.
static bool has_ended(pid_t child, int *status)
{
    sigset_t alarm;
    sigemptyset(&alarm);
    sigaddset(&alarm, SIGALRM);
    sigprocmask(SIG_BLOCK, &alarm, NULL);
    bool ended = waitpid(child, status, WNOHANG) == child;
    if (ended)
        program = 0;
    sigprocmask(SIG_UNBLOCK, &alarm, NULL);
    return ended;
}

// False once the lock is lost.
static bool hold_on(struct lock *lock, uint64_t *next_ms)
{
    struct errmsg detail;
    uint64_t third_ms = lock->ttl_s * 1000 / 3;
    if (interrupt_now_ms() < *next_ms)
        return true;
    enum err e = renew(lock, &detail);
    if (e == ERR_OK)
        set_timer(lock);
    *next_ms = interrupt_now_ms() + (e == ERR_OK ? third_ms : AGAIN_MS);
    return (e == ERR_OK || may_pass(e)) && interrupt_now_ms() + third_ms < lock->end_ms;
}

// Gives its status as shells do; `lost`: it was ended because the lock was.
static int attend(struct lock *lock, pid_t child, bool *lost)
{
    int status = 0;
    uint64_t next_ms = lock->end_ms - lock->ttl_s * 1000 * 2 / 3;
    while (!has_ended(child, &status)) {
        if (interrupt_seen()) {
            interrupt_clear();
            kill(child, SIGTERM);
        }
        if (!*lost && !hold_on(lock, &next_ms)) {
            *lost = true;
            kill(child, SIGTERM);
        }
        interrupt_sleep(LOOK_MS);
    }
    *lost |= interrupt_now_ms() >= lock->end_ms; // and the timer has ended it
    return WIFEXITED(status) ? WEXITSTATUS(status) : STATUS_SIGNAL + WTERMSIG(status);
}

static enum exit_code run(struct lock *lock)
{
    struct sigaction action = {.sa_handler = end_program};
    struct errmsg detail = {0};
    bool lost = false;
    pid_t parent = getpid();
    sigaction(SIGALRM, &action, NULL);
    pid_t child = fork();
    if (child == 0)
        run_program(lock, parent);
    if (child < 0) {
        let_go(lock);
        return session_fail(lock->session,
                            errmsg_set(&detail, ERR_IO, "cannot fork: %s", strerror(errno)),
                            &detail);
    }
    program = child;
    set_timer(lock);
    int status = attend(lock, child, &lost);
    if (!lost) {
        let_go(lock);
        return (enum exit_code)status;
    }
    return session_fail(lock->session,
                        errmsg_set(&detail, ERR_UNAVAILABLE,
                                   "the lock could not be held any longer: the command was ended"),
                        &detail);
}

enum exit_code lock_command(struct session *session)
{
    struct errmsg detail = {0};
    struct lock lock = {
        .session = session, .name = slice_of_text(session->words[0]), .ttl_s = LEASE_S};
    if (options_have(&session->options, OPTION_TTL))
        lock.ttl_s = session->options.number[OPTION_TTL];
    // An answer that takes longer is of no use any more.
    session->client.timeout_ms = (long)(lock.ttl_s * 1000 / 4);
    name_owner(&lock);
    interrupt_init();
    enum err e = acquire(&lock, &detail);
    if (e == ERR_OK && !is_own(&lock))
        e = errmsg_set(&detail, ERR_UNAVAILABLE, "the lock was lost at once: try again");
    else if (e == ERR_OK && lock.is_optimistic)
        e = errmsg_set(&detail, ERR_INVALID,
                       "an optimistic keyspace holds no locks: several would have one at once");
    else if (e == ERR_OK && !interrupt_seen())
        return run(&lock);
    else if (e == ERR_MISMATCH)
        e = errmsg_set(&detail, ERR_MISMATCH, "somebody else has the lock '%s'", session->words[0]);
    let_go(&lock);
    return session_fail(session, e == ERR_OK ? ERR_TIMEOUT : e, &detail);
}
