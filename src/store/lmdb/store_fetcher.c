#include "store/lmdb/store_fetcher.h"

#include "adapter/os/page_guard.h"
#include "base/check.h"
#include "base/list.h"
#include "base/thread.h"
#include "store/lmdb/store_reader.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

// A fetch of a scan ends once it has read this many pages, which is the work of one step.
enum { SCAN_PAGES_MAX = 512 };

struct fetch {
    struct list link;
    struct store_env *env;
    struct store_span span; // its slices point into `bytes`
    uint64_t tag;
    uint8_t bytes[];
};

// A queue of fetches with its threads.
struct lane {
    struct store_fetcher *fetcher;
    void *(*work)(void *lane);
    pthread_t threads[STORE_FETCHER_THREADS_MAX];
    unsigned thread_count;
    unsigned thread_count_max;
    size_t unreported;

    pthread_cond_t has_work;
    struct list queued; // guarded by the fetcher's mutex
};

struct store_fetcher {
    void (*notify)(void *context);
    void *context;
    struct disk_pace *pace;
    struct lane urgent;
    struct lane optional;

    pthread_mutex_t mutex; // guards the following fields
    struct list finished;
    bool is_stopping;
};

static struct fetch *take_first(struct list *fetches)
{
    struct list *link = list_take_first(fetches);
    return link != NULL ? LIST_ITEM(link, struct fetch, link) : NULL;
}

// --- the worker threads

// Reads the spans of one table.
struct fetcher_reading {
    struct store_reader reader;
    struct store_pager pager;
    struct store_env *env;
    bool is_open;
    uint8_t next[STORE_KEY_BYTES_MAX]; // where a scan that has paused continues
    size_t next_length;
    size_t pages_before; // that the pager had read when this part of the scan began
};

static void open_reader(void *context)
{
    struct fetcher_reading *reading = context;
    reading->is_open = store_reader_open(&reading->reader, reading->env) == MDB_SUCCESS;
}

// Damage is left for the event loop's read to report.
static bool count_damaged(void *context, struct slice key)
{
    struct fetcher_reading *reading = context;
    (void)key;
    return --reading->reader.pairs_ahead > 0;
}

static bool count_pair(void *context, struct slice key, struct slice value)
{
    struct fetcher_reading *reading = context;
    uint8_t *at = reading->next;
    (void)value;
    if (--reading->reader.pairs_ahead == 0 || reading->pager.pages_read >= SCAN_PAGES_MAX)
        return false;
    if (reading->pager.pace == NULL || reading->pager.pages_read == reading->pages_before)
        return true;
    reading->next_length = slice_copy_to(&at, key).length;
    return false;
}

// `pace` is NULL for an urgent fetch. Call store_reader_close even if this returns false.
static bool fetcher_begin_reading(struct fetcher_reading *reading, struct store_env *env,
                                  struct disk_pace *pace)
{
    *reading = (struct fetcher_reading){.env = env, .pager.pace = pace};
    if (!page_guard_run(open_reader, reading) || !reading->is_open)
        return false;
    reading->reader.only_prefetches = true;
    reading->reader.visit_damaged = count_damaged;
    reading->reader.pager = &reading->pager;
    return true;
}

static void read_key(struct fetcher_reading *reading, const struct store_span *span)
{
    struct slice value;
    reading->reader.limit = span->limit;
    (void)!store_reader_get(&reading->reader, span->table, span->first, &value);
}

// With a pace, the scan stops behind the first pair that needed the disk, and sets `next`.
static void scan_from(struct fetcher_reading *reading, const struct store_span *span,
                      struct slice first)
{
    reading->reader.limit = span->limit;
    reading->next_length = 0;
    reading->pages_before = reading->pager.pages_read;
    (void)!store_reader_scan(&reading->reader, span->table, first, span->end, count_pair, reading);
}

static void read_urgent(const struct fetch *fetch)
{
    struct fetcher_reading reading;
    if (fetcher_begin_reading(&reading, fetch->env, NULL)) {
        reading.reader.pairs_ahead = fetch->span.count;
        if (fetch->span.count == 0)
            read_key(&reading, &fetch->span);
        else
            scan_from(&reading, &fetch->span, fetch->span.first);
    }
    store_reader_close(&reading.reader);
}

