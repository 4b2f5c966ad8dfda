// `brusio import`. It reads the file twice: the first pass checks every row and finds the repeated
// keys, and the second pass writes. A file with an error therefore changes nothing, and neither
// does one that would lose data (key_report.h). The snapshots of a Redis server or cluster are
// first downloaded to a temporary file. With --compare, the second pass only reads. With --follow,
// the server's replication stream comes after it, and the commands of an append-only file take the
// same path.
#include "cli/backup/dump_commands.h"

#include "base/check.h"
#include "cli/backup/follow_loop.h"
#include "cli/backup/import_compare.h"
#include "cli/backup/import_replay.h"
#include "cli/backup/import_survey.h"
#include "cli/backup/import_users.h"
#include "cli/backup/sorted_batch.h"
#include "cli/client/redis_url.h"
#include "cli/keyfile/aof_reader.h"
#include "cli/keyfile/key_file.h"
#include "cli/keyfile/repeated_keys.h"
#include "cli/session/batch.h"
#include "cli/util/file.h"
#include "cli/util/interrupt.h"
#include "cli/util/progress.h"
#include "json/members.h"
#include "model/keyspace.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MESSAGE_BYTES_MAX = 512, INPUT_STEP_BYTES = 64 << 10 };

// What an import keeps when it starts over.
struct lasting_state {
    struct import_databases databases;
    struct import_functions functions;
    struct import_users users;
    uint64_t ignored; // the kinds of warnings that --ignore names
};

struct import {
    struct session *session;
    const char *path;
    bool if_absent;
    bool dry_run;
    bool follows;
    bool compares;
    bool takes_only_users;

    FILE *file;
    FILE *copy;     // a temporary copy of non-seekable input, such as a pipe; otherwise NULL
    off_t start;    // the offset at which the second pass begins
    uint64_t bytes; // the size of the input, measured in the first pass
    struct repeated_keys repeated;
    uint64_t content;                   // the hash of the current key's chunks so far
    bool is_snapshot;                   // the input is an RDB file
    struct redis_snapshot source;       // describes a download, and has the defaults for a file
    struct import_databases *databases; // borrowed
    struct import_functions *functions; // borrowed
    struct import_users *users;         // borrowed
    struct follower follower;
    struct append_only log; // if it has parts, the first one owns `file`
    uint64_t logged_commands;
    // An already expired entry for the file's first collection, empty key or long key. Writing it
    // tests whether the keyspace supports such keys, without storing anything (check_keyspace).
    struct buf probe;
    bool has_collections;

    struct key_report early_warnings; // are printed before the second pass, and begin its report
    struct key_reader reader;         // reinitialized for each pass
    struct progress progress;
    struct worker_pool *pool;
    struct batch batch;
    struct sorted_batch sorted;
    uint64_t submitted;
    _Atomic uint64_t written;
    _Atomic uint64_t existing; // existing keys that --if-absent left unchanged
    struct import_compare *compare;
    uint64_t ignored; // the kinds of warnings that the user accepts
    bool is_refused;  // the import has not begun, because it would have lost data
};

static bool is_append_only(const struct import *import)
{
    return import->log.count > 0;
}

static bool applies_commands(const struct import *import)
{
    return import->follows || is_append_only(import);
}

// An import that applies commands must end with an exact copy, so it counts its differences from
// Redis, as a comparison does.
static bool counts_differences(const struct import *import)
{
    return applies_commands(import) || import->compares;
}

static void accept_warning(struct import *import, enum key_warning_kind kind)
{
    import->ignored |= UINT64_C(1) << kind;
}

static bool is_accepted(const struct import *import, enum key_warning_kind kind)
{
    return (import->ignored >> kind & 1) != 0;
}

// Returns whether the warning makes the import fail unless it is accepted.
static bool is_difference(const struct import *import, const struct key_warning *warning)
{
    enum key_warning_effect effect = key_warning_effect(warning);
    return effect == KEY_EFFECT_LOSS ||
           (effect == KEY_EFFECT_DIFFERENCE && counts_differences(import));
}

static uint64_t count_differences(const struct import *import, const struct key_report *report)
{
    uint64_t count = 0;
    for (size_t i = 0; i < report->count; i++)
        if (is_difference(import, &report->warnings[i]) &&
            !is_accepted(import, report->warnings[i].kind))
            count += report->warnings[i].count;
    return count;
}

// A key that is overdue in a snapshot may have its TTL extended by a later command.
static uint64_t reading_time_ms(const struct import *import)
{
    return applies_commands(import) ? 0 : interrupt_wall_clock_ms();
}

// --- the input

static enum err download_input(struct import *import, struct errmsg *detail)
{
    const char *url = import->path;
    import->path = "the snapshot"; // the URL may contain a password
    enum err error = file_open_temporary(&import->file, detail);
    if (error != ERR_OK)
        return error;
    progress_init(&import->progress, &import->session->output, "bytes to download");
    error = import->follows ? redis_replica_open(url, import->file, &import->progress,
                                                 &import->source, &import->follower.replica, detail)
                            : redis_snapshot_download(url, import->file, &import->progress,
                                                      &import->source, detail);
    progress_end(&import->progress);
    return error;
}

