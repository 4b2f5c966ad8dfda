// `brusio export` and `brusio delete --prefix`. An export reads a snapshot if it can. Otherwise,
// both list the keys and hand them to a worker pool.
#include "cli/backup/dump_commands.h"

#include "base/check.h"
#include "base/utc_time.h"
#include "base/utf8.h"
#include "cli/backup/convergence.h"
#include "cli/backup/cut.h"
#include "cli/backup/export_rdb.h"
#include "cli/backup/export_server.h"
#include "cli/client/kv.h"
#include "cli/client/redis_url.h"
#include "cli/client/space.h"
#include "cli/client/values.h"
#include "cli/keyfile/key_file.h"
#include "cli/session/batch.h"
#include "cli/session/key_pages.h"
#include "cli/util/interrupt.h"
#include "cli/util/part_file.h"
#include "json/byte_keys.h"
#include "json/members.h"
#include "model/value_type.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>

enum { DUMP_CONVERGENCE_WAIT_MS = 10000, SHOWN_KEY_BYTES = 60 };

struct dump {
    struct session *session;
    const char *keyspace;
    struct worker_pool *pool;
    size_t keys_per_job;
    struct buf keys; // the keys for the next job, each with a length prefix
    size_t key_count;

    const struct key_format *format;
    bool is_for_server;
    bool may_be_stale;
    bool is_one_moment;
    pthread_mutex_t mutex; // guards the fields below
    FILE *file;
    struct buf text; // the current entry, encoded in the output format
    struct element_decoder decoder;
    uint64_t done; // keys exported or deleted
    // The keys of the collections that need more than one page, as the member names of an owned
    // JSON object. These collections are exported last, one at a time, so that the rows of each
    // stay together.
    json_t *large;
};

// Submits the collected keys to the worker pool as one job. `job.key` holds the keys, and
// `job.number` is the index of the endpoint that listed them. `job.value` holds a cursor over the
// keys not yet processed, so that a retried job does not export a key twice.
static bool submit_keys(struct dump *dump)
{
    if (dump->key_count == 0)
        return true;
    struct worker_job job = {.key = dump->keys, .number = dump->session->client.current};
    struct cursor keys = cursor_of(buf_slice(&job.key));
    buf_init(&job.value, sizeof keys);
    buf_append(&job.value, &keys, sizeof keys);
    buf_init(&dump->keys, SIZE_MAX);
    dump->key_count = 0;
    return worker_pool_submit(dump->pool, &job);
}

static struct cursor remaining_keys(const struct worker_job *job)
{
    struct cursor keys;
    memcpy(&keys, job->value.bytes, sizeof keys);
    return keys;
}

static bool add_key(void *context, struct slice key)
{
    struct dump *dump = context;
    // An empty or long key cannot be part of a URL, so it gets a job of its own.
    if (!key_is_valid(key) && !submit_keys(dump))
        return false;
    buf_append_counted(&dump->keys, key);
    return (++dump->key_count < dump->keys_per_job && key_is_valid(key)) || submit_keys(dump);
}

// Runs `work` on all keys of the keyspace that start with --prefix.
static enum err work_on_keys(struct dump *dump, worker_task *work, struct errmsg *detail)
{
    struct session *session = dump->session;
    struct errmsg work_detail = {""};
    uint64_t number;
    enum err error = worker_pool_start(session, work, dump, &dump->pool, detail);
    if (error != ERR_OK)
        return error;
    buf_init(&dump->keys, SIZE_MAX);
    error = key_pages_walk(&session->client, dump->keyspace, session->options.text[OPTION_PREFIX],
                           add_key, dump, detail);
    submit_keys(dump); // worker_pool_finish reports a failure
    enum err work_error = worker_pool_finish(dump->pool, &number, &work_detail);
    if (error == ERR_OK && work_error != ERR_OK) {
        *detail = work_detail;
        error = work_error;
    }
    if (error == ERR_OK && interrupt_seen())
        error = errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    return error;
}

static enum exit_code finish(const struct dump *dump, const char *verb, enum err error,
                             const struct errmsg *detail)
{
    const struct session *session = dump->session;
    if (error != ERR_OK)
        return session_fail(session, error, detail);
    if (session->output.json) {
        json_t *object = json_object();
        members_put(object, "status", json_string("success"));
        members_put_number(object, "keys", dump->done);
        if (dump->format != NULL)
            members_put(object, "one_moment", json_boolean(dump->is_one_moment));
        if (dump->may_be_stale)
            members_put(object, "converged", json_false());
        output_json(object);
    } else {
        if (dump->may_be_stale)
            fprintf(
                stderr,
                "brusio: warning: could not confirm that this keyspace is in sync on all members; "
                "recent writes at other nodes may be missing\n");
        fprintf(dump->file == stdout ? stderr : stdout, "%s %" PRIu64 " key%s\n", verb, dump->done,
                dump->done == 1 ? "" : "s");
    }
    return session_finish(session);
}