// Gives clients their share of the disk after a step that began at `began_ns`.
static void yield_disk(struct fetcher_reading *reading, uint64_t began_ns)
{
    struct disk_pace *pace = reading->pager.pace;
    store_reader_reset(&reading->reader);
    if (reading->pager.pages_read == reading->pages_before)
        return;
    disk_pace_charge(pace, began_ns, disk_pace_now_ns());
    const struct timespec until = disk_pace_timespec(disk_pace_resume_ns(pace));
    (void)clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
}

static void scan_at_pace(struct fetcher_reading *reading, const struct store_span *span)
{
    uint8_t resumed[STORE_KEY_BYTES_MAX];
    reading->reader.pairs_ahead = span->count;
    for (struct slice first = span->first;; reading->reader.pairs_ahead++) {
        uint8_t *at = resumed;
        uint64_t began_ns = disk_pace_now_ns();
        scan_from(reading, span, first);
        yield_disk(reading, began_ns);
        if (reading->next_length == 0)
            return;
        first = slice_copy_to(&at, slice_of(reading->next, reading->next_length));
    }
}

static void read_keys_at_pace(struct fetcher_reading *reading, struct fetch *const *group,
                              size_t count)
{
    struct slice keys[DISK_PACE_WINDOW_MAX];
    uint64_t began_ns = disk_pace_now_ns();
    for (int table = 0; table < STORE_TABLE_COUNT; table++) {
        size_t found = 0;
        for (size_t i = 0; i < count; i++)
            if ((int)group[i]->span.table == table)
                keys[found++] = group[i]->span.first;
        if (found > 0)
            store_reader_read_ahead(&reading->reader, (enum store_table)table, keys, found);
    }
    for (size_t i = 0; i < count; i++)
        read_key(reading, &group[i]->span);
    yield_disk(reading, began_ns);
}