static enum err open_input(struct import *import, struct errmsg *detail)
{
    struct stat status;
    if (import->follows || (redis_url_is_url(import->path) && access(import->path, F_OK) != 0))
        return download_input(import, detail);
    if (append_only_is_multipart(import->path)) {
        enum err error = append_only_open(&import->log, import->path, detail);
        import->file = is_append_only(import) ? import->log.parts[0].file : NULL;
        return error;
    }
    if (append_only_is_part(import->path))
        return append_only_refuse_part(detail);
    import->file = strcmp(import->path, "-") == 0 ? stdin : fopen(import->path, "re");
    if (import->file == NULL || fstat(fileno(import->file), &status) != 0)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s: %s", import->path, strerror(errno));
    if (!S_ISREG(status.st_mode))
        return file_open_temporary(&import->copy, detail);
    import->start = ftello(import->file);
    return ERR_OK;
}

static enum err describe_problem(const struct import *import, enum err error, const char *outcome,
                                 struct errmsg *detail)
{
    const struct key_reader *reader = &import->reader;
    if (reader->line == 0)
        return errmsg_set(detail, error, "%.440s\n%s", reader->problem.text, outcome);
    return errmsg_set(detail, error, "line %" PRIu64 ": %.400s\n%s", reader->line,
                      reader->problem.text, outcome);
}

static enum err read_input(struct import *import)
{
    struct key_reader *reader = &import->reader;
    if (options_have(&import->session->options, OPTION_CHARSET))
        reader->charset = import->session->options.text[OPTION_CHARSET];
    import->is_snapshot = rdb_file_is_next(&reader->input);
    if (!import->is_snapshot && is_append_only(import))
        return ERR_OK;
    if (import->is_snapshot && import->if_absent)
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "--if-absent is not supported for Redis snapshots");
    if (!import->is_snapshot && (import->compares || import->follows ||
                                 options_have(&import->session->options, OPTION_REPLACE)))
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "--compare, --follow and --replace need a Redis snapshot");
    return import->is_snapshot ? rdb_file_read(reader, import->source.count)
                               : key_file_read(reader, import->path);
}

// --- the first pass

static enum err note_special_key(struct import *import, const struct snapshot_entry *entry)
{
    const struct snapshot_entry probe = {.type = entry->type, .expiry_ms = 1, .key = entry->key};
    if (import->probe.length == 0)
        snapshot_entry_append(&import->probe, &probe);
    if (!import->if_absent)
        return ERR_OK;
    return errmsg_set(&import->reader.problem, ERR_INVALID,
                      "--if-absent supports only strings whose keys have 1 to %u bytes",
                      KEY_BYTES_MAX);
}

static enum err note_imported_key(void *context, struct key_reader *reader,
                                  const struct snapshot_entry *entry)
{
    struct import *import = context;
    if (import->is_snapshot) { // an RDB file has no repeated keys
        import->databases->is_wanted[entry->keyspace] = true;
        if (options_have(&import->session->options, OPTION_KEYSPACE))
            reader->database = import->source.database = entry->keyspace;
        return ERR_OK;
    }
    import->has_collections |= entry->type != VALUE_STRING;
    bool is_special = entry->type != VALUE_STRING || !key_is_valid(entry->key);
    enum err error = is_special ? note_special_key(import, entry) : ERR_OK;
    if (error != ERR_OK || !snapshot_entry_chunk(entry).is_last)
        return error;
    if (repeated_keys_add(&import->repeated, entry->key, reader->entry_count) == ERR_OK)
        return ERR_OK;
    return errmsg_set(&reader->problem, ERR_FULL,
                      "not enough memory to track repeated keys; split the file, and import the "
                      "parts in order");
}

// Replaces a pipe with its complete copy.
static enum err finish_copy(struct import *import)
{
    struct input *input = &import->reader.input;
    while (input->stream != NULL)
        input_skip(input, input_peek(input, INPUT_STEP_BYTES).length);
    if (input->error != ERR_OK)
        return errmsg_set(&import->reader.problem, input->error, "%s", input->problem.text);
    if (import->file != stdin)
        fclose(import->file);
    import->file = import->copy;
    import->copy = NULL;
    return ERR_OK;
}

// Treats the input as an append-only file of one part, and forgets its reading as text.
static enum err switch_to_append_only(struct import *import)
{
    struct key_reader *reader = &import->reader;
    if (!import->is_snapshot) {
        reader->report = (struct key_report){0};
        reader->line = 0;
        buf_clear(&import->probe);
    }
    enum err error = import->copy != NULL ? finish_copy(import) : ERR_OK;
    if (error == ERR_OK)
        append_only_add(&import->log,
                        strcmp(import->path, "-") == 0 ? "standard input" : import->path,
                        import->file, (uint64_t)import->start);
    return error;
}

