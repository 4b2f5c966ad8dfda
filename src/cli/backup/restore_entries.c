#include "cli/backup/restore_entries.h"

#include "base/check.h"
#include "cli/client/space.h"
#include "cli/session/batch.h"
#include "cli/util/interrupt.h"
#include "cli/util/omissions.h"
#include "cli/util/progress.h"
#include "json/members.h"

#include <inttypes.h>
#include <pthread.h>
#include <time.h>

enum { SIGNED_BATCH_ITEMS = 2000 };

struct writer {
    struct restore *restore;
    struct restore_plan *plan;
    struct worker_pool *pool;
    struct batch batch;
    struct progress progress;
    pthread_mutex_t mutex; // guards the counts in `restore`
    json_t *signed_batch;  // owned; signed items waiting to be written
    size_t signed_channel; // the channel of `signed_batch`, as an index into the backup's contents
    // Counts the skipped signed items (such as annotations) that originate in the destination
    // cluster. Only their authors can write them there again.
    uint64_t signed_local;
};

static void add_to_count(struct writer *writer, uint64_t *count, uint64_t keys)
{
    pthread_mutex_lock(&writer->mutex);
    *count += keys;
    pthread_mutex_unlock(&writer->mutex);
}

static void count_keys(struct writer *writer, uint64_t keys)
{
    add_to_count(writer, &writer->restore->keys, keys);
}

// Starts a worker pool, calls `submit` to queue the jobs, and waits until `work` has run on each.
static enum err run_pool(struct writer *writer, worker_task *work,
                         enum err (*submit)(struct writer *, struct errmsg *),
                         struct errmsg *detail)
{
    uint64_t number;
    struct errmsg pool_detail = {""};
    enum err error =
        worker_pool_start(writer->restore->session, work, writer, &writer->pool, detail);
    if (error != ERR_OK)
        return error;
    error = submit(writer, detail);
    enum err pool_error = worker_pool_finish(writer->pool, &number, &pool_detail);
    if (pool_error != ERR_OK) {
        *detail = pool_detail;
        return pool_error;
    }
    return interrupt_seen() ? errmsg_set(detail, ERR_TIMEOUT, "interrupted") : error;
}

// --- writing

static enum err write_absent(struct client *client, const char *keyspace, struct slice entries,
                             uint64_t *written, struct errmsg *detail)
{
    struct buf body;
    buf_init(&body, SIZE_MAX);
    snapshot_entries_append_if_absent(&body, entries);
    enum err error = kv_put_many(client, keyspace, buf_slice(&body), written, detail);
    buf_release(&body);
    return error;
}

// Runs on a worker thread. The job's number is the index of the keyspace in the backup.
static enum err write_batch(void *context, struct client *client, const struct worker_job *job,
                            struct errmsg *detail)
{
    struct writer *writer = context;
    uint64_t written;
    const char *keyspace = writer->restore->destinations[job->number];
    enum err error = options_have(&writer->restore->session->options, OPTION_IF_ABSENT)
                         ? write_absent(client, keyspace, buf_slice(&job->value), &written, detail)
                         : kv_put_many(client, keyspace, buf_slice(&job->value), &written, detail);
    count_keys(writer, error == ERR_OK ? written : 0);
    // ERR_NOT_FOUND is temporary: the node may not have the cluster map with the new keyspace yet.
    return error == ERR_NOT_FOUND ? ERR_RETRY : error;
}

static enum err flush_signed(struct writer *writer, struct errmsg *detail)
{
    struct restore *restore = writer->restore;
    const struct signed_family *family = restore->session->signed_family;
    struct signed_counts counts = {.stored = 0};
    uint64_t count = json_array_size(writer->signed_batch);
    if (count == 0)
        return ERR_OK;
    const char *name = restore->destinations[writer->signed_channel];
    enum err error = family->write(&restore->session->client, signed_family_channel(family, name),
                                   writer->signed_batch, &counts, detail);
    CHECK(json_array_clear(writer->signed_batch) == 0);
    count_keys(writer, counts.stored);
    restore->rejected += counts.rejected;
    if (counts.rejected > 0)
        omissions_add(restore->omissions,
                      "%" PRIu64 " signed items of '%s': the cluster rejected them",
                      counts.rejected, name);
    writer->signed_local += error == ERR_OK ? count - counts.stored - counts.rejected : 0;
    return error;
}

static enum err submit_signed(struct writer *writer, const struct snapshot_entry *entry,
                              struct errmsg *detail)
{
    bool flushes = json_array_size(writer->signed_batch) == SIGNED_BATCH_ITEMS ||
                   writer->signed_channel != entry->keyspace;
    enum err error = flushes ? flush_signed(writer, detail) : ERR_OK;
    if (error != ERR_OK)
        return error;
    json_t *item =
        json_loadb((const char *)entry->value.bytes, entry->value.length, JSON_ALLOW_NUL, NULL);
    if (item == NULL)
        return errmsg_set(detail, ERR_CORRUPT, "a signed item in the backup is not valid JSON");
    writer->signed_channel = entry->keyspace;
    members_append(writer->signed_batch, item);
    return ERR_OK;
}

