#include "core/strong/execution/reads.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/execution/memory_claim.h"
#include "core/strong/storage/record_header.h"
#include "core/strong/storage/damage.h"

#include <stdlib.h>

enum {
    IDLE_MAX = 64,
    KEPT_BYTES_MAX = 64 << 10, // of the request's copy in an idle read
    SLICE_MIN_US = 1000,
    GETS_PER_REPORT = 8,
    // Reads that have worked for longer than this may hold much memory, so only the oldest few of
    // them take turns.
    HEAVY_US = 20 * 1000,
    HEAVY_RUNNING_MAX = 4,
    SCAN_COUNT_FIRST = 32,
    SCAN_COUNT_MAX = 1024
};

static struct read *read_of(struct list *link)
{
    return LIST_ITEM(link, struct read, link);
}

static struct read *read_of_source(void *source)
{
    return LIST_ITEM(source, struct read, view);
}

// --- on the fiber

static void depend_on_batch(struct read *read, uint64_t batch)
{
    if (batch > read->view.batch && batch > read->view.shard->committed)
        read->view.batch = batch;
}

static void open_snapshot(struct read *read)
{
    // A read that has started over gets a complete snapshot, for which writes even wait for the
    // disk. It could otherwise lose a version in every attempt.
    read_snapshot_open(&read->snapshot, &read->view.execution->storage->snapshots,
                       read->restarts > 0);
    read->flushed = read->view.shard->flushed;
    read->flush_batch = read->view.shard->flush_batch;
}

// Returns whether the read may go on. Otherwise its transaction has failed.
static bool is_valid(struct read *read)
{
    read->is_abandoned |= read->snapshot.is_lost;
    if (read->is_abandoned)
        txn_fail(&read->txn, ERR_BUSY);
    return !read->is_abandoned;
}

static void suspend(struct read *read)
{
    if (is_valid(read))
        txn_claim_memory(&read->txn);
    if (read->txn.error != ERR_OK)
        return;
    // A read that has seen nothing yet can take any later state as its moment, and needs no
    // snapshot.
    if (read->has_read && read->snapshot.snapshots == NULL && RULE(READ_SNAPSHOT))
        open_snapshot(read);
    read->view.execution->reads.fibers->suspend(read->fiber);
}

static bool has_used_turn(struct read *read)
{
    struct execution *execution = read->view.execution;
    if (execution->reads.yield_one_in != 0) {
        read->progress.credit = 0;
        return execution_yields_at_random(execution);
    }
    return read->progress.work_us >= read->resumed_work_us + SLICE_MIN_US &&
           progress_has_used_share(execution->local->progress);
}

static void report_progress(struct progress_hook *progress)
{
    struct read *read = LIST_ITEM(progress, struct read, progress);
    struct progress_hook *host = read->view.execution->local->progress;
    progress_report(host);
    progress->work_us += progress_work_us(host) - read->host_work_us;
    read->host_work_us = progress_work_us(host);
    // The caller may still use the record that it has just been given, which a write could free
    // during a suspension (invariant 3).
    bool may_suspend = !read->is_scanning && !read->has_lent;
    read->has_lent = false;
    if (may_suspend && has_used_turn(read))
        suspend(read);
    // A script that reads nothing looks only at its time limit.
    if (!is_valid(read) || read->view.claim.is_refused)
        progress->work_us += UINT64_C(1000) * UINT32_MAX; // this exceeds every time limit
}

static bool is_known_cached(const struct read *read, struct slice name)
{
    return read->cached_end.length != 0 &&
           slice_compare(name, store_key_slice(&read->cached_first)) >= 0 &&
           slice_compare(name, store_key_slice(&read->cached_end)) < 0;
}

static enum err read_snapshot_record(void *source, struct slice name, bool is_whole,
                                     struct record *out)
{
    struct read *read = read_of_source(source);
    read->has_lent = false;
    if (++read->gets % GETS_PER_REPORT == 0)
        progress_report(&read->progress);
    if (is_valid(read) && !is_known_cached(read, name) &&
        prefetch_record(&read->prefetch, name, NULL))
        suspend(read);
    const struct saved_version *version = read_snapshot_find(&read->snapshot, name);
    if (!is_valid(read))
        return ERR_BUSY;
    read->has_read = read->has_lent = true;
    // Without a saved version, the record has not changed since the snapshot. The ordinary view
    // also reports the error of a damaged slot.
    if (version == NULL || damage_admit(read->view.execution->storage, name) != ERR_OK)
        return (is_whole ? read->view_ops->get : read->view_ops->peek)(source, name, out);
    depend_on_batch(read, version->batch);
    *out = version->record;
    return out->dead ? ERR_NOT_FOUND : ERR_OK;
}

static enum err get(void *source, struct slice name, struct record *out)
{
    return read_snapshot_record(source, name, true, out);
}

static enum err peek(void *source, struct slice name, struct record *out)
{
    return read_snapshot_record(source, name, false, out);
}

