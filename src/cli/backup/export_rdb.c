#include "cli/backup/export_rdb.h"

#include "cli/backup/contents.h"
#include "cli/backup/import_databases.h"
#include "cli/keyfile/rdb_writer.h"
#include "cli/util/interrupt.h"
#include "cli/util/omissions.h"
#include "cli/util/part_file.h"
#include "cli/util/progress.h"
#include "json/members.h"

#include <inttypes.h>

struct rdb_export {
    struct session *session;
    struct import_databases databases;
    struct contents contents;            // one item for each database
    uint32_t numbers[RDB_DATABASES_MAX]; // the database of each item
    json_t *omissions;
    struct rdb_target target;
    struct rdb_writer writer;
    struct progress progress;
    uint64_t keys;
};

// Returns RDB_DATABASES_MAX if the keyspace is not exported.
static uint32_t number_of_keyspace(const struct import_databases *databases, const char *name)
{
    uint32_t number = 0;
    while (number < RDB_DATABASES_MAX && (databases->keyspaces[number] == NULL ||
                                          strcmp(databases->keyspaces[number], name) != 0))
        number++;
    return number;
}

static enum err find_exported_keyspaces(struct rdb_export *job, struct errmsg *detail)
{
    struct session *session = job->session;
    struct contents *contents = &job->contents;
    const char *only = session->options.text[OPTION_KEYSPACE];
    // A database that is empty now may have keys at the moment of the snapshot.
    job->databases.includes_empty = true;
    enum err error = import_databases_find(&job->databases, session, only != NULL ? 0 : -1,
                                           job->omissions, detail);
    if (error == ERR_OK)
        error = contents_find_complete(contents, session, only, detail);
    if (error != ERR_OK)
        return error;
    for (size_t i = 0; i < contents->count;) {
        const struct content *content = &contents->items[i];
        uint32_t number = number_of_keyspace(&job->databases, content->name);
        bool is_readable = !content->is_signed && !content->is_family;
        if (number < RDB_DATABASES_MAX && is_readable) {
            job->numbers[i++] = number;
            continue;
        }
        if (number < RDB_DATABASES_MAX)
            omissions_add(job->omissions, "the keyspace '%s', which is signed or has channels",
                          content->name);
        contents_remove(contents, i);
    }
    contents->prefix = session->options.text[OPTION_PREFIX];
    if (options_have(&session->options, OPTION_FUNCTIONS_ONLY)) {
        contents->prefix = SNAPSHOT_LIBRARY_PREFIX; // the nodes then skip almost all keys
        json_array_clear(job->omissions);
    }
    return ERR_OK;
}

static enum err write_rdb_entry(void *context, size_t item, const struct snapshot_entry *entry,
                                uint64_t left, struct errmsg *detail)
{
    struct rdb_export *job = context;
    struct snapshot_entry numbered = *entry;
    const char *prefix = job->contents.prefix;
    progress_step(&job->progress, left);
    if (entry->type != SNAPSHOT_LIBRARY) {
        if (options_have(&job->session->options, OPTION_FUNCTIONS_ONLY) ||
            (prefix != NULL && !slice_begins(entry->key, slice_of_text(prefix))))
            return ERR_OK;
        job->keys += snapshot_entry_chunk(entry).is_last;
    }
    numbered.keyspace = job->numbers[item];
    return rdb_writer_add(&job->writer, &numbered, detail);
}

static enum err write_rdb_records(struct rdb_export *job, FILE *file, struct errmsg *detail)
{
    struct session *session = job->session;
    if (ftello(file) != 0)
        return errmsg_set(detail, ERR_INVALID,
                          "cannot write an RDB file to a pipe or a terminal; name a regular file");
    rdb_writer_init(&job->writer, file, session->words[0], &job->target, interrupt_wall_clock_ms());
    progress_init(&job->progress, &session->output, "slots");
    enum err error = contents_walk(&job->contents, session, write_rdb_entry, job, detail);
    progress_end(&job->progress);
    if (error == ERR_OK && interrupt_seen())
        error = errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    if (error == ERR_OK)
        error = rdb_writer_finish(&job->writer, detail);
    rdb_writer_release(&job->writer);
    return error;
}

static enum exit_code report_rdb_export(const struct rdb_export *job)
{
    const struct contents *contents = &job->contents;
    uint64_t version = job->writer.output.version;
    if (job->session->output.json) {
        output_json(json_pack("{ss,sI,sI,sb,sb,so,sO}", "status", "success", "keys",
                              (json_int_t)job->keys, "rdb_version", (json_int_t)version,
                              "one_moment", contents->one_moment, "converged", contents->converged,
                              "databases", import_databases_json(&job->databases), "not_exported",
                              job->omissions));
        return session_finish(job->session);
    }
    omissions_print(job->omissions, "not exported");
    contents_warn(contents);
    for (size_t i = 0; i < contents->count; i++)
        printf("keyspace '%s' -> database %" PRIu32 "\n", contents->items[i].name, job->numbers[i]);
    struct buf servers;
    buf_init(&servers, SIZE_MAX);
    rdb_writer_describe_servers(&job->writer, &servers);
    printf("exported %" PRIu64 " key%s for %.*s\n", job->keys, job->keys == 1 ? "" : "s",
           (int)servers.length, (const char *)servers.bytes);
    buf_release(&servers);
    return session_finish(job->session);
}

enum exit_code export_rdb(struct session *session)
{
    struct errmsg detail = {""};
    struct part_file file;
    if (part_file_is_stdout(session->words[0]))
        return session_usage(session, "cannot write an RDB file to standard output; name a file");
    const char *server = session->options.text[OPTION_RDB];
    struct rdb_export job = {.session = session};
    if (!rdb_target_parse(server != NULL ? server : "redis", &job.target))
        return session_usage(session, "--rdb must be redis or valkey, with or without a release, "
                                      "such as redis-6.2; the oldest is redis-5");
    job.omissions = json_array();
    interrupt_init();
    enum err error = find_exported_keyspaces(&job, &detail);
    if (error == ERR_OK && options_have(&session->options, OPTION_COMPLETE) &&
        json_array_size(job.omissions) > 0)
        error = errmsg_set(&detail, ERR_INVALID, "the file would omit %.400s",
                           json_string_value(json_array_get(job.omissions, 0)));
    if (error == ERR_OK)
        error = part_file_begin(&file, session->words[0], &detail);
    if (error == ERR_OK)
        error = part_file_end(&file, write_rdb_records(&job, file.stream, &detail), &detail);
    enum exit_code code =
        error == ERR_OK ? report_rdb_export(&job) : session_fail(session, error, &detail);
    if (code == EXIT_CODE_OK && json_array_size(job.omissions) > 0)
        code = EXIT_CODE_CONDITION;
    contents_release(&job.contents);
    import_databases_release(&job.databases);
    json_decref(job.omissions);
    return code;
}
