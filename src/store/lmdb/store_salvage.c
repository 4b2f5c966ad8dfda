#include "store/lmdb/store_salvage.h"

#include "adapter/os/boot_id.h"
#include "adapter/os/file_os.h"
#include "base/check.h"
#include "base/delta.h"
#include "store/memtable/hot_table.h"
#include "store/wal/log_checkpoint.h"
#include "store/wal/store_log.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

struct store_salvage {
    struct progress_hook *progress;
    struct salvage_file *file;
    struct hot_table logged;
    struct store_batch batch; // the WAL record that is being replayed
    bool is_current;
};

static enum err port_get(void *self, enum store_table table, struct slice key, struct slice *out)
{
    struct store_salvage *salvage = self;
    const struct hot_entry *entry = hot_table_find(&salvage->logged, table, key);
    if (entry == NULL)
        return salvage_file_get(salvage->file, table, key, out);
    *out = hot_entry_value(entry);
    return entry->removed ? ERR_NOT_FOUND : ERR_OK;
}

// --- the WAL

// A delta that does not fit is skipped, because its base is newer or is damaged (rule 70).
static void replay_op(struct store_salvage *salvage, struct store_op op)
{
    struct shared *result = op.is_delta ? shared_new(delta_result_length(op.value)) : NULL;
    struct slice base;
    if (result != NULL && port_get(salvage, op.table, op.key, &base) == ERR_OK &&
        delta_apply(base, op.value, result->bytes)) {
        op.value = slice_of(result->bytes, delta_result_length(op.value));
        op.is_delta = false;
    }
    if (!op.is_delta)
        hot_table_apply(&salvage->logged, &op, hot_table_hash(&salvage->logged, op.key));
    shared_release(result);
}

static enum err replay_record(void *context, const struct log_record *record)
{
    struct store_salvage *salvage = context;
    struct store_op op;
    progress_count(salvage->progress);
    store_batch_clear(&salvage->batch);
    enum err error = store_batch_load(&salvage->batch, record->ops);
    for (size_t at = 0; error == ERR_OK && store_batch_next(&salvage->batch, &at, &op);)
        replay_op(salvage, op);
    return error;
}

// Returns where the last unbroken run of records begins. Replaying flushed records does no harm if
// all later ones follow.
static uint64_t find_last_run(const struct slice logs[LOG_FILES], struct log_key key)
{
    uint64_t firsts[LOG_FILES] = {0};
    uint64_t ends[LOG_FILES] = {0};
    for (int i = 0; i < LOG_FILES; i++) {
        struct log_record record;
        for (size_t at = 0; log_record_find(logs[i], key, ends[i], &at, &record);) {
            firsts[i] = record.sequence == ends[i] ? firsts[i] : record.sequence;
            ends[i] = record.sequence + 1;
        }
    }
    int newer = ends[1] > ends[0];
    return ends[1 - newer] == firsts[newer] ? firsts[1 - newer] : firsts[newer];
}

static enum err get_pair(void *file, enum store_table table, struct slice key, struct slice *out,
                         const struct store_mode *mode)
{
    (void)mode;
    return salvage_file_get(file, table, key, out);
}

static bool read_log(const struct files *files, const char *name, struct log_content *out)
{
    struct log_file log = {0};
    bool is_read =
        log_file_open(files, name, false, &log) == ERR_OK && log_file_read(&log, out) == ERR_OK;
    log_file_close(&log);
    return is_read;
}

// Returns whether every record after the checkpoint was replayed. `checkpoint` may be NULL.
static bool replay(struct store_salvage *salvage, const struct files *files,
                   const struct log_mark *mark, const struct log_checkpoint *checkpoint)
{
    static const char *const names[LOG_FILES] = {STORE_LOG_FILE_0, STORE_LOG_FILE_1};
    struct log_content loaded[LOG_FILES] = {{0}};
    struct slice logs[LOG_FILES] = {{0}};
    struct log_end end;
    bool is_complete = checkpoint != NULL;
    for (int i = 0; i < LOG_FILES; i++) {
        is_complete &= read_log(files, names[i], &loaded[i]);
        logs[i] = slice_of(loaded[i].bytes, loaded[i].length);
    }
    uint64_t first = checkpoint != NULL ? checkpoint->sequence + 1 : find_last_run(logs, mark->key);
    is_complete &= log_replay(logs, mark->key, first, replay_record, salvage, &end) == ERR_OK;
    for (int i = 0; i < LOG_FILES; i++)
        log_content_release(&loaded[i]);
    return is_complete && !end.gap && !end.lost_synced;
}

