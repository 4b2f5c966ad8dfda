#include "cli/backup/dump_commands.h"

#include "base/check.h"
#include "base/text.h"
#include "base/utc_time.h"
#include "cli/session/batch.h"
#include "cli/util/interrupt.h"
#include "cli/session/key_pages.h"
#include "cli/client/kv.h"
#include "cli/backup/pairs_file.h"
#include "cli/util/part_file.h"
#include "cli/util/progress.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>

enum { PAIR_BYTES = 4096, PLACE_BYTES = 32 };

// Of a file that is read whole.
#define FILE_BYTES_MAX ((size_t)4 << 30)

struct dump {
    struct session *session;
    struct crew *crew;
    FILE *file;
    enum pairs_format format;
    bool keeps;         // keys that are there already
    struct batch batch; // of an import that does not ask for that
    pthread_mutex_t mutex;
    uint64_t done; // keys, guarded by the mutex, and so is writing to the file
};

static void count_written(struct dump *dump, uint64_t written)
{
    pthread_mutex_lock(&dump->mutex);
    dump->done += written;
    pthread_mutex_unlock(&dump->mutex);
}

// Has the crew work on every key of the keyspace that has the prefix.
static enum err work_on_keys(struct dump *dump, crew_work *work, struct errmsg *detail)
{
    uint64_t number;
    struct errmsg other = {""};
    enum err error = crew_begin(dump->session, work, dump, &dump->crew, detail);
    if (error != ERR_OK)
        return error;
    struct session *session = dump->session;
    error = key_pages_walk(&session->client, session_keyspace(session),
                           session->options.text[OPTION_PREFIX], crew_give_key, dump->crew, detail);
    enum err worked = crew_end(dump->crew, &number, &other);
    if (error == ERR_OK && worked != ERR_OK) {
        *detail = other;
        error = worked;
    }
    if (error == ERR_OK && interrupt_seen())
        error = errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    return error;
}

static enum exit_code finish(const struct dump *dump, const char *done, enum err error,
                             const struct errmsg *detail)
{
    const struct session *session = dump->session;
    if (error != ERR_OK)
        return session_fail(session, error, detail);
    if (session->output.json) {
        json_t *object = json_object();
        json_object_set_new(object, "status", json_string("success"));
        json_object_set_new(object, "keys", json_integer((json_int_t)dump->done));
        output_json(object);
    } else {
        fprintf(dump->file == stdout ? stderr : stdout, "%s %llu key%s\n", done,
                (unsigned long long)dump->done, dump->done == 1 ? "" : "s");
    }
    return session_finish(session);
}

// --- export

static bool write_bytes(const struct dump *dump, const struct buf *bytes)
{
    return !bytes->overflown && (bytes->length == 0 || fwrite(bytes->bytes, 1, bytes->length,
                                                              dump->file) == bytes->length);
}

static bool write_line(const struct dump *dump, const struct snapshot_entry *pair)
{
    json_t *line = json_object();
    output_json_bytes(line, "key", pair->key);
    output_json_bytes(line, "value", pair->value);
    if (pair->expiry_ms != 0) {
        struct buf expires;
        buf_init(&expires, EXPIRES_BYTES_MAX);
        utc_time_append(&expires, pair->expiry_ms);
        output_json_bytes(line, "expires", buf_slice(&expires));
        buf_release(&expires);
    }
    bool written =
        json_dumpf(line, dump->file, JSON_COMPACT) == 0 && fputc('\n', dump->file) != EOF;
    json_decref(line);
    return written;
}

static bool write_pair(const struct dump *dump, const struct snapshot_entry *pair)
{
    if (dump->format == PAIRS_NONE)
        return write_line(dump, pair);
    struct buf bytes;
    buf_init(&bytes, 2 * (pair->key.length + pair->value.length) + PAIR_BYTES);
    pairs_append(&bytes, dump->format, pair);
    bool written = write_bytes(dump, &bytes);
    buf_release(&bytes);
    return written;
}

