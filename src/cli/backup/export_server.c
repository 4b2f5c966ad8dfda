#include "cli/backup/export_server.h"

#include "cli/backup/follow_target.h"
#include "cli/backup/import_databases.h"
#include "cli/client/call.h"
#include "cli/client/redis_info.h"
#include "cli/client/redis_link.h"
#include "cli/util/encoding.h"
#include "cli/util/file.h"
#include "cli/util/interrupt.h"
#include "cli/util/omissions.h"
#include "model/keyspace.h"
#include "redis_format/rdb.h"
#include "redis_format/resp.h"

#include <errno.h>
#include <inttypes.h>

enum { PIPELINE_BYTES = 256 << 10 };

struct export_job {
    struct session *session;
    struct errmsg *detail;
    struct redis_url url;
    struct redis_link link;
    struct import_databases databases;
    json_t *omissions;

    FILE *file;
    off_t ends[RDB_DATABASES_MAX]; // of each database's commands in the file
    struct buf functions;          // the reply to FUNCTION DUMP
    uint64_t keys;

    // The length-prefixed streams of the current database that have pending entries which were
    // deleted. No command but RESTORE can create those.
    struct buf streams;
    struct buf last_stream;
};

// --- before the server is changed

static enum err check_server(struct export_job *job)
{
    struct redis_link *link = &job->link;
    struct slice info = buf_slice(&link->info);
    char only[sizeof "db-9223372036854775808"];
    struct slice name;
    struct slice value;
    if (redis_info_is(info, "server_name", "brusio"))
        return redis_link_fail(link, ERR_INVALID,
                               "it is a Brusio node; use 'brusio backup' and 'brusio restore'");
    if (redis_info_is(info, "cluster_enabled", "1"))
        return redis_link_fail(link, ERR_INVALID,
                               "it belongs to a Redis Cluster; export to a single server, and then "
                               "run 'redis-cli --cluster import'");
    snprintf(only, sizeof only, "db%" PRId64, job->url.database);
    bool has_keys = job->databases.takes_one ? redis_info_value(info, only).length > 0
                                             : redis_info_next(&info, "db", &name, &value);
    if (!options_have(&job->session->options, OPTION_REPLACE))
        return has_keys ? redis_link_fail(link, ERR_EXISTS,
                                          "it is not empty; --replace deletes its keys")
                        : ERR_OK;
    if (session_confirm(job->session, "Delete %s of the Redis server %s first?",
                        job->databases.takes_one ? only : "all keys and functions", link->address))
        return ERR_OK;
    return errmsg_set(job->detail, ERR_INVALID, "the export was canceled");
}

// A scoped token sees only some keyspaces, which must not replace a whole server.
static enum err read_functions(struct export_job *job)
{
    const struct slice words[] = {slice_of_text("FUNCTION"), slice_of_text("DUMP")};
    enum err error =
        call_ask(&job->session->client, KEYSPACE_DEFAULT, words, 2, &job->functions, job->detail);
    if (error != ERR_FORBIDDEN)
        return error;
    if (!job->databases.takes_one)
        return errmsg_set(job->detail, error,
                          "cannot export all databases with a scoped token; use another "
                          "token, or add a database number to the URL");
    omissions_add(job->omissions, "the function libraries, which need an unscoped token");
    return ERR_OK;
}

static enum err fail_export_file(const struct export_job *job)
{
    return errmsg_set(job->detail, ERR_IO, "cannot use a temporary file in $TMPDIR: %s",
                      strerror(errno));
}

static enum err read_databases(struct export_job *job, export_writer *writer)
{
    enum err error = file_open_temporary(&job->file, job->detail);
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++) {
        const char *keyspace = job->databases.keyspaces[number];
        if (keyspace != NULL)
            error = writer(job->session, keyspace, job->file, &job->keys, job->detail);
        job->ends[number] = ftello(job->file);
    }
    return error == ERR_OK && fseeko(job->file, 0, SEEK_SET) != 0 ? fail_export_file(job) : error;
}

