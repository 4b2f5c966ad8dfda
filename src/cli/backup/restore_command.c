// brusio restore: reads the whole file before anything is written, then writes what it holds.
#include "cli/backup/backup_commands.h"

#include "base/check.h"
#include "cli/backup/backup_file.h"
#include "cli/session/batch.h"
#include "cli/backup/contents.h"
#include "cli/util/interrupt.h"
#include "cli/session/key_pages.h"
#include "cli/client/keyspace_list.h"
#include "cli/client/kv.h"
#include "cli/util/progress.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>

enum { COPY_BYTES = 1 << 16, SIGNED_AT_ONCE = 2000 };

// A keyspace of the file.
struct kept {
    json_t *settings; // owned
    const char *name; // where it goes; NULL: nowhere
    struct digest digest;
    bool has_types; // other than text
};

struct restore {
    struct session *session;
    FILE *stream;
    uint64_t bytes; // of the file
    struct kept *kept;
    size_t count;
    struct hash128 *keys; // of all that is written, to find what else is there; or NULL
    size_t key_count;
    size_t key_room;
    size_t cleared; // the one whose other keys are deleted
    struct crew *crew;
    struct batch batch;
    pthread_mutex_t mutex;
    uint64_t done;       // guarded by it
    json_t *signed_read; // things of a signed channel that are still to be written,
    size_t signed_of;    // and whose they are
    uint64_t left_out;   // things that stay as they are
};

static const char *text_of(const struct kept *kept, const char *name)
{
    const char *text = json_string_value(json_object_get(kept->settings, name));
    return text != NULL ? text : "";
}

static bool is_strong(const struct kept *kept)
{
    return strcmp(text_of(kept, "mode"), "strong") == 0;
}

static bool is_channel(const struct kept *kept)
{
    return json_is_true(json_object_get(kept->settings, "family")) &&
           strchr(text_of(kept, "name"), '/') != NULL;
}

static bool is_signed(const struct kept *kept)
{
    return json_is_true(json_object_get(kept->settings, "signed"));
}

// --- the file

// Bytes that come only once are read twice from a copy that nobody else sees.
static enum err open_file(struct restore *restore, const char *path, struct errmsg *detail)
{
    struct stat status;
    FILE *stream = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (stream == NULL || fstat(fileno(stream), &status) != 0)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s: %s", path, strerror(errno));
    restore->stream = stream;
    if (S_ISREG(status.st_mode))
        return ERR_OK;
    restore->stream = tmpfile();
    if (restore->stream == NULL)
        return errmsg_set(detail, ERR_IO, "cannot make a temporary file: %s", strerror(errno));
    char bytes[COPY_BYTES];
    size_t length;
    bool good = true;
    while (good && (length = fread(bytes, 1, sizeof bytes, stream)) > 0)
        good = fwrite(bytes, 1, length, restore->stream) == length;
    good = good && !ferror(stream) && fflush(restore->stream) == 0;
    if (stream != stdin)
        fclose(stream);
    return good ? ERR_OK
                : errmsg_set(detail, ERR_IO, "cannot copy what comes to a temporary file: %s",
                             strerror(errno));
}

typedef enum err visit_entry(struct restore *restore, const struct snapshot_entry *entry,
                             struct errmsg *detail);

static enum err visit_entries(struct restore *restore, struct slice block, visit_entry *visit,
                              struct errmsg *detail)
{
    struct cursor in = cursor_of(block);
    struct snapshot_entry entry;
    enum err error = ERR_OK;
    while (error == ERR_OK && snapshot_entry_next(&in, &entry))
        error = entry.keyspace < restore->count ? visit(restore, &entry, detail) : ERR_CORRUPT;
    return error == ERR_OK && in.failed ? ERR_CORRUPT : error;
}

static void add_kept(struct restore *restore, json_t *settings)
{
    restore->kept = memory_resize(restore->kept, (restore->count + 1) * sizeof *restore->kept);
    restore->kept[restore->count++] = (struct kept){.settings = settings};
}

static struct hash128 name_hash(size_t keyspace, struct slice key)
{
    return hash128(key, keyspace);
}