// Reads the input for the first time, and finds out whether it is an append-only file. One that
// only sets strings stays a text file, which needs no empty keyspace.
static enum err classify_input(struct import *import)
{
    struct key_reader *reader = &import->reader;
    bool may_be_log =
        key_file_has_extension(import->path, ".aof") ||
        (aof_reader_recognizes(&reader->input) && !key_file_has_extension(import->path, ".resp"));
    // It is not known yet whether commands follow, and may extend a TTL.
    if (rdb_file_is_next(&reader->input))
        reader->now_ms = 0;
    enum err error = read_input(import);
    if (is_append_only(import) || import->follows || reader->input.error != ERR_OK)
        return error;
    if (!import->is_snapshot) {
        bool is_plain = error == ERR_OK && !import->has_collections;
        return may_be_log && !is_plain ? switch_to_append_only(import) : error;
    }
    if (error == ERR_OK && reader->commands_offset > 0)
        return switch_to_append_only(import);
    return error == ERR_OK && reader->is_aof_base ? append_only_refuse_part(&reader->problem)
                                                  : error;
}

static enum err check_commands(struct import *import)
{
    struct key_reader *reader = &import->reader;
    if (import->if_absent || import->compares)
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "--if-absent and --compare are not supported for append-only files");
    struct append_only_part *first = &import->log.parts[0];
    if (import->is_snapshot)
        first->start += reader->commands_offset > 0 ? reader->commands_offset : import->bytes;
    // Other applications may use the same cluster.
    accept_warning(import, KEY_WARNING_UNUSED_KEYSPACE);
    enum err error =
        import_replay_check(&import->log, import->session, import->databases,
                            &import->source.database, &import->logged_commands, &reader->problem);
    key_report_add(&import->early_warnings, KEY_WARNING_TRUNCATED, 0, import->log.dropped_bytes);
    import->early_warnings.is_of_snapshot = true;
    // With --keyspace, the first pass has also marked the databases whose commands are skipped.
    for (int64_t number = 0; number < RDB_DATABASES_MAX && import->source.database >= 0; number++)
        if (import->databases->is_wanted[number] && number != import->source.database)
            key_report_add(&reader->report, KEY_WARNING_OTHER_DATABASE, 0, 1);
    return error;
}

static enum err check_file(struct import *import, struct errmsg *detail)
{
    struct key_reader *reader = &import->reader;
    key_reader_init(reader, import->file, reading_time_ms(import), note_imported_key, import);
    if (import->source.database >= 0) // the URL selects it
        accept_warning(import, KEY_WARNING_OTHER_DATABASE);
    if (import->databases->takes_one)
        import->source.database = import->databases->only;
    CHECK(json_object_clear(import->functions->wanted) == 0);
    reader->input.copy = import->copy;
    reader->database = import->source.database;
    reader->libraries = import->functions->wanted;
    enum err error = classify_input(import);
    import->bytes = reader->input.bytes_read;
    key_reader_release(reader);
    if (error != ERR_OK && is_append_only(import)) {
        const struct errmsg reason = reader->problem;
        errmsg_set(&reader->problem, error, "%.160s: %.300s", import->log.parts[0].path,
                   reason.text);
    }
    if (error == ERR_OK && (import->is_snapshot || is_append_only(import)) &&
        options_have(&import->session->options, OPTION_CHARSET))
        error = errmsg_set(&reader->problem, ERR_INVALID,
                           "--charset applies only to text files, but this one is binary");
    if (error == ERR_OK && is_append_only(import))
        error = check_commands(import);
    return error == ERR_OK ? ERR_OK
                           : describe_problem(import, error, "No keys were imported.", detail);
}

// --- the second pass

static enum err write_import_batch(void *context, struct client *client,
                                   const struct worker_job *job, struct errmsg *detail)
{
    struct import *import = context;
    uint64_t written = 0;
    const char *keyspace = import->is_snapshot ? import->databases->keyspaces[job->number]
                                               : session_keyspace(import->session);
    enum err error = kv_put_many(client, keyspace, buf_slice(&job->value), &written, detail);
    if (error == ERR_OK)
        import->written += written;
    // The first pass over the file has validated everything except duplicates within a collection,
    // so a duplicate must be why the server rejected the data.
    if (error == ERR_INVALID && import->probe.length > 0)
        return errmsg_set(detail, error,
                          "the server refused a collection in which a member, a field or a "
                          "pending entry occurs twice; remove the repetition");
    // The import may just have created this keyspace for a Redis database, and the node may not
    // know it yet. Retry on ERR_NOT_FOUND in that case.
    bool may_be_new = strcmp(keyspace, session_keyspace(import->session)) != 0;
    return error == ERR_NOT_FOUND && may_be_new ? ERR_RETRY : error;
}

static enum err load_batch(void *context, struct client *client, const struct worker_job *job,
                           struct errmsg *detail)
{
    const struct import *import = context;
    return follow_target_load(import->follower.targets[job->number], client, buf_slice(&job->value),
                              detail);
}

