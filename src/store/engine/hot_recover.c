#include "store/engine/hot_store_parts.h"
#include "store/common/store_directory.h"
#include "store/common/store_suspicion.h"

static enum err replay_record(void *context, const struct log_record *record)
{
    struct hot_store *store = context;
    store_batch_clear(&store->open_batch);
    if (store_batch_load(&store->open_batch, record->ops) != ERR_OK)
        return ERR_CORRUPT;
    hot_store_make_room(store, &store->open_batch);
    store->sequence = record->sequence;
    hot_store_add(store);
    return store->failed;
}

// Brings what the former log holds to the tables, or further.
static enum err replay(struct hot_store *store, struct log_end *out)
{
    store->replaying = true;
    store->synced = UINT64_MAX; // store_log_replay sees to that
    enum err error = store_log_replay(&store->log, store->sequence + 1, replay_record, store, out);
    store->replaying = false;
    store->synced = store->sequence;
    store->origin = store->sequence;
    store_batch_clear(&store->open_batch);
    return error;
}

// Whether more is missing than a loss of power, or the death of the process, takes.
static bool is_damaged(const struct log_mark *former, const struct log_end *end)
{
    // With DURABILITY_COMMIT what was not synced was not reported: a gap there is the log's end.
    // With DURABILITY_INTERVAL it is one after a restart of the machine only, which is known then.
    return end->lost_synced ||
           (end->gap && former->same_boot && former->durability == DURABILITY_INTERVAL);
}

// A log of DURABILITY_INTERVAL of another run of the machine was not closed (the base would say so,
// whatever is left of it): what it had not synced may be lost. Noted before the mark that tells it
// is replaced.
static enum err note_suspicion(struct hot_store *store)
{
    const struct log_mark *former = &store->log.former;
    enum err error = store_suspicion_read(&store->config.files, &store->suspect);
    if (error != ERR_OK || store->suspect || !store->has_log || former->same_boot ||
        former->durability != DURABILITY_INTERVAL)
        return error;
    store->suspect = true;
    return store_suspicion_raise(&store->config.files);
}

// Opens the log, which the base says is there or not.
static enum err open_log(struct hot_store *store, const char *where, struct errmsg *detail)
{
    struct log_note note;
    const struct hot_store_config *config = &store->config;
    enum err error = log_note_read(&config->base, &note);
    if (error != ERR_OK)
        return errmsg_set(detail, error, "the store in %s cannot be read: %s", where,
                          err_sentence(error));
    store->sequence = note.sequence;
    store->stored = note.sequence;
    hot_shelves_init(&store->shelves, config->seed, note.sequence);
    hot_shelves_resume(&store->shelves, note.ranges, note.sequence);
    store->has_log = note.has_log;
    error = store_log_open(&config->files, config->boot, note.has_log, &store->log);
    if (error == ERR_NOT_FOUND)
        return log_note_is_missed(where, detail);
    if (error == ERR_CORRUPT)
        return errmsg_set(detail, error, "%s/%s is missing beside a log, or damaged: " STORE_REMEDY,
                          where, LOG_MARK_FILE);
    if (error != ERR_OK)
        return errmsg_set(detail, error, "cannot open the log in %s: %s", where,
                          err_sentence(error));
    return ERR_OK;
}

static enum err begin_log(struct hot_store *store, const struct log_end *end)
{
    const struct hot_store_config *config = &store->config;
    const struct log_mark *former = &store->log.former;
    if (store->has_log && former->key.form == LOG_FORM && !end->gap)
        return store_log_resume(&store->log, end, config->durability, config->log_room_bytes);
    enum err error = hot_store_fill_all(store);
    if (error == ERR_OK)
        error =
            store_log_begin(&store->log, config->seed, config->durability, config->log_room_bytes);
    return error == ERR_OK ? hot_store_note_log(store, true) : error;
}

enum err hot_store_recover(struct hot_store *store, const char *where, struct errmsg *detail)
{
    struct log_end end = {0};
    enum err error = open_log(store, where, detail);
    if (error != ERR_OK)
        goto done;
    error = note_suspicion(store);
    if (error == ERR_OK)
        error = replay(store, &end);
    if (error == ERR_CORRUPT || (error == ERR_OK && is_damaged(&store->log.former, &end))) {
        error = errmsg_set(detail, ERR_CORRUPT,
                           "the log in %s is damaged after record %llu: " STORE_REMEDY, where,
                           (unsigned long long)store->sequence);
        goto done;
    }
    if (error == ERR_OK)
        error = begin_log(store, &end);
    if (error != ERR_OK)
        error = errmsg_set(detail, error, "cannot bring the log in %s to its store: %s", where,
                           err_sentence(error));
    hot_store_pace(store);
done:
    if (error != ERR_OK)
        hot_store_fail(store, error);
    return error;
}