static enum err note_entry(struct restore *restore, const struct snapshot_entry *entry,
                           struct errmsg *detail)
{
    struct kept *kept = &restore->kept[entry->keyspace];
    (void)detail;
    digest_add(&kept->digest, content_entry_hash(is_signed(kept), entry));
    kept->has_types |= entry->type != 0;
    if (is_signed(kept) || !options_have(&restore->session->options, OPTION_REPLACE))
        return ERR_OK;
    if (restore->key_count == restore->key_room) {
        restore->key_room = restore->key_room * 2 + COPY_BYTES;
        restore->keys = memory_resize(restore->keys, restore->key_room * sizeof *restore->keys);
    }
    restore->keys[restore->key_count++] = name_hash(entry->keyspace, entry->key);
    return ERR_OK;
}

// Whether what the end says is what was read.
static bool is_told(const struct restore *restore, struct slice block)
{
    json_t *end = json_loadb((const char *)block.bytes, block.length, 0, NULL);
    bool good = json_array_size(end) == restore->count;
    for (size_t i = 0; i < restore->count && good; i++) {
        const struct content content = {.digest = restore->kept[i].digest};
        const json_t *told = json_array_get(end, i);
        const char *digest = json_string_value(json_object_get(told, "digest"));
        char text[CONTENT_DIGEST_BYTES];
        content_digest_text(&content, text);
        good = digest != NULL && strcmp(digest, text) == 0 &&
               (uint64_t)json_integer_value(json_object_get(told, "keys")) == content.digest.count;
    }
    json_decref(end);
    return good;
}

static enum err take_block(struct restore *restore, const struct backup_file *file,
                           struct errmsg *detail)
{
    struct slice block = buf_slice(&file->block);
    json_t *settings = NULL;
    if (file->kind == BACKUP_ENTRIES)
        return visit_entries(restore, block, note_entry, detail);
    if (file->kind == BACKUP_END)
        return is_told(restore, block) ? ERR_OK : ERR_CORRUPT;
    if (file->kind == BACKUP_KEYSPACE)
        settings = json_loadb((const char *)block.bytes, block.length, 0, NULL);
    if (!json_is_string(json_object_get(settings, "name"))) {
        json_decref(settings);
        return ERR_CORRUPT;
    }
    add_kept(restore, settings);
    return ERR_OK;
}

// Reads all of it, and writes nothing.
static enum err check_file(struct restore *restore, struct errmsg *detail)
{
    struct backup_file file;
    backup_file_init(&file, restore->stream);
    rewind(restore->stream);
    enum err error = backup_file_open(&file, detail);
    while (error == ERR_OK && file.kind != BACKUP_END && !interrupt_seen()) {
        error = backup_file_read(&file, detail);
        if (error == ERR_OK && take_block(restore, &file, detail) != ERR_OK)
            error = errmsg_set(detail, ERR_CORRUPT,
                               "the backup contradicts itself before byte %llu, though its "
                               "checksums are right",
                               (unsigned long long)file.position);
    }
    restore->bytes = file.position;
    backup_file_release(&file);
    return error == ERR_OK && interrupt_seen() ? errmsg_set(detail, ERR_TIMEOUT, "interrupted")
                                               : error;
}

// --- where it goes

// All, under their names; with --keyspace that one alone; the only one under any name.
static enum err choose(struct restore *restore, struct errmsg *detail)
{
    const char *wanted = restore->session->options.text[OPTION_KEYSPACE];
    bool found = wanted == NULL;
    for (size_t i = 0; i < restore->count; i++) {
        struct kept *kept = &restore->kept[i];
        const char *name = text_of(kept, "name");
        if (wanted == NULL || strcmp(name, wanted) == 0)
            kept->name = name;
        else if (restore->count == 1)
            kept->name = wanted;
        found |= kept->name != NULL;
        if (kept->name != NULL && is_signed(kept) && is_channel(kept) &&
            signed_family_channel(restore->session->signed_family, kept->name) == NULL)
            return errmsg_set(detail, ERR_INVALID,
                              "what is signed in '%s' can only go to a channel of the family that "
                              "it is of",
                              name);
        if (kept->name != NULL && kept->has_types)
            return errmsg_set(detail, ERR_VERSION,
                              "the keyspace '%s' holds values that this brusio cannot write: "
                              "restore it with a newer one",
                              name);
    }
    return found ? ERR_OK
                 : errmsg_set(detail, ERR_NOT_FOUND, "the backup holds no keyspace '%s'", wanted);
}