static enum err write_if_absent(void *context, struct client *client, const struct worker_job *job,
                                struct errmsg *detail)
{
    struct import *import = context;
    const struct kv_condition condition = {.absent = true};
    uint64_t written = 0;
    enum err error = batch_write_one(client, session_keyspace(import->session),
                                     buf_slice(&job->value), &condition, &written, detail);
    if (error == ERR_OK)
        import->written += written;
    import->existing += error == ERR_MISMATCH;
    return error == ERR_MISMATCH ? ERR_OK : error;
}

// For --dry-run with --if-absent: counts the key as new or existing, without writing it.
static enum err check_absent(void *context, struct client *client, const struct worker_job *job,
                             struct errmsg *detail)
{
    struct import *import = context;
    struct answer answer;
    answer_init(&answer);
    enum err error = kv_get(client, session_keyspace(import->session), buf_slice(&job->key), NULL,
                            &answer, detail);
    answer_release(&answer);
    import->written += error == ERR_NOT_FOUND;
    import->existing += error == ERR_OK;
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

// Passes an entry to the worker pool for writing, or only counts it in a dry run. Returns false if
// the worker pool has failed.
static bool submit_import_batch(struct import *import, const struct snapshot_entry *entry)
{
    bool ends_key = snapshot_entry_chunk(entry).is_last;
    import->submitted += ends_key;
    // Only a dry run checks a key's expiry here. In a real import, the server checks it with its
    // own clock.
    if (import->dry_run && entry->expiry_ms != 0 && entry->expiry_ms <= import->reader.now_ms)
        return true;
    if (import->dry_run && import->if_absent)
        return worker_pool_submit_key(import->pool, entry->key);
    if (import->dry_run) {
        import->written += ends_key;
        return true;
    }
    if (import->is_snapshot)
        return sorted_batch_add(&import->sorted, entry);
    if (!import->if_absent)
        return batch_add(&import->batch, entry->keyspace, entry);
    struct worker_job job = {.number = import->reader.line};
    buf_init(&job.value, SIZE_MAX);
    snapshot_entry_append(&job.value, entry);
    return worker_pool_submit(import->pool, &job);
}

static void show_progress(struct import *import)
{
    uint64_t read = import->reader.input.bytes_read;
    progress_step(&import->progress, import->bytes > read ? import->bytes - read : 0);
}

static enum err fail_changed(struct key_reader *reader)
{
    return errmsg_set(&reader->problem, ERR_INVALID,
                      "the file has changed while it was being read");
}

// Among Redis commands, a later one is meant to overwrite an earlier one.
static enum err note_repetition(void *context, struct key_reader *reader,
                                const struct snapshot_entry *entry)
{
    struct import *import = context;
    if (import->repeated.count == 0 || reader->has_commands)
        return ERR_OK;
    struct chunk_header chunk = snapshot_entry_chunk(entry);
    import->content =
        (chunk.position > 0 ? import->content : 0) + snapshot_entry_summand(entry).low;
    if (chunk.is_last &&
        repeated_keys_differs(&import->repeated, entry->key, reader->entry_count, import->content))
        key_reader_warn(reader, KEY_WARNING_REPEATED);
    return ERR_OK;
}

static enum err import_entry(void *context, struct key_reader *reader,
                             const struct snapshot_entry *entry)
{
    struct import *import = context;
    show_progress(import);
    if (import->is_snapshot && import->databases->keyspaces[entry->keyspace] == NULL)
        return fail_changed(reader);
    CHECK(note_repetition(import, reader, entry) == ERR_OK);
    bool is_replaced =
        repeated_keys_is_replaced(&import->repeated, entry->key, reader->entry_count);
    if (interrupt_seen() || (!is_replaced && !submit_import_batch(import, entry)))
        return errmsg_set(&reader->problem, ERR_TIMEOUT, "interrupted");
    return applies_commands(import) ? follower_apply(&import->follower, &reader->problem) : ERR_OK;
}

static enum err read_again(struct import *import, key_visit *visit)
{
    struct key_reader *reader = &import->reader;
    FILE *file = import->copy != NULL ? import->copy : import->file;
    progress_init(&import->progress, &import->session->output, "bytes");
    reader->line = 0;
    if (fseeko(file, import->start, SEEK_SET) != 0)
        return errmsg_set(&reader->problem, ERR_IO, "cannot read %.300s a second time: %s",
                          import->path, strerror(errno));
    key_reader_init(reader, file, reading_time_ms(import), visit, import);
    reader->report = import->early_warnings;
    reader->database = import->source.database;
    enum err error = read_input(import);
    key_reader_release(reader);
    return error;
}

// The first pass knows only which keys may be repeated. If there are any, a further pass tells
// whether a value would be lost.
static enum err check_repetitions(struct import *import, struct errmsg *detail)
{
    if (import->repeated.count == 0 || import->reader.has_commands || is_append_only(import))
        return ERR_OK;
    enum err error = read_again(import, note_repetition);
    return error == ERR_OK ? ERR_OK
                           : describe_problem(import, error, "No keys were imported.", detail);
}

static enum err write_file(struct import *import, struct errmsg *detail)
{
    struct key_reader *reader = &import->reader;
    worker_task *work = import->dry_run            ? check_absent
                        : import->if_absent        ? write_if_absent
                        : applies_commands(import) ? load_batch
                                                   : write_import_batch;
    enum err error = worker_pool_start(import->session, work, import, &import->pool, detail);
    if (error != ERR_OK)
        return error;
    batch_init(&import->batch, import->pool);
    sorted_batch_init(&import->sorted, &import->batch);
    error = read_again(import, import_entry);
    sorted_batch_end(&import->sorted);
    batch_end(&import->batch); // worker_pool_finish reports a failure