// --- export

static enum err malformed(struct errmsg *detail)
{
    return errmsg_set(detail, ERR_CORRUPT, "the server sent malformed values");
}

static enum err write_entry(struct dump *dump, struct snapshot_entry entry, struct errmsg *detail)
{
    // Cap the expiry time. Redis clients can set times that are too far ahead for the export
    // formats.
    if (entry.expiry_ms > UTC_TIME_MS_MAX && !dump->is_for_server)
        entry.expiry_ms = UTC_TIME_MS_MAX;
    buf_clear(&dump->text);
    if (entry.type == VALUE_STRING) {
        dump->format->write(&dump->text, &entry);
    } else {
        element_decoder_open(&dump->decoder, &entry);
        dump->format->write_chunk(&dump->text, &entry, &dump->decoder);
        if (dump->decoder.in.failed)
            return malformed(detail);
    }
    dump->done += snapshot_entry_chunk(&entry).is_last;
    if (fwrite(dump->text.bytes, 1, dump->text.length, dump->file) == dump->text.length)
        return ERR_OK;
    return errmsg_set(detail, ERR_IO, "cannot write %.300s: %s",
                      dump->is_for_server ? "a temporary file in $TMPDIR" : dump->session->words[0],
                      strerror(errno));
}

static enum err write_entries(struct dump *dump, struct slice entries, struct errmsg *detail)
{
    struct cursor in = cursor_of(entries);
    struct snapshot_entry entry;
    enum err error = ERR_OK;
    pthread_mutex_lock(&dump->mutex);
    while (error == ERR_OK && snapshot_entry_next(&in, &entry))
        error = write_entry(dump, entry, detail);
    pthread_mutex_unlock(&dump->mutex);
    return in.failed ? malformed(detail) : error;
}

static const char *name_of(struct slice key)
{
    return key.length > 0 ? (const char *)key.bytes : "";
}

// Exports a key of any type and length, page by page. Unless `is_alone` is set, a key that needs
// several pages is only recorded in `dump->large`, to be exported later.
static enum err export_pages(struct dump *dump, struct client *client, struct slice key,
                             bool is_alone, struct errmsg *detail)
{
    struct buf cursor;
    struct buf entries;
    enum err error;
    buf_init(&cursor, ANSWER_BYTES_MAX);
    buf_init(&entries, ANSWER_BYTES_MAX);
    do {
        buf_clear(&entries);
        error = values_read_page(client, dump->keyspace, key, &cursor, &entries, detail);
        if (error == ERR_OK && (is_alone || cursor.length == 0))
            error = write_entries(dump, buf_slice(&entries), detail);
    } while (error == ERR_OK && is_alone && cursor.length > 0);
    if (error == ERR_OK && cursor.length > 0) {
        pthread_mutex_lock(&dump->mutex);
        byte_keys_put(dump->large, key, json_stringn_nocheck(name_of(key), key.length));
        pthread_mutex_unlock(&dump->mutex);
    }
    buf_release(&entries);
    buf_release(&cursor);
    return error;
}

// Advances `keys` until `key` is the next one.
static void skip_to(struct cursor *keys, struct slice key)
{
    struct cursor next = *keys;
    while (cursor_left(&next) > 0 && !slice_equal(cursor_counted(&next), key))
        *keys = next;
}

// Exports the entries that values_read returned for `keys`. After an error, `keys` starts with the
// key that failed.
static enum err export_values(struct dump *dump, struct client *client, struct slice entries,
                              struct cursor *keys, struct errmsg *detail)
{
    struct cursor in = cursor_of(entries);
    struct snapshot_entry entry;
    enum err error = ERR_OK;
    const uint8_t *start = in.next; // of the current key's entries, which are written together
    while (error == ERR_OK && snapshot_entry_next(&in, &entry)) {
        skip_to(keys, entry.key);
        if (entry.type == VALUES_TYPE_OMITTED)
            error = export_pages(dump, client, entry.key, false, detail);
        else if (snapshot_entry_chunk(&entry).is_last)
            error = write_entries(dump, slice_of(start, (size_t)(in.next - start)), detail);
        else
            continue;
        start = in.next;
    }
    return in.failed || (error == ERR_OK && start != in.next) ? malformed(detail) : error;
}

