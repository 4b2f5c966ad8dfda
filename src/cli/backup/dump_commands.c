// `brusio export` and `brusio delete --prefix`. Both list the keys and hand them to a worker pool.
#include "cli/backup/dump_commands.h"

#include "base/utc_time.h"
#include "base/utf8.h"
#include "cli/backup/convergence.h"
#include "cli/client/kv.h"
#include "cli/client/space.h"
#include "cli/client/values.h"
#include "cli/keyfile/key_file.h"
#include "cli/session/batch.h"
#include "cli/session/key_pages.h"
#include "cli/util/interrupt.h"
#include "cli/util/omissions.h"
#include "cli/util/part_file.h"
#include "json/members.h"
#include "model/value_type.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>

enum { CONVERGENCE_WAIT_MS = 10000, OMISSIONS_NAMED_MAX = 100, NAME_BYTES = 64 };

struct dump {
    struct session *session;
    struct worker_pool *pool;
    size_t keys_per_job;
    struct buf keys; // the keys for the next job, each with a length prefix
    size_t key_count;

    const struct key_format *format;
    bool may_be_stale;
    pthread_mutex_t mutex; // guards the fields below
    FILE *file;
    struct buf text;   // the current entry, encoded in the output format
    uint64_t done;     // keys exported or deleted
    uint64_t skipped;  // keys that no export format can hold
    json_t *omissions; // owned; names the first of those keys
};

// The caller holds the mutex.
static void skip_key(struct dump *dump, struct slice key, const char *reason)
{
    char name[NAME_BYTES] = "";
    if (dump->skipped++ >= OMISSIONS_NAMED_MAX)
        return;
    if (key.length > 0)
        memcpy(name, key.bytes, utf8_prefix(key, sizeof name - 1));
    utf8_mend(name);
    omissions_add(dump->omissions, "key \"%s%s\": %s", name, strlen(name) < key.length ? "..." : "",
                  reason);
}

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
    if (dump->format != NULL && !key_is_valid(key)) {
        pthread_mutex_lock(&dump->mutex);
        skip_key(dump, key, key.length == 0 ? "the key is empty" : "the key exceeds 480 bytes");
        pthread_mutex_unlock(&dump->mutex);
        return true;
    }
    buf_append_counted(&dump->keys, key);
    return ++dump->key_count < dump->keys_per_job || submit_keys(dump);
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
    error = key_pages_walk(&session->client, session_keyspace(session),
                           session->options.text[OPTION_PREFIX], add_key, dump, detail);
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
        if (dump->may_be_stale)
            members_put(object, "converged", json_false());
        if (dump->skipped > 0) {
            members_put_number(object, "skipped", dump->skipped);
            members_put(object, "omissions", json_incref(dump->omissions));
        }
        output_json(object);
    } else {
        omissions_print(dump->omissions, "not exported");
        if (dump->skipped > 0)
            fprintf(stderr,
                    "brusio: warning: skipped %" PRIu64
                    " key%s; 'brusio backup' saves keys of every type and length\n",
                    dump->skipped, dump->skipped == 1 ? "" : "s");
        if (dump->may_be_stale)
            fprintf(stderr,
                    "brusio: warning: could not confirm that all members agree on this keyspace; "
                    "recent writes at other nodes may be missing\n");
        fprintf(dump->file == stdout ? stderr : stdout, "%s %" PRIu64 " key%s\n", verb, dump->done,
                dump->done == 1 ? "" : "s");
    }
    return session_finish(session);
}

// --- export

static enum err write_entry(struct dump *dump, struct snapshot_entry *entry, struct errmsg *detail)
{
    if (entry->type != VALUE_STRING) {
        skip_key(dump, entry->key, "the value is not a string");
        return ERR_OK;
    }
    // Cap the expiry time. Redis clients can set times that are too far ahead for the export
    // formats.
    if (entry->expiry_ms > UTC_TIME_MS_MAX)
        entry->expiry_ms = UTC_TIME_MS_MAX;
    buf_clear(&dump->text);
    dump->format->write(&dump->text, entry);
    dump->done++;
    if (fwrite(dump->text.bytes, 1, dump->text.length, dump->file) == dump->text.length)
        return ERR_OK;
    return errmsg_set(detail, ERR_IO, "cannot write %.300s: %s", dump->session->words[0],
                      strerror(errno));
}