static bool write_head(const struct dump *dump)
{
    struct buf bytes;
    buf_init(&bytes, PAIR_BYTES);
    pairs_begin(&bytes, dump->format);
    bool written = write_bytes(dump, &bytes);
    buf_release(&bytes);
    return written;
}

static enum err export_one(void *context, struct client *client, const struct crew_job *job,
                           struct errmsg *detail)
{
    struct dump *dump = context;
    struct answer answer;
    answer_init(&answer);
    enum err error = kv_get(client, session_keyspace(dump->session), buf_slice(&job->key), NULL,
                            &answer, detail);
    if (error == ERR_OK) {
        struct snapshot_entry pair = {.key = buf_slice(&job->key),
                                      .value = buf_slice(&answer.body)};
        if (utc_time_parse(slice_of_text(answer.expires), &pair.expiry_ms) != ERR_OK)
            pair.expiry_ms = 0; // it does not expire
        pthread_mutex_lock(&dump->mutex);
        bool written = write_pair(dump, &pair);
        dump->done++;
        pthread_mutex_unlock(&dump->mutex);
        if (!written)
            error = errmsg_set(detail, ERR_IO, "cannot write: %s", strerror(errno));
    }
    answer_release(&answer);
    return error == ERR_NOT_FOUND ? ERR_OK : error; // deleted meanwhile
}

enum exit_code export_command(struct session *session)
{
    struct errmsg detail = {0};
    struct part_file file;
    struct dump dump = {.session = session, .mutex = PTHREAD_MUTEX_INITIALIZER};
    if (strcmp(session->words[0], "-") == 0 && session->output.json)
        return session_usage(session, "the lines are JSON already: leave out --json");
    interrupt_init();
    enum err error = part_file_begin(&file, session->words[0], &detail);
    if (error == ERR_OK) {
        dump.file = file.stream;
        dump.format = pairs_format_of(session->words[0]);
        error = write_head(&dump) ? work_on_keys(&dump, export_one, &detail)
                                  : errmsg_set(&detail, ERR_IO, "cannot write");
        error = part_file_end(&file, error, &detail);
    }
    return finish(&dump, "exported", error, &detail);
}

// --- import

static enum err import_one(void *context, struct client *client, const struct crew_job *job,
                           struct errmsg *detail)
{
    struct dump *dump = context;
    const struct kv_condition condition = {.absent = true};
    uint64_t written;
    enum err error = batch_write_one(client, session_keyspace(dump->session),
                                     buf_slice(&job->value), &condition, &written, detail);
    if (error == ERR_OK)
        count_written(dump, written);
    return error == ERR_MISMATCH ? ERR_OK : error; // it is there already
}

// The same without looking at what is there: many at once.
static enum err import_batch(void *context, struct client *client, const struct crew_job *job,
                             struct errmsg *detail)
{
    struct dump *dump = context;
    uint64_t written;
    enum err error = batch_write(client, session_keyspace(dump->session), job, &written, detail);
    count_written(dump, error == ERR_OK ? written : 0);
    return error;
}

static bool give_import(struct dump *dump, uint64_t line, const struct snapshot_entry *pair)
{
    if (!dump->keeps)
        return batch_add(&dump->batch, 0, pair);
    struct crew_job job = {.number = line};
    buf_init(&job.key, 0);
    buf_init(&job.value, PAIR_BYTES + VALUE_BYTES_MAX);
    snapshot_entry_append(&job.value, pair);
    return crew_give(dump->crew, &job);
}

static bool has_bytes(const json_t *object, const char *name, const char *name_base64)
{
    return json_is_string(json_object_get(object, name)) ||
           json_is_string(json_object_get(object, name_base64));
}

static const char line_form[] = "each line is an object such as {\"key\":\"a\",\"value\":\"1\"}";

// The bytes of what a line is about.
struct line_room {
    struct buf key;
    struct buf value;
};