static bool see_key(void *context, struct slice key)
{
    (void)key;
    *(bool *)context = true;
    return false;
}

// Whether there is one of this name, and whether it holds anything.
static enum err look_at(struct restore *restore, const struct kept *kept,
                        const struct keyspace_list *list, bool *exists, bool *holds,
                        struct errmsg *detail)
{
    const struct keyspace_entry *entry = keyspace_list_find(list, kept->name);
    *holds = false;
    *exists = entry != NULL || is_channel(kept);
    if (entry != NULL && strcmp(entry->mode, text_of(kept, "mode")) != 0)
        return errmsg_set(detail, ERR_EXISTS, "there is a keyspace '%s' of another mode",
                          kept->name);
    if (!*exists || (entry != NULL && entry->is_family))
        return ERR_OK;
    enum err error =
        key_pages_walk(&restore->session->client, kept->name, NULL, see_key, holds, detail);
    return error == ERR_NOT_FOUND && is_channel(kept) ? ERR_OK : error; // nobody wrote to it yet
}

static struct keyspace_settings settings_of(const struct kept *kept)
{
    const json_t *from = kept->settings;
    bool strong = is_strong(kept);
#define NUMBER(name) ((uint64_t)json_integer_value(json_object_get(from, name)))
    return (struct keyspace_settings){
        .mode = text_of(kept, "mode"),
        .strategy = strong ? text_of(kept, "strategy") : NULL,
        .replication_factor = strong ? NUMBER("replication_factor") : 0,
        .min_in_sync = strong ? NUMBER("min_in_sync") : 0,
        .is_family = json_is_true(json_object_get(from, "family")),
        .is_signed = is_signed(kept),
        .rumor_k = NUMBER("rumor_k"),
        .rumor_ms = NUMBER("rumor_ms"),
        .anti_entropy_ms = NUMBER("anti_entropy_ms"),
        .audit_ms = NUMBER("audit_ms"),
        .retention_ms = NUMBER("retention_ms"),
        .stability_ms = NUMBER("stability_ms"),
    };
#undef NUMBER
}

// Makes the keyspace, or gives an empty strong one the settings that it had.
static enum err prepare(struct restore *restore, const struct kept *kept,
                        const struct keyspace_entry *entry, struct errmsg *detail)
{
    struct client *client = &restore->session->client;
    struct keyspace_settings settings = settings_of(kept);
    if (entry == NULL)
        return keyspace_create(client, kept->name, &settings, NULL, detail);
    bool same = !is_strong(kept) || (strcmp(entry->strategy, settings.strategy) == 0 &&
                                     entry->replication_factor == settings.replication_factor &&
                                     entry->min_in_sync == settings.min_in_sync);
    settings.mode = NULL;
    return same ? ERR_OK : keyspace_change(client, kept->name, &settings, NULL, detail);
}

// Nothing is changed before all keyspaces were looked at.
static enum err prepare_all(struct restore *restore, struct errmsg *detail)
{
    bool replaces = options_have(&restore->session->options, OPTION_REPLACE);
    bool *untouched = memory_zeroed(restore->count + 1, sizeof *untouched);
    struct keyspace_list list;
    keyspace_list_init(&list);
    enum err error = keyspace_list_fetch(&list, &restore->session->client, detail);
    for (size_t i = 0; i < restore->count && error == ERR_OK; i++) {
        const struct kept *kept = &restore->kept[i];
        bool exists = false;
        bool holds = false;
        if (kept->name == NULL)
            continue;
        error = look_at(restore, kept, &list, &exists, &holds, detail);
        untouched[i] = holds || is_channel(kept);
        if (error == ERR_OK && holds && !replaces)
            error = errmsg_set(detail, ERR_EXISTS,
                               "the keyspace '%s' is not empty: with --replace it gets the "
                               "backup's contents in place of its own",
                               kept->name);
    }
    for (size_t i = 0; i < restore->count && error == ERR_OK; i++)
        if (restore->kept[i].name != NULL && !untouched[i])
            error = prepare(restore, &restore->kept[i],
                            keyspace_list_find(&list, restore->kept[i].name), detail);
    keyspace_list_release(&list);
    free(untouched);
    return error;
}