// `group` is one scan, or single keys.
static void read_optional(struct disk_pace *pace, struct fetch *const *group, size_t count)
{
    struct fetcher_reading reading;
    if (fetcher_begin_reading(&reading, group[0]->env, pace)) {
        if (group[0]->span.count > 0)
            scan_at_pace(&reading, &group[0]->span);
        else
            read_keys_at_pace(&reading, group, count);
    }
    store_reader_close(&reading.reader);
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

static bool can_join(const struct fetch *first, const struct list *queued)
{
    const struct fetch *next = LIST_ITEM(queued->next, struct fetch, link);
    return first->span.count == 0 && next->span.count == 0 && next->env == first->env;
}

// Takes the next fetch, and if it is of a single key, up to `count_max` such fetches. Returns their
// number, which is 0 when the fetcher stops.
static size_t wait_for_fetches(struct lane *lane, size_t count_max, struct fetch **out)
{
    struct store_fetcher *fetcher = lane->fetcher;
    size_t count = 0;
    pthread_mutex_lock(&fetcher->mutex);
    while (!fetcher->is_stopping && list_empty(&lane->queued))
        pthread_cond_wait(&lane->has_work, &fetcher->mutex);
    while (!fetcher->is_stopping && count < count_max && !list_empty(&lane->queued) &&
           (count == 0 || can_join(out[0], &lane->queued)))
        out[count++] = take_first(&lane->queued);
    pthread_mutex_unlock(&fetcher->mutex);
    return count;
}

static void *work_on_urgent(void *argument)
{
    struct lane *lane = argument;
    for (struct fetch *fetch; wait_for_fetches(lane, 1, &fetch) > 0;) {
        read_urgent(fetch);
        finish(lane->fetcher, fetch);
    }
    return NULL;
}

static void *work_on_optional(void *argument)
{
    struct lane *lane = argument;
    struct disk_pace *pace = lane->fetcher->pace;
    struct fetch *group[DISK_PACE_WINDOW_MAX];
    for (;;) {
        size_t count = wait_for_fetches(lane, disk_pace_window(pace, disk_pace_now_ns()), group);
        if (count == 0)
            return NULL;
        read_optional(pace, group, count);
        for (size_t i = 0; i < count; i++)
            finish(lane->fetcher, group[i]);
    }
}

// --- the event loop

static void init_lane(struct lane *lane, struct store_fetcher *fetcher, void *(*work)(void *lane),
                      unsigned thread_count_max)
{
    *lane = (struct lane){.fetcher = fetcher, .work = work, .thread_count_max = thread_count_max};
    CHECK(pthread_cond_init(&lane->has_work, NULL) == 0);
    list_init(&lane->queued);
}

struct store_fetcher *store_fetcher_new(struct disk_pace *pace, void (*notify)(void *context),
                                        void *context)
{
    struct store_fetcher *fetcher = memory_zeroed(1, sizeof *fetcher);
    fetcher->notify = notify;
    fetcher->context = context;
    fetcher->pace = pace;
    CHECK(pthread_mutex_init(&fetcher->mutex, NULL) == 0);
    init_lane(&fetcher->urgent, fetcher, work_on_urgent, STORE_FETCHER_THREADS_MAX);
    init_lane(&fetcher->optional, fetcher, work_on_optional, 1);
    list_init(&fetcher->finished);
    return fetcher;
}

static void release_lane(struct lane *lane)
{
    struct fetch *fetch;
    pthread_cond_broadcast(&lane->has_work);
    for (unsigned i = 0; i < lane->thread_count; i++)
        CHECK(pthread_join(lane->threads[i], NULL) == 0);
    while ((fetch = take_first(&lane->queued)) != NULL) {
        atomic_fetch_sub(&fetch->env->fetches, 1);
        free(fetch);
    }
    pthread_cond_destroy(&lane->has_work);
}

void store_fetcher_free(struct store_fetcher *fetcher)
{
    if (fetcher == NULL)
        return;
    pthread_mutex_lock(&fetcher->mutex);
    fetcher->is_stopping = true;
    pthread_mutex_unlock(&fetcher->mutex);
    release_lane(&fetcher->urgent);
    release_lane(&fetcher->optional);
    for (struct fetch *fetch; (fetch = take_first(&fetcher->finished)) != NULL;)
        free(fetch);
    pthread_mutex_destroy(&fetcher->mutex);
    free(fetcher);
}

static struct lane *lane_of(struct store_fetcher *fetcher, const struct store_span *span)
{
    return span->is_optional ? &fetcher->optional : &fetcher->urgent;
}

// A worker receives only the signals that its own reads raise.
static void start_thread(struct lane *lane)
{
    if (thread_start(lane->work, lane, &lane->threads[lane->thread_count]) == 0)
        lane->thread_count++;
}

static struct fetch *fetch_new(struct store_env *env, const struct store_span *span, uint64_t tag)
{
    struct fetch *fetch = memory_new(sizeof *fetch + span->first.length + span->end.length);
    uint8_t *at = fetch->bytes;
    *fetch = (struct fetch){.env = env, .span = *span, .tag = tag};
    fetch->span.first = slice_copy_to(&at, span->first);
    fetch->span.end = slice_copy_to(&at, span->end);
    atomic_fetch_add(&env->fetches, 1);
    return fetch;
}

void store_fetcher_start(struct store_fetcher *fetcher, struct store_env *env,
                         const struct store_span *span, uint64_t tag)
{
    struct lane *lane = lane_of(fetcher, span);
    struct fetch *fetch = fetch_new(env, span, tag);
    if (++lane->unreported > lane->thread_count && lane->thread_count < lane->thread_count_max)
        start_thread(lane);
    // If the system refuses even one thread, the event loop takes the page faults itself.
    if (lane->thread_count == 0) {
        finish(fetcher, fetch);
        return;
    }
    pthread_mutex_lock(&fetcher->mutex);
    list_append(&lane->queued, &fetch->link);
    pthread_mutex_unlock(&fetcher->mutex);
    pthread_cond_signal(&lane->has_work);
}

void store_fetcher_poll(struct store_fetcher *fetcher, store_fetched *report)
{
    struct list finished;
    if (fetcher->urgent.unreported + fetcher->optional.unreported == 0)
        return;
    list_init(&finished);
    pthread_mutex_lock(&fetcher->mutex);
    list_move_all(&finished, &fetcher->finished);
    pthread_mutex_unlock(&fetcher->mutex);
    for (struct fetch *fetch; (fetch = take_first(&finished)) != NULL;) {
        lane_of(fetcher, &fetch->span)->unreported--;
        report(fetcher->context, fetch->tag);
        free(fetch);
    }
}