// Returns false if writes may be missing.
static bool load_log(struct store_salvage *salvage, const struct files *files)
{
    static const struct store_ops salvage_ops = {.get = get_pair};
    static const uint8_t any_boot[BOOT_ID_BYTES];
    struct log_checkpoint checkpoint;
    struct log_mark mark = {0};
    bool has_checkpoint =
        log_checkpoint_read(&(struct store){&salvage_ops, salvage->file}, &checkpoint) == ERR_OK;
    bool has_mark = log_mark_read(files, any_boot, &mark) == ERR_OK && mark.present;
    hot_table_init(&salvage->logged, mark.key.seed);
    return has_mark ? replay(salvage, files, &mark, has_checkpoint ? &checkpoint : NULL)
                    : has_checkpoint && !checkpoint.has_log;
}

struct store_salvage *store_salvage_open(const char *directory, struct progress_hook *progress)
{
    struct store_salvage *salvage = memory_zeroed(1, sizeof *salvage);
    struct file_os os = {.directory_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    const struct files files = file_os_port(&os);
    salvage->progress = progress;
    salvage->file = salvage_file_open(os.directory_fd, progress);
    store_batch_init(&salvage->batch);
    salvage->is_current = load_log(salvage, &files) && salvage_file_is_current(salvage->file);
    store_batch_release(&salvage->batch);
    replay_op(salvage,
              (struct store_op){.table = STORE_META, .key = log_checkpoint_key(), .removes = true});
    hot_table_order(&salvage->logged);
    if (os.directory_fd >= 0)
        close(os.directory_fd);
    return salvage;
}

void store_salvage_close(struct store_salvage *salvage)
{
    hot_table_clear(&salvage->logged);
    salvage_file_close(salvage->file);
    free(salvage);
}

// --- scanning

struct merge {
    struct hot_cursor logged;
    salvage_visit *visit;
    void *context;
    bool has_damage;
};

// Visits the WAL's pairs before `end`, and returns the next one, or NULL.
static const struct hot_entry *visit_logged(struct merge *merge, struct slice end)
{
    const struct hot_entry *entry;
    while ((entry = hot_cursor_entry(&merge->logged)) != NULL &&
           (end.length == 0 || slice_compare(hot_entry_key(entry), end) < 0)) {
        struct slice value = hot_entry_value(entry);
        if (!entry->removed && merge->visit != NULL)
            merge->visit(merge->context, hot_entry_key(entry), &value);
        hot_cursor_next(&merge->logged);
    }
    return entry;
}

static void visit_stored(void *context, struct slice key, const struct slice *value)
{
    struct merge *merge = context;
    const struct hot_entry *next = visit_logged(merge, key);
    if (next != NULL && slice_equal(hot_entry_key(next), key))
        return;
    merge->has_damage |= value == NULL;
    if (merge->visit != NULL)
        merge->visit(merge->context, key, value);
}

static bool port_scan(void *self, enum store_table table, struct slice first, struct slice end,
                      salvage_visit *visit, void *context)
{
    struct store_salvage *salvage = self;
    struct merge merge = {.logged = hot_table_seek(&salvage->logged, table, first),
                          .visit = visit,
                          .context = context};
    bool is_complete = salvage_file_scan(salvage->file, table, first, end, visit_stored, &merge);
    (void)visit_logged(&merge, end);
    return is_complete && !merge.has_damage;
}

struct rebuild_source store_salvage_port(struct store_salvage *salvage)
{
    return (struct rebuild_source){salvage, salvage->is_current, port_get, port_scan};
}