// --- writing

// On a thread of the crew. The job's number is that of the keyspace.
static enum err write_batch(void *context, struct client *client, const struct crew_job *job,
                            struct errmsg *detail)
{
    struct restore *restore = context;
    uint64_t written;
    enum err error = batch_write(client, restore->kept[job->number].name, job, &written, detail);
    pthread_mutex_lock(&restore->mutex);
    restore->done += error == ERR_OK ? written : 0;
    pthread_mutex_unlock(&restore->mutex);
    // The keyspace was made just now, and not every node has heard of it.
    return error == ERR_NOT_FOUND ? ERR_RETRY : error;
}

// Writes what was read of a signed channel, which is done in large pieces.
static enum err write_signed(struct restore *restore, struct errmsg *detail)
{
    struct session *session = restore->session;
    uint64_t written = 0;
    uint64_t count = json_array_size(restore->signed_read);
    if (count == 0)
        return ERR_OK;
    const char *name = restore->kept[restore->signed_of].name;
    enum err error = session->signed_family->write(
        &session->client, signed_family_channel(session->signed_family, name), restore->signed_read,
        &written, detail);
    CHECK(json_array_clear(restore->signed_read) == 0);
    pthread_mutex_lock(&restore->mutex);
    restore->done += written;
    pthread_mutex_unlock(&restore->mutex);
    restore->left_out += error == ERR_OK ? count - written : 0;
    return error;
}

static enum err give_signed(struct restore *restore, const struct snapshot_entry *entry,
                            struct errmsg *detail)
{
    bool is_full = json_array_size(restore->signed_read) == SIGNED_AT_ONCE;
    enum err error =
        is_full || restore->signed_of != entry->keyspace ? write_signed(restore, detail) : ERR_OK;
    json_t *thing =
        json_loadb((const char *)entry->value.bytes, entry->value.length, JSON_ALLOW_NUL, NULL);
    restore->signed_of = entry->keyspace;
    if (restore->signed_read == NULL)
        restore->signed_read = json_array();
    if (error == ERR_OK && (thing == NULL || json_array_append(restore->signed_read, thing) != 0))
        error =
            errmsg_set(detail, ERR_CORRUPT, "the backup holds something signed that is no JSON");
    json_decref(thing);
    return error;
}

static enum err give_entry(struct restore *restore, const struct snapshot_entry *entry,
                           struct errmsg *detail)
{
    const struct kept *kept = &restore->kept[entry->keyspace];
    if (kept->name != NULL && is_signed(kept))
        return give_signed(restore, entry, detail);
    return kept->name == NULL || batch_add(&restore->batch, entry->keyspace, entry)
               ? ERR_OK
               : ERR_IO; // crew_end says why
}

static enum err give_all(struct restore *restore, struct errmsg *detail)
{
    struct progress progress;
    struct backup_file file;
    backup_file_init(&file, restore->stream);
    rewind(restore->stream);
    progress_init(&progress, &restore->session->output, "bytes");
    batch_init(&restore->batch, restore->crew);
    enum err error = backup_file_open(&file, detail);
    while (error == ERR_OK && file.kind != BACKUP_END) {
        error = backup_file_read(&file, detail);
        if (error == ERR_OK && file.kind == BACKUP_ENTRIES)
            error = visit_entries(restore, buf_slice(&file.block), give_entry, detail);
        if (file.position <= restore->bytes)
            progress_step(&progress, restore->bytes - file.position);
    }
    if (error == ERR_OK)
        error = write_signed(restore, detail);
    if (!batch_end(&restore->batch) && error == ERR_OK)
        error = ERR_IO; // crew_end says why
    progress_end(&progress);
    backup_file_release(&file);
    return error;
}