static enum restore_verdict verdict_for(const struct writer *writer, size_t item,
                                        const struct snapshot_entry *entry)
{
    const struct restore *restore = writer->restore;
    if (entry->type != SNAPSHOT_LIBRARY)
        return restore_plan_verdict(writer->plan, item, entry);
    return restore->destinations[item] == NULL || restore_is_by_key(&restore->session->options)
               ? RESTORE_IGNORES
               : RESTORE_WRITES;
}

static enum err submit_entry(void *context, size_t item, const struct snapshot_entry *entry,
                             uint64_t left, struct errmsg *detail)
{
    struct writer *writer = context;
    struct restore *restore = writer->restore;
    const struct content *content = &restore->backup.contents.items[item];
    enum restore_verdict verdict = verdict_for(writer, item, entry);
    progress_step(&writer->progress, left);
    if (verdict == RESTORE_IGNORES)
        return ERR_OK;
    if (content->has_replica) {
        count_keys(writer, entry->expiry_ms == 0 || entry->expiry_ms / 1000 > (uint64_t)time(NULL));
        return ERR_OK;
    }
    // The cluster skips the signed items that it has, and needs them to link the replies to them.
    if (content->is_signed && content->is_channel)
        return submit_signed(writer, entry, detail);
    if (verdict == RESTORE_WRITES) // run_pool reports the cause of a failure
        return batch_add(&writer->batch, item, entry) ? ERR_OK : ERR_IO;
    if (snapshot_entry_chunk(entry).is_last &&
        !options_have(&restore->session->options, OPTION_IF_ABSENT)) {
        count_keys(writer, 1);
        restore->unchanged++;
    }
    return ERR_OK;
}

static enum err submit_entries(struct writer *writer, struct errmsg *detail)
{
    progress_init(&writer->progress, &writer->restore->session->output, "bytes");
    batch_init(&writer->batch, writer->pool);
    enum err error = backup_reader_walk(&writer->restore->backup, submit_entry, writer, detail);
    if (error == ERR_OK)
        error = flush_signed(writer, detail);
    if (!batch_end(&writer->batch) && error == ERR_OK)
        error = ERR_IO; // run_pool reports the cause
    progress_end(&writer->progress);
    return error;
}

// A channel is normally created by its first write, so empty channels must be created explicitly.
static void create_empty_channels(struct restore *restore)
{
    for (size_t i = 0; i < restore->backup.contents.count; i++) {
        const struct content *content = &restore->backup.contents.items[i];
        const char *name = restore->destinations[i];
        struct errmsg why;
        if (name != NULL && content->is_channel && content->digest.count == 0 &&
            space_subscribe(&restore->session->client, name, &why) != ERR_OK)
            omissions_add(restore->omissions, "empty channel '%s': %s", name, why.text);
    }
}

// --- deleting

// Runs on a worker thread. The job's number is the index of the keyspace in the backup.
static enum err delete_key(void *context, struct client *client, const struct worker_job *job,
                           struct errmsg *detail)
{
    struct writer *writer = context;
    enum err error = batch_delete(client, writer->restore->destinations[job->number],
                                  buf_slice(&job->key), detail);
    add_to_count(writer, &writer->restore->deleted, error == ERR_OK);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

static bool submit_deletion(void *context, const struct key_comparison *key)
{
    struct writer *writer = context;
    // The history that an interrupted restore has now completed has its own deletions.
    if (writer->restore->backup.contents.items[key->keyspace].has_replica)
        return true;
    struct worker_job job = {.number = key->keyspace};
    buf_init(&job.key, SIZE_MAX);
    buf_append_slice(&job.key, key->key);
    return worker_pool_submit(writer->pool, &job);
}

static enum err submit_deletions(struct writer *writer, struct errmsg *detail)
{
    return restore_plan_walk_deletions(writer->plan, submit_deletion, writer, detail);
}

enum err restore_entries(struct restore_plan *plan, struct errmsg *detail)
{
    struct restore *restore = plan->restore;
    struct writer writer = {.restore = restore,
                            .plan = plan,
                            .mutex = PTHREAD_MUTEX_INITIALIZER,
                            .signed_batch = json_array()};
    enum err error = run_pool(&writer, write_batch, submit_entries, detail);
    if (error == ERR_OK && !restore_is_by_key(&restore->session->options))
        create_empty_channels(restore);
    if (error == ERR_OK && options_have(&restore->session->options, OPTION_REPLACE))
        error = run_pool(&writer, delete_key, submit_deletions, detail);
    if (writer.signed_local > 0)
        omissions_add(restore->omissions,
                      "%" PRIu64
                      " signed items (such as annotations) by other authors in this cluster: "
                      "only their authors can sign them again",
                      writer.signed_local);
    json_decref(writer.signed_batch);
    return error;
}
