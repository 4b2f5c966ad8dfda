#include "cli/session/worker_pool.h"

#include "base/check.h"
#include "cli/util/interrupt.h"
#include "model/record.h"

#include <malloc.h>
#include <pthread.h>
#include <stdlib.h>

enum { REFUSED_MS_MAX = 30000, PAUSE_MS = 100, STACK_BYTES = 1 << 20 };

struct worker_pool {
    worker_task *work;
    void *context;
    struct client clients[WORKER_POOL_THREADS];
    pthread_t threads[WORKER_POOL_THREADS];
    size_t client_count;

    pthread_mutex_t mutex; // guards the fields below
    pthread_cond_t not_empty;
    pthread_cond_t not_full;
    struct worker_job jobs[WORKER_POOL_JOBS_MAX]; // a ring buffer
    size_t first;
    size_t count;
    size_t bytes;
    bool ended; // no more jobs will be submitted
    enum err error;
    uint64_t error_number;
    struct errmsg detail;
};

static size_t bytes_of(const struct worker_job *job)
{
    return job->key.length + job->value.length;
}

static void release_job(struct worker_job *job)
{
    buf_release(&job->key);
    buf_release(&job->value);
}

// Waits for a job. Returns false when the worker should exit.
static bool await_job(struct worker_pool *pool, struct worker_job *job)
{
    pthread_mutex_lock(&pool->mutex);
    while (pool->count == 0 && !pool->ended && pool->error == ERR_OK)
        pthread_cond_wait(&pool->not_empty, &pool->mutex);
    bool some = pool->count > 0 && pool->error == ERR_OK;
    if (some) {
        *job = pool->jobs[pool->first];
        pool->first = (pool->first + 1) % WORKER_POOL_JOBS_MAX;
        pool->count--;
        pthread_cond_signal(&pool->not_full);
    }
    pthread_mutex_unlock(&pool->mutex);
    return some;
}

static void finish_job(struct worker_pool *pool, struct worker_job *job)
{
    size_t bytes = bytes_of(job);
    release_job(job);
    pthread_mutex_lock(&pool->mutex);
    pool->bytes -= bytes;
    pthread_cond_signal(&pool->not_full);
    pthread_mutex_unlock(&pool->mutex);
}

static void fail(struct worker_pool *pool, enum err error, uint64_t number,
                 const struct errmsg *detail)
{
    pthread_mutex_lock(&pool->mutex);
    if (pool->error == ERR_OK) {
        pool->error = error;
        pool->error_number = number;
        pool->detail = *detail;
    }
    pthread_cond_broadcast(&pool->not_empty);
    pthread_cond_broadcast(&pool->not_full);
    pthread_mutex_unlock(&pool->mutex);
}

// Returns whether the request had no effect and may succeed if it is retried.
static bool is_retryable(enum err error)
{
    return error == ERR_BUSY || error == ERR_RETRY || error == ERR_UNAVAILABLE ||
           error == ERR_CUT_OFF;
}

static enum err run_job(struct worker_pool *pool, struct client *client,
                        const struct worker_job *job, struct errmsg *detail)
{
    uint64_t until_ms = interrupt_now_ms() + REFUSED_MS_MAX;
    for (;;) {
        enum err error = pool->work(pool->context, client, job, detail);
        if (!is_retryable(error) || interrupt_seen() || interrupt_now_ms() >= until_ms)
            return error;
        interrupt_sleep(PAUSE_MS);
    }
}

struct worker {
    struct worker_pool *pool;
    struct client *client;
};

static void *run(void *argument)
{
    struct worker worker = *(struct worker *)argument;
    struct worker_job job;
    free(argument);
    while (await_job(worker.pool, &job)) {
        struct errmsg detail = {""};
        enum err error = interrupt_seen() ? errmsg_set(&detail, ERR_TIMEOUT, "interrupted")
                                          : run_job(worker.pool, worker.client, &job, &detail);
        if (error != ERR_OK)
            fail(worker.pool, error, job.number, &detail);
        finish_job(worker.pool, &job);
    }
    return NULL;
}

