// The command `lock`: runs another program while holding a lock.
//
// The lock is a key with a TTL. It is created with a put-if-absent and renewed with a
// compare-and-swap. This process counts the TTL from the moment that it sent the request, so it
// considers the lock expired no later than the server does:
//
//     request sent     renew, and retry on errors     SIGTERM     SIGKILL     the key expires
//     0                1/3 TTL                        7/10 TTL    9/10 TTL    TTL
//
// With a long TTL, both signals come later than shown, because GRACE_MS_MAX and MARGIN_MS_MAX cap
// the last two intervals. A separate process sends the signals (job.h), so they are sent even if
// this process is killed or suspended.
//
// A write that the program has already sent can still arrive after the lock expires. The fencing
// number (BRUSIO_FENCE) covers that case: it grows with each holder, so the protected resource can
// reject writes from an earlier holder.
#include "cli/commands/lock_command.h"

#include "base/check.h"
#include "cli/client/kv.h"
#include "cli/util/interrupt.h"
#include "cli/util/job.h"
#include "model/lock_value.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

enum {
    TTL_S_DEFAULT = 15,
    RETRY_MS = 200,
    OUTAGE_MS_MAX = 30000, // stop waiting for the lock after an outage this long
    LOCK_REQUEST_MS_MAX = 10000,
    GRACE_MS_MAX = 10000,  // longest time between SIGTERM and SIGKILL
    MARGIN_MS_MAX = 3000,  // longest time between SIGKILL and the lock's expiry
    TAKEN_GRACE_MS = 1000, // time between SIGTERM and SIGKILL if the lock is already lost
    HOST_BYTES = 32,
    FENCE_BYTES = 24,
};

struct lock {
    struct session *session;
    struct slice name;
    char owner[LOCK_VALUE_BYTES_MAX]; // the key's value, which is unique to this process
    uint64_t ttl_ms;
    char etag[ETAG_BYTES_MAX]; // the ETag of our latest known write; "" if there is none
    bool is_optimistic;        // optimistic keyspaces cannot provide mutual exclusion
    uint64_t renewed_ms;       // when the last acknowledged put was sent
};

static uint64_t at_most(uint64_t value, uint64_t limit)
{
    return value < limit ? value : limit;
}

// --- the key

static void name_owner(struct lock *lock)
{
    uint64_t number = 0;
    char host[HOST_BYTES] = "";
    CHECK(getrandom(&number, sizeof number, 0) == sizeof number);
    (void)gethostname(host, sizeof host - 1);
    snprintf(lock->owner, sizeof lock->owner, LOCK_VALUE_PREFIX "%s %" PRIx64, host, number);
}

// Reads the lock's key. Returns ERR_OK and updates the ETag if this process owns it, ERR_MISMATCH
// if it does not, and another error if the read fails.
static enum err check_owner(struct lock *lock, struct errmsg *detail)
{
    struct answer answer;
    answer_init(&answer);
    enum err e = kv_get(&lock->session->client, session_keyspace(lock->session), lock->name, NULL,
                        &answer, detail);
    if (e == ERR_NOT_FOUND ||
        (e == ERR_OK && !slice_equal(buf_slice(&answer.body), slice_of_text(lock->owner))))
        e = ERR_MISMATCH;
    lock->is_optimistic = answer.state[0] != '\0';
    if (e == ERR_OK)
        memcpy(lock->etag, answer.etag, sizeof lock->etag);
    answer_release(&answer);
    return e;
}

static enum err put(struct lock *lock, const struct kv_condition *condition, struct errmsg *detail)
{
    struct kv_outcome outcome;
    uint64_t sent_ms = job_now_ms();
    enum err e =
        kv_put_for(&lock->session->client, session_keyspace(lock->session), lock->name,
                   slice_of_text(lock->owner), lock->ttl_ms / 1000, condition, &outcome, detail);
    if (e == ERR_OK) {
        memcpy(lock->etag, outcome.etag, sizeof lock->etag);
        lock->renewed_ms = sent_ms;
    }
    return e;
}

// Writes the lock key with a fresh TTL if `condition` holds, or if this process owns the key
// already. Returns ERR_MISMATCH only if the key is known not to belong to this process.
static enum err take_lease(struct lock *lock, const struct kv_condition *condition,
                           struct errmsg *detail)
{
    enum err e = put(lock, condition, detail);
    if (e != ERR_MISMATCH && e != ERR_UNKNOWN)
        return e;
    // A put whose reply was lost may have succeeded. If this process turns out to own the lock's
    // key, write it again, because the expiry time from that put is unknown.
    enum err owned = check_owner(lock, NULL);
    if (owned == ERR_OK)
        e = put(lock, &(struct kv_condition){.etag = lock->etag}, detail);
    return e == ERR_MISMATCH && owned != ERR_MISMATCH
               ? errmsg_set(detail, ERR_RETRY, "cannot determine who holds the lock")
               : e;
}

static bool is_transient(enum err e)
{
    return e == ERR_NETWORK || e == ERR_TIMEOUT || e == ERR_UNAVAILABLE || e == ERR_CUT_OFF ||
           e == ERR_BUSY || e == ERR_UNKNOWN || e == ERR_UNDECIDED || e == ERR_RETRY;
}

static enum err try_acquire(struct lock *lock, struct errmsg *detail)
{
    enum err e = take_lease(lock, &(struct kv_condition){.absent = true}, detail);
    if (e == ERR_OK)
        e = check_owner(lock, detail);
    if (e == ERR_OK && lock->is_optimistic)
        return errmsg_set(detail, ERR_INVALID,
                          "cannot lock in the optimistic keyspace '%s', which allows several "
                          "holders at once: use a strong keyspace",
                          session_keyspace(lock->session));
    if (e == ERR_MISMATCH)
        errmsg_set(detail, e, "the lock '%s' is held by another process", lock->session->words[0]);
    return e;
}