    struct errmsg problem = {""};
    uint64_t line = 0; // the failed job's line number, or its Redis database number
    enum err write_error = worker_pool_finish(import->pool, &line, &problem);
    progress_end(&import->progress);
    if (write_error != ERR_OK) {
        reader->problem = problem;
        reader->line = import->if_absent ? line : 0;
        error = write_error;
    }
    if (error == ERR_OK)
        return ERR_OK;
    if (applies_commands(import) && !import->dry_run)
        return errmsg_set(detail, error, "%s", reader->problem.text);
    char outcome[sizeof problem.text / 4] = "No keys were imported.";
    if (!import->dry_run)
        snprintf(outcome, sizeof outcome,
                 "At least %" PRIu64 " keys were imported. It is safe to run the import again.",
                 (uint64_t)import->written);
    return describe_problem(import, error, outcome, detail);
}

static enum err compare_entry(void *context, struct key_reader *reader,
                              const struct snapshot_entry *entry)
{
    struct import *import = context;
    const char *keyspace = import->databases->keyspaces[entry->keyspace];
    show_progress(import);
    if (keyspace == NULL)
        return fail_changed(reader);
    import->written = import->submitted += snapshot_entry_chunk(entry).is_last;
    return import_compare_add(import->compare, keyspace, entry, &reader->problem);
}

static enum err compare_file(struct import *import, struct errmsg *detail)
{
    struct key_reader *reader = &import->reader;
    import->compare = import_compare_new(&import->session->client, &reader->report,
                                         import->source.has_inexact_times);
    enum err error = read_again(import, compare_entry);
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++)
        if (import->databases->keyspaces[number] != NULL)
            error = import_compare_finish(import->compare, import->databases->keyspaces[number],
                                          &reader->problem);
    progress_end(&import->progress);
    import_compare_free(import->compare);
    return error == ERR_OK
               ? ERR_OK
               : describe_problem(import, error, "The comparison is incomplete.", detail);
}

// --- the report

static void print_import_json(const struct import *import, const char *status, struct buf *message)
{
    const struct key_report *report = &import->reader.report;
    json_t *object = json_object();
    json_t *warnings = json_array();
    for (size_t i = 0; i < report->count; i++) {
        const struct key_warning *warning = &report->warnings[i];
        json_t *item = json_object();
        buf_clear(message);
        key_warning_append(message, report, warning);
        members_put(item, "code", json_string(key_warning_code(warning)));
        if (warning->kind == KEY_WARNING_IGNORED_FIELD)
            members_put(item, "field", json_string(warning->field));
        if (warning->names_key)
            members_put(item, key_warning_noun(warning), json_string(warning->field));
        if (warning->keyspace != NULL)
            members_put(item, "keyspace", json_string(warning->keyspace));
        members_put_number(item, "count", warning->count);
        if (warning->first_line != 0)
            members_put_number(item, "first_line", warning->first_line);
        members_put(item, "message", members_new_string("", buf_slice(message)));
        members_append(warnings, item);
    }
    members_put(object, "status", json_string(status));
    members_put_number(object, "keys", import->written);
    members_put_number(object, "existing", import->existing);
    members_put(object, "dry_run", json_boolean(import->dry_run));
    members_put(object, "warnings", warnings);
    if (import->is_snapshot || is_append_only(import))
        members_put(object, "databases", import_databases_json(import->databases));
    if (import->users->count > 0 && !import->is_refused)
        members_put(object, "users", import_users_json(import->users));
    if (applies_commands(import))
        members_put_number(object, "commands", import->follower.commands);
    if (counts_differences(import) || import->is_refused)
        members_put_number(object, "differences", count_differences(import, report));
    output_json(object);
}

// A difference is shown with the code that --ignore takes.
static void print_warnings(const struct import *import, const struct key_report *report,
                           size_t first)
{
    struct buf message;
    buf_init(&message, MESSAGE_BYTES_MAX);
    for (size_t i = first; i < report->count && !import->session->output.json; i++) {
        const struct key_warning *warning = &report->warnings[i];
        buf_clear(&message);
        key_warning_append(&message, report, warning);
        if (is_difference(import, warning))
            buf_append_format(&message, " [%s]", key_warning_code(warning));
        fputs("brusio: warning: ", stderr);
        output_printable(stderr, buf_slice(&message));
        fputc('\n', stderr);
    }
    buf_release(&message);
}