static enum err export_keys(void *context, struct client *client, const struct worker_job *job,
                            struct errmsg *detail)
{
    struct dump *dump = context;
    struct cursor keys = remaining_keys(job);
    struct cursor unread = keys;
    struct buf entries;
    enum err error = ERR_OK;
    // Read from the node that listed the keys: in an optimistic keyspace, other nodes may not have
    // them yet.
    client->current = job->number;
    struct slice first = cursor_counted(&unread);
    if (!key_is_valid(first))
        return export_pages(dump, client, first, false, detail);
    buf_init(&entries, SIZE_MAX);
    for (unread = keys; error == ERR_OK && cursor_left(&unread) > 0; buf_release(&entries)) {
        keys = unread;
        error = values_read(client, dump->keyspace, &unread, &entries, detail);
        if (error == ERR_OK)
            error = export_values(dump, client, buf_slice(&entries), &keys, detail);
    }
    memcpy(job->value.bytes, &keys, sizeof keys);
    return error;
}

static enum err export_large(struct dump *dump, struct errmsg *detail)
{
    for (void *at = json_object_iter(dump->large); at != NULL;
         at = json_object_iter_next(dump->large, at)) {
        const json_t *name = json_object_iter_value(at);
        struct slice key = slice_of(json_string_value(name), json_string_length(name));
        enum err error = export_pages(dump, &dump->session->client, key, true, detail);
        if (error == ERR_MISMATCH)
            return errmsg_set(
                detail, ERR_RETRY,
                "the large collection \"%.*s\" changed during the export; pause writes to "
                "it, or use an unrestricted admin token, which can export from a snapshot",
                (int)utf8_prefix(key, SHOWN_KEY_BYTES), name_of(key));
        if (error != ERR_OK)
            return error;
    }
    return ERR_OK;
}

static enum err export_by_listing(struct dump *dump, struct errmsg *detail)
{
    dump->large = json_object();
    enum err error = work_on_keys(dump, export_keys, detail);
    if (error == ERR_OK)
        error = export_large(dump, detail);
    json_decref(dump->large);
    return error;
}

static enum err write_if_selected(void *context, size_t keyspace,
                                  const struct snapshot_entry *entry, uint64_t left,
                                  struct errmsg *detail)
{
    struct dump *dump = context;
    const char *prefix = dump->session->options.text[OPTION_PREFIX];
    (void)keyspace;
    (void)left;
    bool is_selected = entry->type != SNAPSHOT_LIBRARY &&
                       (prefix == NULL || slice_begins(entry->key, slice_of_text(prefix)));
    return is_selected ? write_entry(dump, *entry, detail) : ERR_OK;
}

// Only a token without the right to take snapshots lists the keys instead.
static enum err export_strong(struct dump *dump, struct errmsg *detail)
{
    struct cut *cut = NULL;
    enum err error = cut_begin(dump->session, &dump->keyspace, 1, &cut, detail);
    if (error != ERR_OK)
        return error == ERR_FORBIDDEN ? export_by_listing(dump, detail) : error;
    dump->is_one_moment = true;
    error = cut_read(cut, write_if_selected, dump, detail);
    cut_end(cut);
    return error;
}

// An optimistic keyspace is exported from one node. For a file, an administrator makes that node
// fetch the writes of all running members. Otherwise the export waits until all members agree.
static enum err export_optimistic(struct dump *dump, struct errmsg *detail)
{
    struct convergence convergence;
    const struct client *holder;
    bool has_caught_up = false;
    enum err error =
        dump->is_for_server ? ERR_OK : convergence_catch_up(dump->session, &has_caught_up, detail);
    if (error != ERR_OK)
        return error;
    if (has_caught_up)
        return export_by_listing(dump, detail);
    convergence_init(&convergence, dump->session, DUMP_CONVERGENCE_WAIT_MS);
    dump->may_be_stale = !convergence_await(&convergence, dump->keyspace, &holder);
    convergence_release(&convergence);
    if (dump->may_be_stale && dump->is_for_server)
        return errmsg_set(detail, ERR_UNAVAILABLE,
                          "the keyspace '%.64s' is not in sync on all members; stop its writers, "
                          "and start the nodes that are down",
                          dump->keyspace);
    return export_by_listing(dump, detail);
}