static enum err acquire(struct lock *lock, struct errmsg *detail)
{
    bool waits = !options_have(&lock->session->options, OPTION_NO_WAIT);
    uint64_t answered_ms = job_now_ms();
    for (;;) {
        enum err e = try_acquire(lock, detail);
        if (e == ERR_MISMATCH)
            answered_ms = job_now_ms();
        bool retries = waits && (e == ERR_MISMATCH || is_transient(e));
        if (e == ERR_OK && interrupt_seen())
            return errmsg_set(detail, ERR_RETRY, "interrupted");
        if (!retries || interrupt_seen() || job_now_ms() > answered_ms + OUTAGE_MS_MAX)
            return e;
        interrupt_sleep(RETRY_MS);
    }
}

static enum err delete_key(struct lock *lock)
{
    return kv_delete(&lock->session->client, session_keyspace(lock->session), lock->name,
                     &(struct kv_condition){.etag = lock->etag}, NULL);
}

// Deletes the lock's key if this process still owns it. If that fails, the key expires by itself.
static void release(struct lock *lock)
{
    interrupt_clear();
    if (lock->etag[0] != '\0' && delete_key(lock) == ERR_MISMATCH &&
        check_owner(lock, NULL) == ERR_OK)
        delete_key(lock);
}

// --- the job

// Sets BRUSIO_FENCE to the fencing number: the hexadecimal counter at the start of `etag`,
// converted to decimal. `etag` belongs to the write that acquired the lock.
static void export_fence(const char *etag)
{
    char text[FENCE_BYTES];
    snprintf(text, sizeof text, "%" PRIu64, (uint64_t)strtoull(etag, NULL, 16));
    setenv("BRUSIO_FENCE", text, 1);
}

static struct job_deadline deadline_of(const struct lock *lock)
{
    uint64_t kill_ms = lock->renewed_ms + lock->ttl_ms - at_most(lock->ttl_ms / 10, MARGIN_MS_MAX);
    return (struct job_deadline){.terminate_ms = kill_ms - at_most(lock->ttl_ms / 5, GRACE_MS_MAX),
                                 .kill_ms = kill_ms};
}

// Renews the lock's TTL until the job (the command and its descendants) has exited. Sets `failure`
// to the reason why a renewal last failed.
static struct job_result hold(struct lock *lock, struct job *job, struct errmsg *failure)
{
    struct job_result result;
    uint64_t renew_ms = lock->renewed_ms + lock->ttl_ms / 3;
    while (!job_wait(job, renew_ms, &result)) {
        if (job_now_ms() < renew_ms)
            continue;
        struct errmsg detail = {0};
        enum err e = take_lease(lock, &(struct kv_condition){.etag = lock->etag}, &detail);
        if (e == ERR_OK) {
            job_set_deadline(job, deadline_of(lock));
            renew_ms = lock->renewed_ms + lock->ttl_ms / 3;
        } else if (e == ERR_MISMATCH) {
            uint64_t kill_ms = at_most(job_now_ms() + TAKEN_GRACE_MS, deadline_of(lock).kill_ms);
            job_set_deadline(job, (struct job_deadline){.kill_ms = kill_ms});
            errmsg_set(failure, e, "its key has expired, or was deleted or overwritten");
            renew_ms = UINT64_MAX;
        } else {
            errmsg_set(failure, e, "it could not be renewed in time (%.300s)", detail.text);
            renew_ms = job_now_ms() + RETRY_MS;
        }
    }
    return result;
}

// Runs the user's command under the lock, and sets `status` to its exit code.
static enum err lock_run(struct lock *lock, int *status, struct errmsg *detail)
{
    const struct session *session = lock->session;
    char *arguments[OPTION_WORDS_MAX + 1] = {0};
    struct errmsg failure = {"it was not renewed in time"};
    struct job job;
    for (size_t i = 1; i < session->word_count; i++)
        arguments[i - 1] = (char *)(uintptr_t)session->words[i];
    export_fence(lock->etag);
    enum err e = job_start(&job, arguments, deadline_of(lock), detail);
    if (e != ERR_OK)
        return e;
    struct job_result result = hold(lock, &job, &failure);
    *status = result.status;
    if (result.missed_deadline)
        return errmsg_set(detail, ERR_UNAVAILABLE,
                          "the command was stopped because the lock '%.100s' was lost: %.350s",
                          session->words[0], failure.text);
    return ERR_OK;
}

enum exit_code lock_command(struct session *session)
{
    const struct options *options = &session->options;
    uint64_t ttl_s =
        options_have(options, OPTION_TTL) ? options->number[OPTION_TTL] : TTL_S_DEFAULT;
    struct lock lock = {
        .session = session, .name = slice_of_text(session->words[0]), .ttl_ms = ttl_s * 1000};
    struct errmsg detail = {0};
    int status = 0;
    // Limit each request to a quarter of the lock's TTL, to leave time for a retry before the lock
    // expires.
    uint64_t timeout_ms = options_have(options, OPTION_TIMEOUT)
                              ? (uint64_t)session->client.timeout_ms
                              : LOCK_REQUEST_MS_MAX;
    session->client.timeout_ms = (long)at_most(lock.ttl_ms / 4, timeout_ms);
    name_owner(&lock);
    interrupt_init();
    enum err e = acquire(&lock, &detail);
    if (e == ERR_OK)
        e = lock_run(&lock, &status, &detail);
    release(&lock);
    return e == ERR_OK ? (enum exit_code)status : session_fail(session, e, &detail);
}