static enum err add_client(struct worker_pool *pool, const struct session *session,
                           struct errmsg *detail)
{
    struct client *client = &pool->clients[pool->client_count];
    enum err error =
        client_init(client, &session->client.target, session->client.timeout_ms, detail);
    if (error != ERR_OK)
        return error;
    client->current = pool->client_count % session->client.target.endpoint_count;
    struct worker *worker = memory_new(sizeof *worker);
    *worker = (struct worker){.pool = pool, .client = client};
    pthread_attr_t attributes;
    CHECK(pthread_attr_init(&attributes) == 0 &&
          pthread_attr_setstacksize(&attributes, STACK_BYTES) == 0);
    bool started =
        pthread_create(&pool->threads[pool->client_count], &attributes, run, worker) == 0;
    pthread_attr_destroy(&attributes);
    if (!started) {
        free(worker);
        client_release(client);
        return errmsg_set(detail, ERR_IO, "cannot start a thread");
    }
    pool->client_count++;
    return ERR_OK;
}

enum err worker_pool_start(const struct session *session, worker_task *work, void *context,
                           struct worker_pool **out, struct errmsg *detail)
{
    struct worker_pool *pool = memory_zeroed(1, sizeof *pool);
    enum err error = ERR_OK;
#ifdef __GLIBC__
    // Each thread's own malloc arena would reserve 64 MiB, which counts against `ulimit -v`.
    mallopt(M_ARENA_MAX, 1);
    // Always allocate large values with mmap. On the heap, freeing them would cause fragmentation.
    mallopt(M_MMAP_THRESHOLD, 1 << 20);
#endif
    pool->work = work;
    pool->context = context;
    CHECK(pthread_mutex_init(&pool->mutex, NULL) == 0 &&
          pthread_cond_init(&pool->not_empty, NULL) == 0 &&
          pthread_cond_init(&pool->not_full, NULL) == 0);
    for (size_t i = 0; i < WORKER_POOL_THREADS && error == ERR_OK; i++)
        error = add_client(pool, session, detail);
    if (pool->client_count == 0) {
        free(pool);
        return error;
    }
    *out = pool;
    return ERR_OK;
}

bool worker_pool_submit(struct worker_pool *pool, struct worker_job *job)
{
    size_t bytes = bytes_of(job);
    pthread_mutex_lock(&pool->mutex);
    while (pool->error == ERR_OK &&
           (pool->count == WORKER_POOL_JOBS_MAX ||
            (pool->bytes > 0 && pool->bytes + bytes > WORKER_POOL_BYTES_MAX)))
        pthread_cond_wait(&pool->not_full, &pool->mutex);
    bool is_accepted = pool->error == ERR_OK;
    if (is_accepted) {
        pool->jobs[(pool->first + pool->count++) % WORKER_POOL_JOBS_MAX] = *job;
        pool->bytes += bytes;
        pthread_cond_signal(&pool->not_empty);
    }
    pthread_mutex_unlock(&pool->mutex);
    if (!is_accepted)
        release_job(job);
    return is_accepted;
}

void worker_pool_wait(struct worker_pool *pool)
{
    pthread_mutex_lock(&pool->mutex);
    while (pool->error == ERR_OK && pool->bytes > 0)
        pthread_cond_wait(&pool->not_full, &pool->mutex);
    pthread_mutex_unlock(&pool->mutex);
}

bool worker_pool_submit_key(struct worker_pool *pool, struct slice key)
{
    struct worker_job job = {.number = 0};
    buf_init(&job.key, key.length);
    buf_init(&job.value, 0);
    buf_append_slice(&job.key, key);
    return worker_pool_submit(pool, &job);
}

enum err worker_pool_finish(struct worker_pool *pool, uint64_t *number, struct errmsg *detail)
{
    pthread_mutex_lock(&pool->mutex);
    pool->ended = true;
    pthread_cond_broadcast(&pool->not_empty);
    pthread_mutex_unlock(&pool->mutex);
    for (size_t i = 0; i < pool->client_count; i++) {
        pthread_join(pool->threads[i], NULL);
        client_release(&pool->clients[i]);
    }
    for (; pool->count > 0; pool->count--) {
        release_job(&pool->jobs[pool->first]);
        pool->first = (pool->first + 1) % WORKER_POOL_JOBS_MAX;
    }
    enum err error = pool->error;
    *number = pool->error_number;
    *detail = pool->detail;
    pthread_cond_destroy(&pool->not_empty);
    pthread_cond_destroy(&pool->not_full);
    pthread_mutex_destroy(&pool->mutex);
    free(pool);
    return error;
}
