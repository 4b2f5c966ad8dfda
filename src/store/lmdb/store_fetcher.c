#include "store/lmdb/store_fetcher.h"

#include "adapter/os/page_guard.h"
#include "base/check.h"
#include "base/list.h"
#include "base/thread.h"
#include "store/lmdb/store_reader.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/resource.h>

struct fetch {
    struct list link;
    struct store_env *env;
    struct store_span span; // its slices point into `bytes`
    uint64_t tag;
    uint64_t faults;
    uint8_t bytes[];
};

struct store_fetcher {
    void (*notify)(void *context);
    void *context;
    pthread_t threads[STORE_FETCHER_THREADS_MAX];
    unsigned thread_count;
    size_t unreported;
    struct list batch; // the fetches that have not been submitted yet
    size_t batch_count;

    pthread_mutex_t mutex; // guards the following fields
    pthread_cond_t has_work;
    struct list queued;
    struct list finished;
    bool is_stopping;
};

static struct fetch *take_first(struct list *fetches)
{
    struct list *link = list_take_first(fetches);
    return link != NULL ? LIST_ITEM(link, struct fetch, link) : NULL;
}

uint64_t store_fetcher_thread_faults(void)
{
    struct rusage usage;
    return getrusage(RUSAGE_THREAD, &usage) == 0 ? (uint64_t)usage.ru_majflt : 0;
}

// --- the worker threads

struct opening {
    struct store_reader reader;
    struct store_env *env;
    int result;
};

static void open_reader(void *context)
{
    struct opening *opening = context;
    opening->result = store_reader_open(&opening->reader, opening->env);
}

static bool count_down(void *context, struct slice key, struct slice value)
{
    uint32_t *left = context;
    (void)key;
    (void)value;
    return --*left > 0;
}

static bool count_damaged(void *context, struct slice key)
{
    return count_down(context, key, slice_of(NULL, 0));
}

static void read_span(struct store_env *env, const struct store_span *span)
{
    struct opening opening = {.env = env};
    struct store_reader *reader = &opening.reader;
    struct slice value;
    uint32_t left = span->count;
    if (page_guard_run(open_reader, &opening) && opening.result == MDB_SUCCESS) {
        reader->limit = span->limit;
        reader->only_prefetches = true;
        reader->visit_damaged = count_damaged;
        if (left == 0)
            (void)!store_reader_get(reader, span->table, span->first, &value);
        else
            (void)!store_reader_scan(reader, span->table, span->first, span->end, count_down,
                                     &left);
    }
    store_reader_close(reader);
}

static void finish(struct store_fetcher *fetcher, struct fetch *fetch)
{
    atomic_fetch_sub(&fetch->env->fetches, 1);
    pthread_mutex_lock(&fetcher->mutex);
    bool is_first = list_empty(&fetcher->finished);
    list_append(&fetcher->finished, &fetch->link);
    pthread_mutex_unlock(&fetcher->mutex);
    if (is_first)
        fetcher->notify(fetcher->context);
}

// Returns NULL when the fetcher stops.
static struct fetch *wait_for_fetch(struct store_fetcher *fetcher)
{
    pthread_mutex_lock(&fetcher->mutex);
    while (!fetcher->is_stopping && list_empty(&fetcher->queued))
        pthread_cond_wait(&fetcher->has_work, &fetcher->mutex);
    struct fetch *fetch = fetcher->is_stopping ? NULL : take_first(&fetcher->queued);
    pthread_mutex_unlock(&fetcher->mutex);
    return fetch;
}

static void *work(void *argument)
{
    struct store_fetcher *fetcher = argument;
    uint64_t faults = store_fetcher_thread_faults();
    for (struct fetch *fetch; (fetch = wait_for_fetch(fetcher)) != NULL;) {
        read_span(fetch->env, &fetch->span);
        fetch->faults = store_fetcher_thread_faults() - faults;
        faults += fetch->faults;
        finish(fetcher, fetch);
    }
    return NULL;
}

// --- the event loop