static enum err take_line(const json_t *line, struct line_room *room, struct snapshot_entry *out,
                          struct errmsg *detail)
{
    const json_t *expires = json_object_get(line, "expires");
    const char *time = json_string_value(expires);
    if (!has_bytes(line, "key", "key_base64") || !has_bytes(line, "value", "value_base64"))
        return errmsg_set(detail, ERR_INVALID, "%s", line_form);
    buf_clear(&room->key);
    buf_clear(&room->value);
    output_read_bytes(&room->key, line, "key");
    output_read_bytes(&room->value, line, "value");
    *out = (struct snapshot_entry){.key = buf_slice(&room->key), .value = buf_slice(&room->value)};
    if (room->key.overflown || room->key.length == 0 || room->value.overflown)
        return errmsg_set(detail, ERR_TOO_LARGE, "a key has 1 to %u bytes, a value %u at most",
                          KEY_BYTES_MAX, VALUE_BYTES_MAX);
    if (expires != NULL &&
        (time == NULL || utc_time_parse(slice_of_text(time), &out->expiry_ms) != ERR_OK))
        return errmsg_set(detail, ERR_INVALID,
                          "\"expires\" is a time such as \"2026-03-01T12:30:00Z\"");
    return ERR_OK;
}

static enum err read_line(struct slice text, struct line_room *room, struct snapshot_entry *out,
                          struct errmsg *detail)
{
    json_error_t problem;
    json_t *line = json_loadb((const char *)text.bytes, text.length,
                              JSON_ALLOW_NUL | JSON_DECODE_ANY, &problem);
    enum err error = line == NULL
                         ? errmsg_set(detail, ERR_INVALID, "%s; %s", problem.text, line_form)
                         : take_line(line, room, out, detail);
    json_decref(line);
    return error;
}

// Gives each line to the crew. `*line` is the number of the last one.
static enum err give_lines(struct dump *dump, struct progress *progress, uint64_t *line,
                           struct errmsg *detail)
{
    static const char mark[] = "\xef\xbb\xbf"; // of UTF-8, as some editors write it
    struct stat status;
    struct line_room line_room;
    char *text = NULL;
    size_t room = 0;
    ssize_t length;
    enum err error = ERR_OK;
    bool goes_on = true;
    uint64_t left = fstat(fileno(dump->file), &status) == 0 ? (uint64_t)status.st_size : 0;
    buf_init(&line_room.key, KEY_BYTES_MAX);
    buf_init(&line_room.value, VALUE_BYTES_MAX);
    while (goes_on && error == ERR_OK && !interrupt_seen() &&
           (length = getline(&text, &room, dump->file)) >= 0) {
        struct slice rest = slice_of(text, (size_t)length);
        if (++*line == 1 && rest.length >= 3 && memcmp(rest.bytes, mark, 3) == 0)
            rest = slice_of(rest.bytes + 3, rest.length - 3);
        left -= left > (uint64_t)length ? (uint64_t)length : left;
        progress_step(progress, left);
        if (strspn(text, " \t\r\n") == (size_t)length)
            continue;
        struct snapshot_entry pair;
        error = read_line(rest, &line_room, &pair, detail);
        goes_on = error == ERR_OK && give_import(dump, *line, &pair);
    }
    if (error == ERR_OK && ferror(dump->file))
        error = errmsg_set(detail, ERR_IO, "%s", strerror(errno));
    if (error == ERR_OK && interrupt_seen())
        error = errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    buf_release(&line_room.key);
    buf_release(&line_room.value);
    free(text);
    return error;
}

struct giving {
    struct dump *dump;
    enum err error;
    struct errmsg detail;
};

static bool give_pair(void *context, uint64_t line, const struct snapshot_entry *pair)
{
    struct giving *giving = context;
    if (!key_is_valid(pair->key) || pair->value.length > VALUE_BYTES_MAX) {
        giving->error = errmsg_set(&giving->detail, ERR_TOO_LARGE,
                                   "a key has 1 to %u bytes, a value %u at most", KEY_BYTES_MAX,
                                   VALUE_BYTES_MAX);
        return false;
    }
    return give_import(giving->dump, line, pair) && !interrupt_seen();
}