static enum err export_all(struct dump *dump, struct errmsg *detail)
{
    json_t *stability = NULL;
    buf_init(&dump->text, SIZE_MAX);
    element_decoder_init(&dump->decoder);
    // The request is invalid for a strong keyspace, and forbidden for a scoped token.
    enum err error = space_stability(&dump->session->client, dump->keyspace, &stability, detail);
    json_decref(stability);
    if (error == ERR_OK)
        error = export_optimistic(dump, detail);
    else if (error == ERR_INVALID || error == ERR_FORBIDDEN)
        error = export_strong(dump, detail);
    element_decoder_release(&dump->decoder);
    buf_release(&dump->text);
    return error;
}

static enum err write_commands(struct session *session, const char *keyspace, FILE *file,
                               uint64_t *keys, struct errmsg *detail)
{
    struct dump dump = {.session = session,
                        .keyspace = keyspace,
                        .keys_per_job = VALUES_KEYS_MAX,
                        .format = &key_format_resp,
                        .is_for_server = true,
                        .mutex = PTHREAD_MUTEX_INITIALIZER,
                        .file = file};
    enum err error = export_all(&dump, detail);
    *keys += dump.done;
    return error;
}

enum exit_code export_command(struct session *session)
{
    const char *path = session->words[0];
    struct errmsg detail = {0};
    struct part_file file;
    struct dump dump = {.session = session,
                        .keyspace = session_keyspace(session),
                        .keys_per_job = VALUES_KEYS_MAX,
                        .format = key_file_format(path),
                        .mutex = PTHREAD_MUTEX_INITIALIZER};
    if (part_file_is_stdout(path) && session->output.json)
        return session_usage(session, "an export to standard output is JSON already; omit --json");
    if (options_have(&session->options, OPTION_REPLACE) &&
        (!redis_url_is_url(path) || options_have(&session->options, OPTION_PREFIX)))
        return session_usage(
            session,
            "--replace needs a URL such as redis://localhost:6379, and does not take --prefix");
    bool wants_rdb = options_have(&session->options, OPTION_RDB) ||
                     options_have(&session->options, OPTION_FUNCTIONS_ONLY);
    if (redis_url_is_url(path) && wants_rdb)
        return session_usage(session, "--rdb needs the name of a file instead of a URL");
    bool is_rdb = !redis_url_is_url(path) && (wants_rdb || key_file_has_extension(path, ".rdb"));
    if (!is_rdb && options_have(&session->options, OPTION_COMPLETE))
        return session_usage(session, "--complete needs an RDB file, such as dump.rdb");
    if (redis_url_is_url(path))
        return export_server(session, write_commands);
    if (is_rdb)
        return export_rdb(session);
    if (key_file_has_extension(path, ".aof"))
        return session_usage(session, "cannot export to an append-only file; export to an RDB "
                                      "file, such as dump.rdb, or to the URL of a Redis server");
    interrupt_init();
    enum err error = part_file_begin(&file, path, &detail);
    if (error == ERR_OK) {
        dump.file = file.stream;
        fputs(dump.format->header, dump.file); // part_file_end reports a failure
        error = part_file_end(&file, export_all(&dump, &detail), &detail);
    }
    return finish(&dump, "exported", error, &detail);
}

// --- delete

static enum err delete_dump_key(void *context, struct client *client, const struct worker_job *job,
                                struct errmsg *detail)
{
    struct dump *dump = context;
    struct cursor keys = remaining_keys(job);
    enum err error = batch_delete(client, dump->keyspace, cursor_counted(&keys), detail);
    pthread_mutex_lock(&dump->mutex);
    dump->done += error == ERR_OK;
    pthread_mutex_unlock(&dump->mutex);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

enum exit_code delete_many(struct session *session)
{
    struct errmsg detail = {0};
    struct dump dump = {.session = session,
                        .keyspace = session_keyspace(session),
                        .keys_per_job = 1,
                        .mutex = PTHREAD_MUTEX_INITIALIZER};
    const char *prefix = session->options.text[OPTION_PREFIX];
    // An empty prefix may come from a script's unset variable.
    if (prefix[0] == '\0' && !session_asks(session) && !options_have(&session->options, OPTION_YES))
        return session_usage(session,
                             "an empty --prefix deletes every key of '%s'; confirm with --yes",
                             session_keyspace(session));
    if (!session_confirm(session, "Delete every key of '%s' that starts with '%s'?",
                         session_keyspace(session), prefix)) {
        printf("nothing was changed\n");
        return EXIT_CODE_FAILED;
    }
    interrupt_init();
    enum err error = work_on_keys(&dump, delete_dump_key, &detail);
    return finish(&dump, "deleted", error, &detail);
}