struct store_fetcher *store_fetcher_new(void (*notify)(void *context), void *context)
{
    struct store_fetcher *fetcher = memory_zeroed(1, sizeof *fetcher);
    fetcher->notify = notify;
    fetcher->context = context;
    CHECK(pthread_mutex_init(&fetcher->mutex, NULL) == 0);
    CHECK(pthread_cond_init(&fetcher->has_work, NULL) == 0);
    list_init(&fetcher->batch);
    list_init(&fetcher->queued);
    list_init(&fetcher->finished);
    return fetcher;
}

void store_fetcher_free(struct store_fetcher *fetcher)
{
    struct fetch *fetch;
    if (fetcher == NULL)
        return;
    pthread_mutex_lock(&fetcher->mutex);
    fetcher->is_stopping = true;
    pthread_mutex_unlock(&fetcher->mutex);
    pthread_cond_broadcast(&fetcher->has_work);
    for (unsigned i = 0; i < fetcher->thread_count; i++)
        CHECK(pthread_join(fetcher->threads[i], NULL) == 0);
    while ((fetch = take_first(&fetcher->queued)) != NULL) {
        atomic_fetch_sub(&fetch->env->fetches, 1);
        free(fetch);
    }
    list_move_all(&fetcher->finished, &fetcher->batch);
    while ((fetch = take_first(&fetcher->finished)) != NULL)
        free(fetch);
    pthread_cond_destroy(&fetcher->has_work);
    pthread_mutex_destroy(&fetcher->mutex);
    free(fetcher);
}

// A worker receives only the signals that its own reads raise.
static void start_thread(struct store_fetcher *fetcher)
{
    if (thread_start(work, fetcher, &fetcher->threads[fetcher->thread_count]) == 0)
        fetcher->thread_count++;
}

size_t store_fetcher_add(struct store_fetcher *fetcher, const struct store_span *span, uint64_t tag)
{
    struct fetch *fetch = memory_new(sizeof *fetch + span->first.length + span->end.length);
    uint8_t *at = fetch->bytes;
    *fetch = (struct fetch){.span = *span, .tag = tag};
    fetch->span.first = slice_copy_to(&at, span->first);
    fetch->span.end = slice_copy_to(&at, span->end);
    list_append(&fetcher->batch, &fetch->link);
    return ++fetcher->batch_count;
}

void store_fetcher_submit(struct store_fetcher *fetcher, struct store_env *env)
{
    if (fetcher->batch_count == 0)
        return;
    for (struct list *at = fetcher->batch.next; at != &fetcher->batch; at = at->next) {
        LIST_ITEM(at, struct fetch, link)->env = env;
        atomic_fetch_add(&env->fetches, 1);
    }
    fetcher->unreported += fetcher->batch_count;
    fetcher->batch_count = 0;
    if (fetcher->unreported > fetcher->thread_count &&
        fetcher->thread_count < STORE_FETCHER_THREADS_MAX)
        start_thread(fetcher);
    // If the system refuses even one thread, the event loop takes the page faults itself.
    while (fetcher->thread_count == 0 && !list_empty(&fetcher->batch))
        finish(fetcher, take_first(&fetcher->batch));
    pthread_mutex_lock(&fetcher->mutex);
    list_move_all(&fetcher->queued, &fetcher->batch);
    pthread_mutex_unlock(&fetcher->mutex);
    pthread_cond_signal(&fetcher->has_work);
}

void store_fetcher_poll(struct store_fetcher *fetcher, store_fetcher_report *report)
{
    struct list finished;
    if (fetcher->unreported == 0)
        return;
    list_init(&finished);
    pthread_mutex_lock(&fetcher->mutex);
    list_move_all(&finished, &fetcher->finished);
    pthread_mutex_unlock(&fetcher->mutex);
    for (struct fetch *fetch; (fetch = take_first(&finished)) != NULL;) {
        fetcher->unreported--;
        report(fetcher->context, &fetch->span, fetch->tag, fetch->faults);
        free(fetch);
    }
}