static enum err write_entries(struct dump *dump, struct slice entries, struct errmsg *detail)
{
    struct cursor in = cursor_of(entries);
    struct snapshot_entry entry;
    enum err error = ERR_OK;
    pthread_mutex_lock(&dump->mutex);
    while (error == ERR_OK && snapshot_entry_next(&in, &entry))
        error = write_entry(dump, &entry, detail);
    pthread_mutex_unlock(&dump->mutex);
    return in.failed ? errmsg_set(detail, ERR_CORRUPT, "the server sent malformed values") : error;
}

static enum err export_keys(void *context, struct client *client, const struct worker_job *job,
                            struct errmsg *detail)
{
    struct dump *dump = context;
    struct cursor keys = remaining_keys(job);
    struct buf entries;
    bool has_route = true;
    enum err error = ERR_OK;
    buf_init(&entries, SIZE_MAX);
    // Read from the node that listed the keys: in an optimistic keyspace, other nodes may not have
    // them yet.
    client->current = job->number;
    while (error == ERR_OK && cursor_left(&keys) > 0) {
        error = values_read(client, session_keyspace(dump->session), &keys, &has_route, &entries,
                            detail);
        if (error == ERR_OK)
            error = write_entries(dump, buf_slice(&entries), detail);
        buf_release(&entries);
    }
    memcpy(job->value.bytes, &keys, sizeof keys);
    return error;
}

// Waits for recent writes to reach every cluster member, because an optimistic (eventually
// consistent) keyspace is exported from one node. Returns false if some writes may be missing. A
// strong keyspace needs no wait; its space_stability request fails.
static bool await_convergence(struct session *session)
{
    struct convergence convergence;
    struct errmsg ignored;
    const struct client *holder;
    json_t *stability = NULL;
    if (space_stability(&session->client, session_keyspace(session), &stability, &ignored) !=
        ERR_OK)
        return true;
    json_decref(stability);
    convergence_init(&convergence, session, CONVERGENCE_WAIT_MS);
    bool converged = convergence_await(&convergence, session_keyspace(session), &holder);
    convergence_release(&convergence);
    return converged;
}

enum exit_code export_command(struct session *session)
{
    const char *path = session->words[0];
    struct errmsg detail = {0};
    struct part_file file;
    struct dump dump = {.session = session,
                        .keys_per_job = VALUES_KEYS_MAX,
                        .format = key_file_format(path),
                        .mutex = PTHREAD_MUTEX_INITIALIZER};
    if (part_file_is_stdout(path) && session->output.json)
        return session_usage(session, "an export to standard output is JSON already; omit --json");
    interrupt_init();
    dump.omissions = json_array();
    enum err error = part_file_begin(&file, path, &detail);
    if (error == ERR_OK) {
        dump.may_be_stale = !await_convergence(session);
        dump.file = file.stream;
        fputs(dump.format->header, dump.file); // part_file_end reports a failure
        buf_init(&dump.text, SIZE_MAX);
        error = part_file_end(&file, work_on_keys(&dump, export_keys, &detail), &detail);
        buf_release(&dump.text);
    }
    enum exit_code code = finish(&dump, "exported", error, &detail);
    json_decref(dump.omissions);
    return code;
}

// --- delete

static enum err delete_key(void *context, struct client *client, const struct worker_job *job,
                           struct errmsg *detail)
{
    struct dump *dump = context;
    struct cursor keys = remaining_keys(job);
    enum err error =
        batch_delete(client, session_keyspace(dump->session), cursor_counted(&keys), detail);
    pthread_mutex_lock(&dump->mutex);
    dump->done += error == ERR_OK;
    pthread_mutex_unlock(&dump->mutex);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

enum exit_code delete_many(struct session *session)
{
    struct errmsg detail = {0};
    struct dump dump = {.session = session, .keys_per_job = 1, .mutex = PTHREAD_MUTEX_INITIALIZER};
    const char *prefix = session->options.text[OPTION_PREFIX];
    if (!session_confirm(session, "Delete every key of '%s' that starts with '%s'?",
                         session_keyspace(session), prefix)) {
        printf("nothing was changed\n");
        return EXIT_CODE_FAILED;
    }
    interrupt_init();
    enum err error = work_on_keys(&dump, delete_key, &detail);
    return finish(&dump, "deleted", error, &detail);
}