static void print_refusal(const struct import *import)
{
    const struct key_report *report = &import->reader.report;
    const char *separator = " ";
    uint64_t printed = 0;
    fprintf(stderr,
            "brusio: no %s were imported, because data would be lost or differ from the source; "
            "remove the causes, or accept them with --ignore",
            import->takes_only_users ? "users" : "keys");
    for (size_t i = 0; i < report->count; i++) {
        const struct key_warning *warning = &report->warnings[i];
        if (!is_difference(import, warning) || (printed >> warning->kind & 1) != 0)
            continue;
        fprintf(stderr, "%s%s", separator, key_warning_code(warning));
        printed |= UINT64_C(1) << warning->kind;
        separator = ",";
    }
    fputc('\n', stderr);
}

static void print_import_text(const struct import *import)
{
    uint64_t written = import->written;
    uint64_t existing = import->existing;
    uint64_t differences = count_differences(import, &import->reader.report);
    print_warnings(import, &import->reader.report, import->early_warnings.count);
    if (import->is_refused) {
        print_refusal(import);
        return;
    }
    if (existing > 0)
        fprintf(stderr, "brusio: skipped %" PRIu64 " existing key%s\n", existing,
                existing == 1 ? "" : "s");
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++)
        if (import->databases->keyspaces[number] != NULL)
            printf("database %u -> keyspace '%s'\n", number, import->databases->keyspaces[number]);
    size_t user_count = import_users_print(import->users);
    if (import->takes_only_users)
        written = user_count;
    printf("%s %" PRIu64 " %s%s",
           import->compares  ? "compared"
           : import->dry_run ? "would import"
                             : "imported",
           written, import->takes_only_users ? "user" : "key", written == 1 ? "" : "s");
    if (import->compares || differences > 0)
        printf(", and found %" PRIu64 " difference%s", differences, differences == 1 ? "" : "s");
    if (import->follower.commands > 0)
        printf(", and %s %" PRIu64 " command%s", import->dry_run ? "apply" : "applied",
               import->follower.commands, import->follower.commands == 1 ? "" : "s");
    putchar('\n');
}

static void print_report(struct import *import, const char *status)
{
    struct buf message;
    key_report_add(&import->reader.report, KEY_WARNING_EXPIRED, 0,
                   import->submitted - import->written - import->existing);
    buf_init(&message, MESSAGE_BYTES_MAX);
    if (import->session->output.json)
        print_import_json(import, status, &message);
    else
        print_import_text(import);
    buf_release(&message);
}

// --- the command

// Sends a batch that is empty or has expired. It writes nothing, but fails if the keyspace is
// missing, if the API token cannot write, or if the keyspace does not support such an entry.
static enum err check_keyspace(struct session *session, struct slice entries, struct errmsg *detail)
{
    uint64_t written;
    return kv_put_many(&session->client, session_keyspace(session), entries, &written, detail);
}

static void warn_of_source(struct import *import)
{
    const struct redis_snapshot *source = &import->source;
    struct key_report *report = &import->early_warnings;
    key_report_add(report, KEY_WARNING_MISSING_SLOTS, 0, source->missing_slots);
    key_report_add(report, KEY_WARNING_UNKNOWN_SHARDS, 0, source->may_be_shard);
    key_report_add(report, KEY_WARNING_UNKNOWN_FUNCTIONS, 0, source->hides_functions);
    key_report_add(report, KEY_WARNING_SCANNED, 0, source->is_scanned && !import->compares);
}

static enum err survey_source(struct import *import, struct errmsg *detail)
{
    struct slice info = buf_slice(&import->source.info);
    struct client *client = &import->session->client;
    struct key_report *report = &import->early_warnings;
    enum err error = import_survey(client, KEYSPACE_DEFAULT, info, report, detail);
    // A scoped token must ask in one of its own keyspaces.
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_FORBIDDEN; number++)
        if (import->databases->keyspaces[number] != NULL)
            error =
                import_survey(client, import->databases->keyspaces[number], info, report, detail);
    const char *source = import->session->words[0];
    if (error == ERR_OK && redis_url_is_url(source) && !import->databases->takes_one)
        import_survey_databases(client, source, import->databases, report);
    return error == ERR_FORBIDDEN || error == ERR_INVALID ? ERR_OK : error;
}

// Call it before the second pass, while the reader still has the warnings of the first.
static bool must_refuse(const struct import *import)
{
    return !import->compares && (count_differences(import, &import->early_warnings) > 0 ||
                                 count_differences(import, &import->reader.report) > 0);
}