static enum err prepare(struct export_job *job, export_writer *writer)
{
    struct session *session = job->session;
    struct redis_link *link = &job->link;
    enum err error = redis_url_parse(session->words[0], &job->url, job->detail);
    if (job->url.database < 0 && options_have(&session->options, OPTION_KEYSPACE))
        job->url.database = 0;
    if (error == ERR_OK)
        error = import_databases_find(&job->databases, session, job->url.database, job->omissions,
                                      job->detail);
    if (error == ERR_OK)
        error = read_functions(job);
    if (error == ERR_OK)
        error = redis_link_open(link);
    if (error == ERR_OK)
        error = redis_link_ask_info(link);
    if (error == ERR_OK)
        error = check_server(job);
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++)
        if (job->databases.keyspaces[number] != NULL)
            error = redis_link_select(link, number);
    redis_link_close(link); // the server may close a connection that stays idle
    interrupt_init();
    return error == ERR_OK ? read_databases(job, writer) : error;
}

// --- writing

static void note_stream(struct export_job *job, struct slice claim)
{
    (void)resp_next(&claim); // the number of words
    (void)resp_next(&claim); // XCLAIM
    struct slice key = resp_next(&claim).text;
    if (job->streams.length > 0 && slice_equal(key, buf_slice(&job->last_stream)))
        return;
    buf_append_counted(&job->streams, key);
    buf_clear(&job->last_stream);
    buf_append_slice(&job->last_stream, key);
}

static enum err run_pipeline(struct export_job *job, struct slice commands)
{
    enum err error = redis_link_write(&job->link, commands);
    for (struct slice command, reply;
         error == ERR_OK && resp_read_value(&commands, &command) == RESP_COMPLETE;) {
        error = redis_link_read_value(&job->link, &reply);
        if (error == ERR_FORBIDDEN)
            return follow_refuse_command(command, ERR_INVALID,
                                         (const char *)job->link.line.bytes + 1, job->detail);
        if (error == ERR_OK && slice_equal(reply, slice_of_text("*0\r\n")))
            note_stream(job, command);
    }
    return error;
}

static enum err run_command(struct export_job *job, const struct slice *words, size_t count)
{
    struct buf command;
    buf_init(&command, SIZE_MAX);
    resp_append_words(&command, words, count);
    enum err error = run_pipeline(job, buf_slice(&command));
    buf_release(&command);
    return error;
}

static enum err restore_stream(struct export_job *job, const char *keyspace, struct slice key)
{
    struct client *client = &job->session->client;
    struct buf payload;
    struct buf expiry;
    buf_init(&payload, SIZE_MAX);
    buf_init(&expiry, SIZE_MAX);
    enum err error = call_ask(client, keyspace, (struct slice[]){slice_of_text("PEXPIRETIME"), key},
                              2, &expiry, job->detail);
    if (error == ERR_OK)
        error = call_ask(client, keyspace, (struct slice[]){slice_of_text("DUMP"), key}, 2,
                         &payload, job->detail);
    if (error == ERR_INVALID || error == ERR_TOO_LARGE) {
        buf_clear(&payload);
        encoding_printable(&payload, key);
        omissions_add(job->omissions,
                      "the pending entries that were deleted from the stream \"%.*s\", which "
                      "is too large for DUMP",
                      (int)payload.length, (const char *)payload.bytes);
        error = ERR_OK;
    } else if (error == ERR_OK && payload.length > 0) {
        bool expires = !slice_begins(buf_slice(&expiry), slice_of_text("-"));
        const struct slice words[] = {slice_of_text("RESTORE"),
                                      key,
                                      expires ? buf_slice(&expiry) : slice_of_text("0"),
                                      buf_slice(&payload),
                                      slice_of_text("REPLACE"),
                                      slice_of_text("ABSTTL")};
        error = run_command(job, words, sizeof words / sizeof *words);
    }
    buf_release(&payload);
    buf_release(&expiry);
    return error;
}

// Runs the complete commands in `pending`, and removes them.
static enum err run_pending(struct export_job *job, struct buf *pending)
{
    struct slice rest = buf_slice(pending);
    for (struct slice command; resp_read_value(&rest, &command) == RESP_COMPLETE;)
        continue;
    size_t length = pending->length - rest.length;
    enum err error = run_pipeline(job, slice_of(pending->bytes, length));
    buf_consume(pending, length);
    return error;
}