// Tables and commands, which are read whole.
static enum err give_pairs(struct dump *dump, uint64_t *line, struct errmsg *detail)
{
    struct giving giving = {.dump = dump};
    struct buf text;
    buf_init(&text, FILE_BYTES_MAX);
    enum err error = file_read_descriptor(&text, fileno(dump->file), "the file", detail);
    if (error == ERR_OK)
        error = pairs_read(buf_slice(&text), dump->format, give_pair, &giving, line, detail);
    buf_release(&text);
    if (error == ERR_OK && giving.error != ERR_OK) {
        *detail = giving.detail;
        error = giving.error;
    }
    if (error == ERR_OK && interrupt_seen())
        error = errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    return error;
}

static enum err import_lines(struct dump *dump, struct errmsg *detail)
{
    struct progress progress;
    struct errmsg why = {""};
    uint64_t line = 0;
    uint64_t number = 0;
    enum err error = crew_begin(dump->session, dump->keeps ? import_one : import_batch, dump,
                                &dump->crew, detail);
    if (error != ERR_OK)
        return error;
    progress_init(&progress, &dump->session->output, "bytes");
    batch_init(&dump->batch, dump->crew);
    error = dump->format == PAIRS_NONE ? give_lines(dump, &progress, &line, &why)
                                       : give_pairs(dump, &line, &why);
    (void)batch_end(&dump->batch); // crew_end says why not
    progress_end(&progress);
    struct errmsg other = {""};
    enum err worked = crew_end(dump->crew, &number, &other);
    // Many keys of one request have no line in common.
    char place[PLACE_BYTES] = "";
    if (number > 0)
        snprintf(place, sizeof place, "line %llu: ", (unsigned long long)number);
    if (worked != ERR_OK)
        return errmsg_set(detail, worked,
                          "%s%.350s; keys written before that: %llu; once it is mended, import the "
                          "file again",
                          place, other.text, (unsigned long long)dump->done);
    if (error != ERR_OK)
        return errmsg_set(detail, error, "line %llu: %s; keys written before it: %llu",
                          (unsigned long long)line, why.text, (unsigned long long)dump->done);
    return ERR_OK;
}

enum exit_code import_command(struct session *session)
{
    struct errmsg detail = {0};
    struct dump dump = {.session = session,
                        .keeps = options_have(&session->options, OPTION_IF_ABSENT),
                        .mutex = PTHREAD_MUTEX_INITIALIZER};
    const char *path = session->words[0];
    dump.format = pairs_format_of(path);
    dump.file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (dump.file == NULL) {
        errmsg_set(&detail, ERR_IO, "cannot read %.300s: %s", path, strerror(errno));
        return session_fail(session, ERR_IO, &detail);
    }
    interrupt_init();
    enum err error = import_lines(&dump, &detail);
    if (dump.file != stdin)
        fclose(dump.file);
    return finish(&dump, "imported", error, &detail);
}

// --- delete

static enum err delete_one(void *context, struct client *client, const struct crew_job *job,
                           struct errmsg *detail)
{
    struct dump *dump = context;
    enum err error =
        kv_delete(client, session_keyspace(dump->session), buf_slice(&job->key), NULL, detail);
    if (error == ERR_OK)
        count_written(dump, 1);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

enum exit_code delete_many(struct session *session)
{
    struct errmsg detail = {0};
    struct dump dump = {.session = session, .mutex = PTHREAD_MUTEX_INITIALIZER};
    const char *prefix = session->options.text[OPTION_PREFIX];
    if (!session_confirm(session, "Delete every key of '%s' that begins with '%s'?",
                         session_keyspace(session), prefix)) {
        printf("nothing was changed\n");
        return EXIT_CODE_FAILED;
    }
    interrupt_init();
    enum err error = work_on_keys(&dump, delete_one, &detail);
    return finish(&dump, "deleted", error, &detail);
}