static bool lend(void *source, struct slice name, uint64_t hash, struct txn_loan *out)
{
    struct read *read = read_of_source(source);
    bool is_lent = read_snapshot_find(&read->snapshot, name) == NULL && is_valid(read) &&
                   read->view_ops->lend(source, name, hash, out);
    read->has_read |= is_lent;
    return is_lent;
}

static enum err scan_part(struct read *read, struct store_key *next, struct slice end,
                          unsigned count, txn_visit *visit, void *context)
{
    const struct tail *tail = read->prefetch.tail;
    const struct store_span span = {.table = STORE_RECORDS,
                                    .first = store_key_slice(next),
                                    .end = end,
                                    .count = count,
                                    .limit = record_header_bytes};
    if (is_valid(read) && prefetch_span(&read->prefetch, &span))
        suspend(read);
    if (!is_valid(read) || shard_view_awaits_repair(&read->view))
        return ERR_BUSY;
    // A scan also depends on the absence of records, which any uncommitted batch may have deleted.
    depend_on_batch(read, shard_newest_batch(read->view.shard));
    read->has_read = read->is_scanning = true;
    const struct store_mode mode = {.limit = span.limit};
    enum err error =
        read_snapshot_scan(&read->snapshot, tail, next, end, count, visit, context, &mode);
    read->is_scanning = false;
    return is_valid(read) && !shard_view_awaits_repair(&read->view) ? error : ERR_BUSY;
}

// The store cannot be used during one of its scans, so the read is suspended only between parts.
static enum err scan_snapshot(void *source, struct slice first, struct slice end, txn_visit *visit,
                              void *context)
{
    struct read *read = read_of_source(source);
    struct store_key next;
    store_key_copy(&next, first);
    for (unsigned count = SCAN_COUNT_FIRST;;) {
        enum err error = scan_part(read, &next, end, count, visit, context);
        if (error != ERR_OK || next.length == 0)
            return error;
        read->has_lent = false;
        progress_report(&read->progress);
        if (count < SCAN_COUNT_MAX)
            count *= 2;
    }
}

// The keys of a pipeline are fetched in parallel.
static void expect_keys(void *source, const struct slice *keys, size_t count)
{
    struct read *read = read_of_source(source);
    if (count > 1 && is_valid(read) &&
        prefetch_keys(&read->prefetch, read->txn.setting.keyspace, keys, count))
        suspend(read);
    if (is_valid(read))
        read->view_ops->expect(source, keys, count);
}

static void expect_range(void *source, struct slice first, struct slice end, uint32_t count)
{
    struct read *read = read_of_source(source);
    const struct store_span span = {
        .table = STORE_RECORDS, .first = first, .end = end, .count = count};
    if (is_valid(read) && prefetch_span(&read->prefetch, &span))
        suspend(read);
    store_key_copy(&read->cached_first, first);
    store_key_copy(&read->cached_end, end);
}

static struct stamp flushed(void *source)
{
    struct read *read = read_of_source(source);
    read->has_read = true;
    if (!is_valid(read))
        return read->flushed;
    if (read->snapshot.snapshots == NULL)
        return read->view_ops->flushed(source);
    depend_on_batch(read, read->flush_batch);
    return read->flushed;
}

// A watermark that is newer than the snapshot is still exceeded by every later delete.
static uint64_t watermark(void *source, struct slice key)
{
    struct read *read = read_of_source(source);
    return is_valid(read) ? read->view_ops->watermark(source, key) : 0;
}

static bool is_quiet(void *source, struct slice key, uint64_t since)
{
    struct read *read = read_of_source(source);
    return is_valid(read) && read->view_ops->is_quiet(source, key, since);
}

static void run_read(void *context)
{
    struct read *read = context;
    const struct executor *executor = &read->view.execution->executor;
    executor->run(executor->context, &read->txn, &read->request, &read->reply);
    memory_claim_end(&read->view);
    read->has_ended = true;
}

// --- running a read

static void enter(struct read *read, uint64_t now_us)
{
    struct execution *execution = read->view.execution;
    read->resumed_us = now_us;
    read->resumed_work_us = read->progress.work_us;
    read->host_work_us = progress_work_us(execution->local->progress);
    read->prefetch.pending = 0;
    execution->reads.fibers->resume(read->fiber);
    if (read->has_ended)
        read_snapshot_close(&read->snapshot);
}

void read_start(struct read *read, struct shard *shard, uint16_t slot, bool has_priority,
                uint64_t now_us)
{
    static const struct txn_source_ops ops = {.get = get,
                                              .peek = peek,
                                              .lend = lend,
                                              .scan = scan_snapshot,
                                              .expect = expect_keys,
                                              .expect_range = expect_range,
                                              .flushed = flushed,
                                              .watermark = watermark,
                                              .is_quiet = is_quiet};
    struct execution *execution = read->view.execution;
    struct txn_setting setting =
        shard_view_begin(&read->view, execution, shard, slot, false, false)->setting;
    read->view_ops = setting.ops;
    setting.ops = &ops;
    setting.progress = &read->progress;
    txn_begin(&read->txn, &setting);
    memory_claim_begin(&read->view, &read->txn, &read->request, has_priority);
    read->began_us = now_us;
    enter(read, now_us);
    if (!read->has_ended)
        list_append(&execution->reads.suspended, &read->link);
}

