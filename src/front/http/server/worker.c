#include "front/http/server/worker.h"

#include "base/check.h"
#include "base/thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct worker {
    pthread_t thread;
    int fd;
    size_t out;            // jobs not yet completed; used by the event loop only
    pthread_mutex_t mutex; // protects the fields below
    pthread_cond_t given;
    struct list waiting;
    struct list ended;
    bool stopping;
};

static struct job *take_first(struct list *jobs)
{
    struct list *link = list_take_first(jobs);
    return link == NULL ? NULL : LIST_ITEM(link, struct job, link);
}

// Blocks until there is a job. Returns NULL when the worker is stopping.
static struct job *await_job(struct worker *worker)
{
    pthread_mutex_lock(&worker->mutex);
    while (list_empty(&worker->waiting) && !worker->stopping)
        pthread_cond_wait(&worker->given, &worker->mutex);
    struct job *job = worker->stopping ? NULL : take_first(&worker->waiting);
    pthread_mutex_unlock(&worker->mutex);
    return job;
}

static void *run(void *context)
{
    struct worker *worker = context;
    const uint64_t one = 1;
    struct job *job;
    while ((job = await_job(worker)) != NULL) {
        job->work(job);
        pthread_mutex_lock(&worker->mutex);
        list_append(&worker->ended, &job->link);
        pthread_mutex_unlock(&worker->mutex);
        CHECK(write(worker->fd, &one, sizeof one) == sizeof one);
    }
    return NULL;
}

enum err worker_new(struct worker **out, struct errmsg *detail)
{
    struct worker *worker = memory_zeroed(1, sizeof *worker);
    list_init(&worker->waiting);
    list_init(&worker->ended);
    pthread_mutex_init(&worker->mutex, NULL);
    pthread_cond_init(&worker->given, NULL);
    worker->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    int problem = worker->fd < 0 ? errno : thread_start(run, worker, &worker->thread);
    if (problem == 0) {
        *out = worker;
        return ERR_OK;
    }
    if (worker->fd >= 0)
        close(worker->fd);
    free(worker);
    return errmsg_set(detail, ERR_IO, "cannot start a worker thread: %s", strerror(problem));
}

static void hand_back(struct worker *worker, struct list *jobs)
{
    struct job *job;
    while ((job = take_first(jobs)) != NULL) {
        worker->out--;
        job->done(job);
    }
}

void worker_free(struct worker *worker)
{
    if (worker == NULL)
        return;
    pthread_mutex_lock(&worker->mutex);
    worker->stopping = true;
    pthread_cond_signal(&worker->given);
    pthread_mutex_unlock(&worker->mutex);
    pthread_join(worker->thread, NULL);
    hand_back(worker, &worker->ended);
    hand_back(worker, &worker->waiting);
    pthread_cond_destroy(&worker->given);
    pthread_mutex_destroy(&worker->mutex);
    close(worker->fd);
    free(worker);
}

void worker_submit(struct worker *worker, struct job *job)
{
    worker->out++;
    list_init(&job->link);
    pthread_mutex_lock(&worker->mutex);
    list_append(&worker->waiting, &job->link);
    pthread_cond_signal(&worker->given);
    pthread_mutex_unlock(&worker->mutex);
}

int worker_fd(const struct worker *worker)
{
    return worker->fd;
}

void worker_collect(struct worker *worker)
{
    uint64_t count;
    struct list ended;
    if (worker->out == 0 || read(worker->fd, &count, sizeof count) < 0)
        return;
    list_init(&ended);
    pthread_mutex_lock(&worker->mutex);
    list_move_all(&ended, &worker->ended);
    pthread_mutex_unlock(&worker->mutex);
    hand_back(worker, &ended);
}