static enum err write_database(struct export_job *job, unsigned number)
{
    struct buf pending;
    enum err error = redis_link_select(&job->link, number);
    buf_init(&pending, SIZE_MAX);
    buf_clear(&job->streams);
    for (off_t left; error == ERR_OK && (left = job->ends[number] - ftello(job->file)) > 0;) {
        size_t length = left < PIPELINE_BYTES ? (size_t)left : PIPELINE_BYTES;
        error = fread(buf_extend(&pending, length), 1, length, job->file) == length
                    ? run_pending(job, &pending)
                    : fail_export_file(job);
    }
    // Running a command may append to the export's own list.
    buf_clear(&pending);
    buf_append_slice(&pending, buf_slice(&job->streams));
    for (struct cursor in = cursor_of(buf_slice(&pending));
         error == ERR_OK && cursor_left(&in) > 0;)
        error = restore_stream(job, job->databases.keyspaces[number], cursor_counted(&in));
    buf_release(&pending);
    return error;
}

static enum err empty_server(struct export_job *job)
{
    bool takes_one = job->databases.takes_one;
    const struct slice flush[] = {slice_of_text(takes_one ? "FLUSHDB" : "FLUSHALL")};
    struct slice reply;
    enum err error = redis_link_select(&job->link, takes_one ? (uint64_t)job->url.database : 0);
    if (error == ERR_OK)
        error = run_command(job, flush, 1);
    if (error != ERR_OK || takes_one)
        return error;
    error = redis_link_ask(&job->link, (const char *const[]){"FUNCTION", "FLUSH"}, 2, &reply);
    return error == ERR_FORBIDDEN && redis_link_replied(&job->link, "-ERR unknown command") ? ERR_OK
                                                                                            : error;
}

static enum err write_server(struct export_job *job)
{
    const struct slice restore[] = {slice_of_text("FUNCTION"), slice_of_text("RESTORE"),
                                    buf_slice(&job->functions), slice_of_text("REPLACE")};
    enum err error = redis_link_open(&job->link);
    if (error == ERR_OK && options_have(&job->session->options, OPTION_REPLACE))
        error = empty_server(job);
    if (error != ERR_OK) {
        const struct errmsg reason = *job->detail;
        return errmsg_set(job->detail, error, "%.440s\nNo keys were exported.", reason.text);
    }
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++)
        if (job->databases.keyspaces[number] != NULL)
            error = write_database(job, number);
    if (error == ERR_OK && job->functions.length > RDB_PAYLOAD_TRAILER_BYTES)
        error = run_command(job, restore, sizeof restore / sizeof *restore);
    const struct errmsg reason = *job->detail;
    return error == ERR_OK
               ? ERR_OK
               : errmsg_set(job->detail, error,
                            "%.440s\nThe copy is incomplete. To start over, use --replace.",
                            reason.text);
}

// --- the command

static enum exit_code report(const struct export_job *job)
{
    if (job->session->output.json) {
        output_json(json_pack("{ss,sI,so,sO}", "status", "success", "keys", (json_int_t)job->keys,
                              "databases", import_databases_json(&job->databases), "not_exported",
                              job->omissions));
        return session_finish(job->session);
    }
    omissions_print(job->omissions, "not exported");
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++)
        if (job->databases.keyspaces[number] != NULL)
            printf("keyspace '%s' -> database %u\n", job->databases.keyspaces[number], number);
    printf("exported %" PRIu64 " key%s\n", job->keys, job->keys == 1 ? "" : "s");
    return session_finish(job->session);
}

enum exit_code export_server(struct session *session, export_writer *writer)
{
    struct errmsg detail = {""};
    struct export_job job = {.session = session, .detail = &detail, .omissions = json_array()};
    job.link = (struct redis_link){.url = &job.url, .detail = &detail, .exports = true};
    buf_init(&job.functions, SIZE_MAX);
    buf_init(&job.streams, SIZE_MAX);
    buf_init(&job.last_stream, SIZE_MAX);
    enum err error = prepare(&job, writer);
    if (error == ERR_OK)
        error = write_server(&job);
    enum exit_code code = error == ERR_OK ? report(&job) : session_fail(session, error, &detail);
    if (code == EXIT_CODE_OK && json_array_size(job.omissions) > 0)
        code = EXIT_CODE_CONDITION;
    redis_link_close(&job.link);
    redis_url_release(&job.url);
    import_databases_release(&job.databases);
    json_decref(job.omissions);
    buf_release(&job.functions);
    buf_release(&job.streams);
    buf_release(&job.last_stream);
    if (job.file != NULL)
        fclose(job.file);
    return code;
}