static enum err prepare_functions(struct import *import, struct errmsg *detail)
{
    struct client *client = &import->session->client;
    bool wants_equal = import->compares || import->follows ||
                       options_have(&import->session->options, OPTION_REPLACE);
    bool knows_all =
        !import->databases->takes_one && !import->source.hides_functions && !is_append_only(import);
    unsigned checks = (import->compares ? FUNCTIONS_MISSING : 0u) |
                      (wants_equal && knows_all ? FUNCTIONS_EXTRA : 0u);
    enum err error = import_functions_compare(import->functions, client, checks,
                                              &import->early_warnings, detail);
    if (error != ERR_OK || import->compares || import->dry_run || must_refuse(import))
        return error;
    return is_accepted(import, KEY_WARNING_REFUSED_FUNCTION)
               ? import_functions_copy(import->functions, client, &import->early_warnings, detail)
               : import_functions_copy_all(import->functions, client, &import->early_warnings,
                                           detail);
}

// A token covers all databases, so the import of a single one leaves the users out.
static enum err plan_users(struct import *import, struct errmsg *detail)
{
    struct key_report *report = &import->early_warnings;
    enum err error = ERR_OK;
    const char *source = import->session->words[0];
    if (redis_url_is_url(source)) {
        import_users_release(import->users);
        error = import_users_fetch(import->users, source, report, detail);
    }
    if (!import->takes_only_users &&
        (import->source.database >= 0 || options_have(&import->session->options, OPTION_KEYSPACE)))
        import_users_omit(import->users, report);
    return error == ERR_OK ? import_users_plan(import->users, import->session, report, detail)
                           : error;
}

static enum err apply_users(struct import *import, struct errmsg *detail)
{
    return import->dry_run || import->compares || must_refuse(import)
               ? ERR_OK
               : import_users_apply(import->users, &import->session->client, detail);
}

static enum err prepare_databases(struct import *import, struct errmsg *detail)
{
    struct errmsg reason = {""};
    import->databases->gets_commands = applies_commands(import);
    warn_of_source(import);
    enum err error = plan_users(import, &reason);
    // An import that will be refused continues as a dry run, to report all its causes at once.
    if (must_refuse(import))
        import->session->options.given |= OPTION_BIT(OPTION_DRY_RUN);
    if (error == ERR_OK)
        error = import_databases_prepare(import->databases, import->session,
                                         import->source.database, &reason);
    if (error == ERR_OK)
        error = import_databases_warn(import->databases, import->session, &import->early_warnings,
                                      &reason);
    if (error == ERR_OK && !import->compares)
        error = survey_source(import, &reason);
    if (error == ERR_OK)
        error = prepare_functions(import, &reason);
    if (error == ERR_OK)
        print_warnings(import, &import->early_warnings, 0);
    if (error == ERR_OK)
        error = apply_users(import, &reason);
    if (error == ERR_OK && !import->dry_run && !applies_commands(import) && !must_refuse(import))
        error = import_databases_flush(import->databases, &import->session->client, &reason);
    return error == ERR_OK
               ? ERR_OK
               : errmsg_set(detail, error, "%.480s\nNo keys were imported.", reason.text);
}

static enum err follow_server(struct import *import, struct errmsg *detail)
{
    fclose(import->file);
    import->file = NULL;
    import->written = import->submitted;
    print_report(import, "loaded");
    return follow_loop_run(&import->follower, detail);
}

static enum err replay_log(struct import *import, struct errmsg *detail)
{
    enum err error = import_replay_apply(&import->log, &import->follower, detail);
    if (error == ERR_OK)
        error = import_replay_count_keys(&import->follower, &import->submitted, detail);
    import->written = import->submitted;
    return error;
}

// Loads the snapshot and applies the commands after it, while expiry is suspended.
static enum err write_and_apply(struct import *import, struct errmsg *detail)
{
    struct follower *follower = &import->follower;
    struct errmsg reason = {""};
    follower->session = import->session;
    follower->databases = import->databases;
    follower->functions = import->functions;
    follower->report = &import->reader.report;
    enum err error = follower_begin(follower, &reason);
    if (error == ERR_OK)
        error = write_file(import, &reason);
    if (error == ERR_OK)
        error = import->follows ? follow_server(import, &reason) : replay_log(import, &reason);
    interrupt_end();
    // A keyspace that cannot be reached after an error resumes its expiry by itself.
    enum err end_error = follower_end(follower, error == ERR_OK, error == ERR_OK ? &reason : NULL);
    error = error != ERR_OK ? error : end_error;
    return errmsg_set(detail, error, "%.440s\n%s", reason.text,
                      import->follows && error == ERR_MISMATCH
                          ? "Starting over with a new snapshot."
                          : "The copy is incomplete. To start over, use --replace.");
}

static void refuse_import(struct import *import)
{
    struct key_report report = import->early_warnings;
    import->is_refused = true;
    if (!import->is_snapshot && !is_append_only(import))
        return;
    key_report_merge(&report, &import->reader.report);
    import->reader.report = report;
    import->reader.report.is_of_snapshot = true;
}