void read_resume(struct read *read, uint64_t now_us)
{
    CHECK(!read->has_ended);
    enter(read, now_us);
    if (read->has_ended)
        list_remove(&read->link);
}

void read_abandon(struct read *read)
{
    read->is_abandoned = true;
    // The fiber is resumed so that it fails its transaction and releases what it holds.
    read_resume(read, read->resumed_us);
    CHECK(read->has_ended);
}

// --- the pool

static struct read *read_new(struct execution *execution)
{
    struct read *read = memory_zeroed(1, sizeof *read);
    read->fiber = execution->reads.fibers->create(run_read, read);
    if (read->fiber == NULL) {
        free(read);
        return NULL;
    }
    txn_init(&read->txn);
    read->txn.page_entries_max = execution->txn.page_entries_max;
    buf_init(&read->request_bytes, SIZE_MAX);
    read->view.execution = execution;
    return read;
}

static void read_free(struct execution *execution, struct read *read)
{
    execution->reads.fibers->destroy(read->fiber);
    txn_release(&read->txn);
    buf_release(&read->request_bytes);
    free(read);
}

// The most recently used read has the warmest stack.
static struct read *take_idle(struct read_pool *pool)
{
    struct read *read = read_of(pool->idle.previous);
    list_remove(&read->link);
    pool->idle_count--;
    return read;
}

struct read *reads_take(struct execution *execution, uint64_t handle, const struct request *request,
                        unsigned restarts)
{
    struct read_pool *pool = &execution->reads;
    // Without a fiber, the caller runs the read to its end, so repeated restarts cannot starve it.
    if (pool->fibers == NULL || pool->taken_count == READS_MAX || restarts >= READ_RESTARTS_MAX)
        return NULL;
    struct read *read = pool->idle_count > 0 ? take_idle(pool) : read_new(execution);
    if (read == NULL)
        return NULL;
    pool->taken_count++;
    buf_clear(&read->request_bytes);
    read->request =
        request_copy(request, buf_extend(&read->request_bytes, request_copy_bytes(request) + 1));
    read->prefetch = (struct prefetch){.tail = &execution->storage->tail, .handle = handle};
    read->cached_end.length = 0;
    read->snapshot = (struct read_snapshot){0};
    read->progress = (struct progress_hook){.report = report_progress};
    read->restarts = restarts;
    read->has_read = read->is_abandoned = read->has_ended = false;
    return read;
}

void reads_return(struct execution *execution, struct read *read)
{
    struct read_pool *pool = &execution->reads;
    CHECK(read->has_ended);
    pool->taken_count--;
    if (pool->idle_count == IDLE_MAX) {
        read_free(execution, read);
        return;
    }
    buf_clear_and_trim(&read->txn.output);
    if (read->request_bytes.capacity > KEPT_BYTES_MAX)
        buf_release(&read->request_bytes);
    list_append(&pool->idle, &read->link);
    pool->idle_count++;
}

void reads_release(struct execution *execution)
{
    for (struct read *read; (read = reads_oldest(execution)) != NULL;) {
        read_abandon(read);
        reads_return(execution, read);
    }
    for (struct list *link; (link = list_take_first(&execution->reads.idle)) != NULL;)
        read_free(execution, read_of(link));
    execution->reads.idle_count = 0;
}

struct read *reads_oldest(const struct execution *execution)
{
    const struct list *suspended = &execution->reads.suspended;
    return list_empty(suspended) ? NULL : read_of(suspended->next);
}

struct read *reads_find(const struct execution *execution, uint64_t handle)
{
    const struct list *suspended = &execution->reads.suspended;
    for (struct list *link = suspended->next; link != suspended; link = link->next)
        if (read_of(link)->prefetch.handle == handle)
            return read_of(link);
    return NULL;
}

struct read *reads_next(const struct execution *execution, uint64_t stalled_us)
{
    const struct list *suspended = &execution->reads.suspended;
    struct read *next = NULL;
    unsigned heavy_count = 0;
    for (struct list *link = suspended->next; link != suspended; link = link->next) {
        struct read *read = read_of(link);
        if (read->prefetch.pending > 0) {
            if (read->resumed_us >= stalled_us)
                continue; // its fetches may still end
        } else if (read->progress.work_us >= HEAVY_US && ++heavy_count > HEAVY_RUNNING_MAX) {
            continue;
        }
        if (next == NULL || read->resumed_us < next->resumed_us)
            next = read;
    }
    return next;
}