// Has the crew do `work` on all that `give` gives it.
static enum err work_on(struct restore *restore, crew_work *work,
                        enum err (*give)(struct restore *, struct errmsg *), struct errmsg *detail)
{
    uint64_t number;
    struct errmsg other = {""};
    enum err error = crew_begin(restore->session, work, restore, &restore->crew, detail);
    if (error != ERR_OK)
        return error;
    error = give(restore, detail);
    enum err worked = crew_end(restore->crew, &number, &other);
    if (worked != ERR_OK) {
        *detail = other;
        return worked;
    }
    return error == ERR_OK && interrupt_seen() ? errmsg_set(detail, ERR_TIMEOUT, "interrupted")
                                               : error;
}

// --- what was there besides

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct hash128));
}

static enum err delete_one(void *context, struct client *client, const struct crew_job *job,
                           struct errmsg *detail)
{
    const struct restore *restore = context;
    enum err error =
        kv_delete(client, restore->kept[restore->cleared].name, buf_slice(&job->key), NULL, detail);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

static bool give_other_key(void *context, struct slice key)
{
    struct restore *restore = context;
    struct hash128 hash = name_hash(restore->cleared, key);
    struct crew_job job = {.number = 0};
    if (restore->key_count > 0 &&
        bsearch(&hash, restore->keys, restore->key_count, sizeof hash, compare_hashes) != NULL)
        return true;
    buf_init(&job.key, KEY_BYTES_MAX);
    buf_init(&job.value, 0);
    buf_append_slice(&job.key, key);
    return crew_give(restore->crew, &job);
}

static enum err give_other_keys(struct restore *restore, struct errmsg *detail)
{
    return key_pages_walk(&restore->session->client, restore->kept[restore->cleared].name, NULL,
                          give_other_key, restore, detail);
}

static enum err delete_others(struct restore *restore, struct errmsg *detail)
{
    enum err error = ERR_OK;
    if (restore->key_count > 0)
        qsort(restore->keys, restore->key_count, sizeof *restore->keys, compare_hashes);
    for (size_t i = 0; i < restore->count && error == ERR_OK; i++) {
        const struct kept *kept = &restore->kept[i];
        restore->cleared = i;
        if (kept->name != NULL && !is_signed(kept) &&
            (is_channel(kept) || !json_is_true(json_object_get(kept->settings, "family"))))
            error = work_on(restore, delete_one, give_other_keys, detail);
    }
    return error;
}

// --- the command

static enum err restore_all(struct restore *restore, struct errmsg *detail)
{
    const struct session *session = restore->session;
    enum err error = open_file(restore, session->words[0], detail);
    if (error == ERR_OK)
        error = check_file(restore, detail);
    if (error == ERR_OK)
        error = choose(restore, detail);
    if (error == ERR_OK)
        error = prepare_all(restore, detail);
    if (error != ERR_OK)
        return error;
    error = work_on(restore, write_batch, give_all, detail);
    if (error == ERR_OK && options_have(&session->options, OPTION_REPLACE))
        error = delete_others(restore, detail);
    struct errmsg why = *detail;
    return error == ERR_OK
               ? ERR_OK
               : errmsg_set(detail, error,
                            "%.350s; keys written before that: %llu; restore again with --replace",
                            why.text, (unsigned long long)restore->done);
}

enum exit_code restore_command(struct session *session)
{
    struct errmsg detail = {0};
    struct restore restore = {.session = session, .mutex = PTHREAD_MUTEX_INITIALIZER};
    enum exit_code code;
    interrupt_init();
    enum err error = restore_all(&restore, &detail);
    if (error != ERR_OK) {
        code = session_fail(session, error, &detail);
    } else {
        if (session->output.json)
            output_json(
                json_pack("{ss,sI}", "status", "success", "keys", (json_int_t)restore.done));
        else
            printf("restored %llu keys\n", (unsigned long long)restore.done);
        if (restore.left_out > 0)
            fprintf(stderr,
                    "brusio: left out %llu signed things of this very cluster: only their authors "
                    "can write them again\n",
                    (unsigned long long)restore.left_out);
        code = session_finish(session);
    }
    json_decref(restore.signed_read);
    if (restore.stream != NULL && restore.stream != stdin)
        fclose(restore.stream);
    for (size_t i = 0; i < restore.count; i++)
        json_decref(restore.kept[i].settings);
    free(restore.kept);
    free(restore.keys);
    return code;
}