static enum err run_for_users(struct import *import, struct errmsg *detail)
{
    enum err error = plan_users(import, detail);
    if (error != ERR_OK)
        return error;
    print_warnings(import, &import->early_warnings, 0);
    import->reader.report = import->early_warnings;
    import->is_refused = must_refuse(import);
    return apply_users(import, detail);
}

static enum err run(struct import *import, struct errmsg *detail)
{
    enum err error = open_input(import, detail);
    if (error == ERR_OK && import->dry_run)
        error = check_keyspace(import->session, slice_of_text(""), detail);
    if (error == ERR_OK)
        error = check_file(import, detail);
    if (error == ERR_OK)
        error = check_repetitions(import, detail);
    if (error == ERR_OK && import->probe.length > 0)
        error = check_keyspace(import->session, buf_slice(&import->probe), detail);
    if (error == ERR_OK && (import->is_snapshot || is_append_only(import)))
        error = prepare_databases(import, detail);
    if (error == ERR_OK && must_refuse(import))
        refuse_import(import);
    if (error != ERR_OK || import->is_refused)
        return error;
    if (import->compares)
        return compare_file(import, detail);
    interrupt_init();
    if (import->dry_run)
        import->follower.commands = import->logged_commands;
    return applies_commands(import) && !import->dry_run ? write_and_apply(import, detail)
                                                        : write_file(import, detail);
}

// Returns false if the import must start over.
static bool import_once(struct session *session, struct lasting_state *state, enum exit_code *code)
{
    struct errmsg detail = {0};
    struct import import = {.session = session,
                            .path = session->words[0],
                            .source = {.count = 1, .database = -1},
                            .databases = &state->databases,
                            .functions = &state->functions,
                            .users = &state->users,
                            .takes_only_users = options_have(&session->options, OPTION_USERS),
                            .ignored = state->ignored,
                            .if_absent = options_have(&session->options, OPTION_IF_ABSENT),
                            .dry_run = options_have(&session->options, OPTION_DRY_RUN),
                            .follows = options_have(&session->options, OPTION_FOLLOW),
                            .compares = options_have(&session->options, OPTION_COMPARE)};
    import.source.prefers_scan = import.compares;
    buf_init(&import.source.info, SIZE_MAX);
    buf_init(&import.probe, SIZE_MAX);
    enum err error =
        import.takes_only_users ? run_for_users(&import, &detail) : run(&import, &detail);
    redis_replica_close(import.follower.replica);
    repeated_keys_release(&import.repeated);
    buf_release(&import.probe);
    buf_release(&import.source.info);
    if (import.copy != NULL)
        fclose(import.copy);
    if (import.file != NULL && import.file != stdin && !is_append_only(&import))
        fclose(import.file);
    if (error == ERR_OK)
        print_report(&import, import.is_refused ? "refused" : "success");
    *code = error == ERR_OK ? session_finish(session) : session_fail(session, error, &detail);
    if (*code == EXIT_CODE_OK && count_differences(&import, &import.reader.report) > 0)
        *code = EXIT_CODE_CONDITION;
    append_only_release(&import.log);
    return !import.follows || error != ERR_MISMATCH;
}

static enum exit_code import_with_state(struct session *session, struct lasting_state *state)
{
    const struct options *options = &session->options;
    enum exit_code code = EXIT_CODE_OK;
    bool follows = options_have(options, OPTION_FOLLOW);
    bool compares = options_have(options, OPTION_COMPARE);
    if (follows + compares + options_have(options, OPTION_DRY_RUN) > 1)
        return session_usage(session, "give only one of --follow, --compare and --dry-run");
    if (compares && options_have(options, OPTION_REPLACE))
        return session_usage(session, "--compare changes nothing, so it does not take --replace");
    if (follows && !redis_url_is_url(session->words[0]))
        return session_usage(session, "--follow needs a URL such as redis://localhost:6379");
    if (options_have(options, OPTION_IGNORE) &&
        !key_warning_parse_differences(options->text[OPTION_IGNORE], &state->ignored))
        return session_usage(session, "--ignore takes the codes that the warnings show in "
                                      "brackets, such as too_large,ignored_field");
    if (options_have(options, OPTION_USERS) &&
        (options->given & (OPTION_BIT(OPTION_FOLLOW) | OPTION_BIT(OPTION_KEYSPACE) |
                           OPTION_BIT(OPTION_IF_ABSENT) | OPTION_BIT(OPTION_CHARSET))) != 0)
        return session_usage(session, "an import of users takes none of --follow, --keyspace, "
                                      "--if-absent and --charset");
    if (follows)
        follow_loop_catch_signal();
    while (!import_once(session, state, &code))
        continue;
    return code;
}

enum exit_code import_command(struct session *session, struct import_users users)
{
    struct lasting_state state = {.users = users};
    import_functions_init(&state.functions);
    enum exit_code code = import_with_state(session, &state);
    import_users_release(&state.users);
    import_functions_release(&state.functions);
    import_databases_release(&state.databases);
    return code;
}
