#include "cli/session/crew.h"

#include "base/check.h"
#include "cli/util/interrupt.h"
#include "model/record.h"

#include <malloc.h>
#include <pthread.h>
#include <stdlib.h>

enum { REFUSED_MS_MAX = 30000, PAUSE_MS = 100, STACK_BYTES = 1 << 20 };

struct crew {
    crew_work *work;
    void *context;
    struct client clients[CREW_CLIENTS];
    pthread_t threads[CREW_CLIENTS];
    size_t client_count;

    pthread_mutex_t mutex; // guards all below
    pthread_cond_t given;
    pthread_cond_t taken;
    struct crew_job jobs[CREW_JOBS_MAX]; // a ring
    size_t first;
    size_t count;
    size_t bytes;
    bool ended; // no more will be given
    enum err error;
    uint64_t error_number;
    struct errmsg detail;
};

static size_t bytes_of(const struct crew_job *job)
{
    return job->key.length + job->value.length;
}

static void release_job(struct crew_job *job)
{
    buf_release(&job->key);
    buf_release(&job->value);
}

// False once there is nothing more to do.
static bool take(struct crew *crew, struct crew_job *job)
{
    pthread_mutex_lock(&crew->mutex);
    while (crew->count == 0 && !crew->ended && crew->error == ERR_OK)
        pthread_cond_wait(&crew->given, &crew->mutex);
    bool some = crew->count > 0 && crew->error == ERR_OK;
    if (some) {
        *job = crew->jobs[crew->first];
        crew->first = (crew->first + 1) % CREW_JOBS_MAX;
        crew->count--;
        pthread_cond_signal(&crew->taken);
    }
    pthread_mutex_unlock(&crew->mutex);
    return some;
}

static void finish_job(struct crew *crew, struct crew_job *job)
{
    size_t bytes = bytes_of(job);
    release_job(job);
    pthread_mutex_lock(&crew->mutex);
    crew->bytes -= bytes;
    pthread_cond_signal(&crew->taken);
    pthread_mutex_unlock(&crew->mutex);
}

static void fail(struct crew *crew, enum err error, uint64_t number, const struct errmsg *detail)
{
    pthread_mutex_lock(&crew->mutex);
    if (crew->error == ERR_OK) {
        crew->error = error;
        crew->error_number = number;
        crew->detail = *detail;
    }
    pthread_cond_broadcast(&crew->given);
    pthread_cond_broadcast(&crew->taken);
    pthread_mutex_unlock(&crew->mutex);
}

// Nothing was done, and soon it may be.
static bool is_refused_for_now(enum err error)
{
    return error == ERR_BUSY || error == ERR_RETRY || error == ERR_UNAVAILABLE ||
           error == ERR_CUT_OFF;
}

static enum err work_on(struct crew *crew, struct client *client, const struct crew_job *job,
                        struct errmsg *detail)
{
    uint64_t until_ms = interrupt_now_ms() + REFUSED_MS_MAX;
    for (;;) {
        enum err error = crew->work(crew->context, client, job, detail);
        if (!is_refused_for_now(error) || interrupt_seen() || interrupt_now_ms() >= until_ms)
            return error;
        interrupt_sleep(PAUSE_MS);
    }
}

struct worker {
    struct crew *crew;
    struct client *client;
};

static void *run(void *argument)
{
    struct worker worker = *(struct worker *)argument;
    struct crew_job job;
    free(argument);
    while (take(worker.crew, &job)) {
        struct errmsg detail = {""};
        enum err error = interrupt_seen() ? errmsg_set(&detail, ERR_TIMEOUT, "interrupted")
                                          : work_on(worker.crew, worker.client, &job, &detail);
        if (error != ERR_OK)
            fail(worker.crew, error, job.number, &detail);
        finish_job(worker.crew, &job);
    }
    return NULL;
}

static enum err add_client(struct crew *crew, const struct session *session, struct errmsg *detail)
{
    struct client *client = &crew->clients[crew->client_count];
    enum err error =
        client_init(client, &session->client.target, session->client.timeout_ms, detail);
    if (error != ERR_OK)
        return error;
    client->current = crew->client_count % session->client.target.endpoint_count;
    struct worker *worker = memory_new(sizeof *worker);
    *worker = (struct worker){.crew = crew, .client = client};
    pthread_attr_t attributes;
    CHECK(pthread_attr_init(&attributes) == 0 &&
          pthread_attr_setstacksize(&attributes, STACK_BYTES) == 0);
    bool started =
        pthread_create(&crew->threads[crew->client_count], &attributes, run, worker) == 0;
    pthread_attr_destroy(&attributes);
    if (!started) {
        free(worker);
        client_release(client);
        return errmsg_set(detail, ERR_IO, "cannot start a thread");
    }
    crew->client_count++;
    return ERR_OK;
}

enum err crew_begin(const struct session *session, crew_work *work, void *context,
                    struct crew **out, struct errmsg *detail)
{
    struct crew *crew = memory_zeroed(1, sizeof *crew);
    enum err error = ERR_OK;
    // Each thread's own malloc arena would reserve 64 MiB, which counts against `ulimit -v`.
    mallopt(M_ARENA_MAX, 1);
    crew->work = work;
    crew->context = context;
    CHECK(pthread_mutex_init(&crew->mutex, NULL) == 0 &&
          pthread_cond_init(&crew->given, NULL) == 0 && pthread_cond_init(&crew->taken, NULL) == 0);
    for (size_t i = 0; i < CREW_CLIENTS && error == ERR_OK; i++)
        error = add_client(crew, session, detail);
    if (crew->client_count == 0) {
        free(crew);
        return error;
    }
    *out = crew;
    return ERR_OK;
}

bool crew_give(struct crew *crew, struct crew_job *job)
{
    size_t bytes = bytes_of(job);
    pthread_mutex_lock(&crew->mutex);
    while (crew->error == ERR_OK && (crew->count == CREW_JOBS_MAX ||
                                     (crew->bytes > 0 && crew->bytes + bytes > CREW_BYTES_MAX)))
        pthread_cond_wait(&crew->taken, &crew->mutex);
    bool goes_on = crew->error == ERR_OK;
    if (goes_on) {
        crew->jobs[(crew->first + crew->count++) % CREW_JOBS_MAX] = *job;
        crew->bytes += bytes;
        pthread_cond_signal(&crew->given);
    }
    pthread_mutex_unlock(&crew->mutex);
    if (!goes_on)
        release_job(job);
    return goes_on;
}

bool crew_give_key(void *crew, struct slice key)
{
    struct crew_job job = {.number = 0};
    buf_init(&job.key, KEY_BYTES_MAX);
    buf_init(&job.value, 0);
    buf_append_slice(&job.key, key);
    return crew_give(crew, &job);
}

enum err crew_end(struct crew *crew, uint64_t *number, struct errmsg *detail)
{
    pthread_mutex_lock(&crew->mutex);
    crew->ended = true;
    pthread_cond_broadcast(&crew->given);
    pthread_mutex_unlock(&crew->mutex);
    for (size_t i = 0; i < crew->client_count; i++) {
        pthread_join(crew->threads[i], NULL);
        client_release(&crew->clients[i]);
    }
    for (; crew->count > 0; crew->count--) {
        release_job(&crew->jobs[crew->first]);
        crew->first = (crew->first + 1) % CREW_JOBS_MAX;
    }
    enum err error = crew->error;
    *number = crew->error_number;
    *detail = crew->detail;
    pthread_cond_destroy(&crew->given);
    pthread_cond_destroy(&crew->taken);
    pthread_mutex_destroy(&crew->mutex);
    free(crew);
    return error;
}
