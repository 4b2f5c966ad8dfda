#include "cli/container/redis_record.h"

#include "base/hash.h"
#include "base/log.h"
#include "cli/container/way_back.h"
#include "cli/util/file.h"
#include "redis_format/rdb.h"
#include "redis_format/rdb_placeholder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEPT_SUFFIX ".not-imported"

enum {
    SAMPLE_BYTES = 512,
    RDB_TRAILER_BYTES = 9, // the end marker and the checksum
    RDB_END_MARKER = 0xff,
    RECORD_BYTES_MAX = 1 << 20
};

// --- one file

struct sample {
    uint64_t fingerprint; // 0 if the file is missing or empty
    time_t written_s;
    bool is_of_brusio;
    bool is_placeholder;
    char server[RDB_TARGET_TEXT_BYTES]; // empty unless the file names it
};

// The release is an auxiliary field near the start. Valkey may also have that of Redis.
static void find_server(struct slice head, char out[RDB_TARGET_TEXT_BYTES])
{
    static const char *const servers[] = {"valkey", "redis"};
    struct rdb_target target;
    for (size_t i = 0; i < sizeof servers / sizeof *servers; i++) {
        size_t length = (size_t)snprintf(out, RDB_TARGET_TEXT_BYTES, "%s-ver", servers[i]);
        const uint8_t *at = slice_begins(head, slice_of_text("*")) || head.length == 0
                                ? NULL
                                : memmem(head.bytes, head.length, out, length);
        if (at == NULL)
            continue;
        struct cursor in =
            cursor_of(slice_of(at + length, head.length - (size_t)(at - head.bytes) - length));
        struct slice release = cursor_bytes(&in, cursor_u8(&in));
        if (!in.failed &&
            snprintf(out, RDB_TARGET_TEXT_BYTES, "%s-%.*s", servers[i], (int)release.length,
                     (const char *)release.bytes) < RDB_TARGET_TEXT_BYTES - 1 &&
            rdb_target_parse(out, &target) && !target.accepts_any)
            return;
    }
    out[0] = '\0';
}

// Returns when a snapshot was begun, or 0. The time is a 32-bit auxiliary field near the start.
static time_t find_begin_s(struct slice head)
{
    static const char field[] = "\xfa\x05"
                                "ctime\xc2";
    const uint8_t *at =
        head.length > 4 ? memmem(head.bytes, head.length - 4, field, sizeof field - 1) : NULL;
    if (at == NULL)
        return 0;
    at += sizeof field - 1;
    return (time_t)at[0] | (time_t)at[1] << 8 | (time_t)at[2] << 16 | (time_t)at[3] << 24;
}

// The mark is the first field, after the magic number and two bytes of its own. Redis 6 appends
// commands to a snapshot that is its append-only file, so the end counts too.
static bool is_snapshot_of_brusio(struct slice head, struct slice tail)
{
    size_t offset = strlen("REDIS0009") + 2;
    return head.length > offset && tail.length >= RDB_TRAILER_BYTES &&
           slice_begins(slice_of(head.bytes + offset, head.length - offset),
                        slice_of_text(RDB_WRITER_MARK)) &&
           tail.bytes[tail.length - RDB_TRAILER_BYTES] == RDB_END_MARKER;
}

static struct slice read_sample(int file, off_t offset, uint8_t bytes[SAMPLE_BYTES])
{
    ssize_t length = pread(file, bytes, SAMPLE_BYTES, offset);
    return slice_of(bytes, length > 0 ? (size_t)length : 0);
}

// The size and both ends identify a file: a snapshot has its time and checksum there, and an
// append-only file only grows. An unreadable file has only its size.
static struct sample sample_file(const char *directory, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];
    uint8_t bytes[2][SAMPLE_BYTES];
    struct stat status;
    struct sample sample = {0};
    if (file_path(path, NULL, "%s/%s", directory, name) != ERR_OK)
        return sample;
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool exists = file >= 0 ? fstat(file, &status) == 0 : stat(path, &status) == 0;
    if (exists && S_ISREG(status.st_mode) && status.st_size > 0) {
        off_t last = status.st_size > SAMPLE_BYTES ? status.st_size - SAMPLE_BYTES : 0;
        struct slice head = read_sample(file, 0, bytes[0]);
        struct slice tail = read_sample(file, last, bytes[1]);
        time_t begin_s = find_begin_s(head);
        sample.fingerprint = hash64(tail, hash64(head, (uint64_t)status.st_size)) | 1;
        sample.written_s = begin_s != 0 ? begin_s : status.st_mtime;
        sample.is_of_brusio = is_snapshot_of_brusio(head, tail);
        sample.is_placeholder = rdb_placeholder_is(head);
        find_server(head, sample.server);
    }
    if (file >= 0)
        close(file);
    return sample;
}

// --- all files

struct survey {
    struct sample snapshot;
    struct buf of_redis;  // fingerprints
    time_t redis_wrote_s; // 0 if Redis has no file
    struct sample named;  // the latest of its files that names the server
};

static void add_sample(struct survey *survey, struct sample sample)
{
    if (sample.fingerprint == 0 || sample.is_of_brusio)
        return;
    buf_append_u64_be(&survey->of_redis, sample.fingerprint);
    if (sample.server[0] != '\0' && sample.written_s >= survey->named.written_s)
        survey->named = sample;
    if (sample.written_s > survey->redis_wrote_s)
        survey->redis_wrote_s = sample.written_s;
}

// The manifest holds no keys, and way_back.h rewrites it.
static bool may_hold_keys(const char *name)
{
    const char *extension = strrchr(name, '.');
    return name[0] != '.' && extension != NULL &&
           (strcmp(extension, ".aof") == 0 || strcmp(extension, ".rdb") == 0);
}

static void survey_files(const struct redis_files *files, struct survey *out)
{
    char directory[FILE_PATH_BYTES_MAX];
    *out = (struct survey){.snapshot = sample_file(files->directory, files->snapshot)};
    buf_init(&out->of_redis, SIZE_MAX);
    add_sample(out, out->snapshot);
    add_sample(out, sample_file(files->directory, files->log));
    DIR *parts =
        file_path(directory, NULL, "%s/%s", files->directory, files->log_directory) == ERR_OK
            ? opendir(directory)
            : NULL;
    if (parts == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(parts)) != NULL;)
        if (may_hold_keys(entry->d_name))
            add_sample(out, sample_file(directory, entry->d_name));
    closedir(parts);
}

// --- the record

static enum err save_record(const struct redis_record *record, struct errmsg *detail)
{
    struct buf bytes;
    buf_init(&bytes, SIZE_MAX);
    buf_append_u64_be(&bytes, record->snapshot);
    buf_append_u64_be(&bytes, (uint64_t)record->snapshot_s);
    buf_append_slice(&bytes, buf_slice(&record->known));
    enum err error = file_write(record->path, buf_slice(&bytes), S_IRUSR | S_IWUSR, detail);
    buf_release(&bytes);
    return error;
}

static enum err load_record(struct redis_record *record, struct errmsg *detail)
{
    enum err error = file_read(&record->known, record->path, detail);
    struct cursor cursor = cursor_of(buf_slice(&record->known));
    record->snapshot = cursor_u64_be(&cursor);
    record->snapshot_s = (time_t)cursor_u64_be(&cursor);
    buf_consume(&record->known, 2 * sizeof(uint64_t));
    return error;
}

static void note_snapshot(struct redis_record *record, struct sample snapshot)
{
    record->snapshot = snapshot.fingerprint;
    record->snapshot_s = snapshot.is_of_brusio ? snapshot.written_s : 0;
}

static bool knows_all(const struct redis_record *record, struct slice fingerprints)
{
    for (struct cursor found = cursor_of(fingerprints); cursor_left(&found) > 0;) {
        uint64_t fingerprint = cursor_u64_be(&found);
        struct cursor known = cursor_of(buf_slice(&record->known));
        while (!known.failed && cursor_u64_be(&known) != fingerprint)
            continue;
        if (known.failed)
            return false;
    }
    return true;
}

static void keep_file(const struct redis_files *files, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];
    char kept[FILE_PATH_BYTES_MAX];
    struct errmsg why = {""};
    struct sample sample = sample_file(files->directory, name);
    if (sample.fingerprint == 0 || sample.is_of_brusio ||
        file_path(path, NULL, "%s/%s", files->directory, name) != ERR_OK ||
        file_path(kept, NULL, "%s" KEPT_SUFFIX, path) != ERR_OK)
        return;
    if (way_back_link(path, kept, &why) == ERR_OK)
        log_line(LOG_WARNING,
                 "Redis has written %s, and the node may lack its keys; it is kept as %s", path,
                 kept);
    else
        log_line(LOG_WARNING, "Redis has written %s, and the node may lack its keys; %s", path,
                 why.text);
}

// --- starting

static enum err refuse_start(const struct redis_files *files, const struct volumes *volumes,
                             const char *cause, struct errmsg *detail)
{
    return errmsg_set(detail, ERR_MISMATCH,
                      "%s. To import those files and discard the node's keys, remove %.100s. To "
                      "keep the node's keys, remove %.40s, %.40s and %.40s from %.80s",
                      cause, volumes->node, files->snapshot, files->log, files->log_directory,
                      files->directory);
}

// Returns when the node last wrote to one of its stores.
static time_t find_last_write_s(const char *node)
{
    static const char *const stores[] = {"data", "voter"};
    time_t last_s = 0;
    for (size_t i = 0; i < sizeof stores / sizeof *stores; i++) {
        char path[FILE_PATH_BYTES_MAX];
        struct stat status;
        DIR *store =
            file_path(path, NULL, "%s/%s", node, stores[i]) == ERR_OK ? opendir(path) : NULL;
        if (store == NULL)
            continue;
        for (const struct dirent *entry; (entry = readdir(store)) != NULL;)
            if (fstatat(dirfd(store), entry->d_name, &status, 0) == 0 && S_ISREG(status.st_mode) &&
                status.st_mtime > last_s)
                last_s = status.st_mtime;
        closedir(store);
    }
    return last_s;
}

static enum err open_with_survey(struct redis_record *record, const struct survey *survey,
                                 const struct volumes *volumes, struct errmsg *detail)
{
    static const char redis_wrote[] = "Redis has written its files since this node last ran";
    const struct redis_files *files = record->files;
    bool is_new = !volumes_is_used(volumes->node);
    if (!is_new && access(record->path, F_OK) == 0) {
        enum err error = load_record(record, detail);
        if (error == ERR_OK && !knows_all(record, buf_slice(&survey->of_redis)))
            return refuse_start(files, volumes, redis_wrote, detail);
        if (error == ERR_OK && survey->snapshot.is_of_brusio &&
            survey->snapshot.written_s < record->snapshot_s)
            return refuse_start(files, volumes,
                                "an older snapshot has replaced the node's last one", detail);
        return error;
    }
    // If the node has no record, only the times can tell.
    if (!is_new && survey->redis_wrote_s > find_last_write_s(volumes->node))
        return refuse_start(files, volumes, redis_wrote, detail);
    if (!is_new) {
        keep_file(files, files->snapshot);
        keep_file(files, files->log);
    }
    note_snapshot(record, survey->snapshot);
    buf_append_slice(&record->known, buf_slice(&survey->of_redis));
    return save_record(record, detail);
}

// Only Redis 6 and earlier have a single append-only file, which need not name the release.
static bool has_single_log(const struct redis_files *files)
{
    char path[FILE_PATH_BYTES_MAX];
    return file_path(path, NULL, "%s/%s", files->directory, files->log) == ERR_OK &&
           access(path, F_OK) == 0;
}

// The node's snapshots replace the files that name the server, so a file in `home` keeps the name.
static enum err recall_server(struct redis_record *record, const struct survey *survey,
                              const char *home, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    char kept[SECRET_BYTES_MAX];
    struct rdb_target target;
    enum err error = file_path(path, detail, "%s/redis-release", home);
    if (error != ERR_OK)
        return error;
    if (file_read_secret(kept, path, NULL) != ERR_OK || !rdb_target_parse(kept, &target))
        kept[0] = '\0';
    const char *server = survey->named.server[0] != '\0' ? survey->named.server : kept;
    if (server[0] == '\0' && has_single_log(record->files))
        server = "redis-6";
    snprintf(record->server, sizeof record->server, "%.*s", RDB_TARGET_TEXT_BYTES - 1, server);
    return strcmp(server, kept) == 0
               ? ERR_OK
               : file_write(path, slice_of_text(server), S_IRUSR | S_IWUSR, detail);
}

enum err redis_record_open(struct redis_record *record, const struct redis_files *files,
                           const struct volumes *volumes, struct errmsg *detail)
{
    struct survey survey;
    *record = (struct redis_record){.files = files};
    buf_init(&record->known, RECORD_BYTES_MAX);
    enum err error = file_path(record->path, detail, "%s/redis-files", volumes->home);
    if (error != ERR_OK)
        return error;
    survey_files(files, &survey);
    error = open_with_survey(record, &survey, volumes, detail);
    if (error == ERR_OK)
        error = recall_server(record, &survey, volumes->home, detail);
    buf_release(&survey.of_redis);
    return error;
}

void redis_record_release(struct redis_record *record)
{
    buf_release(&record->known);
}

void redis_record_follow(struct redis_record *record)
{
    const struct redis_files *files = record->files;
    struct sample snapshot = sample_file(files->directory, files->snapshot);
    struct errmsg why = {""};
    if (snapshot.fingerprint == 0 || snapshot.fingerprint == record->snapshot)
        return;
    // In a rolling update, Redis saves for the last time after its replacement has started.
    if (!snapshot.is_of_brusio) {
        record->snapshot = snapshot.fingerprint;
        keep_file(files, files->snapshot);
        return;
    }
    if (files->is_append_only && way_back_replace_log(files, snapshot.fingerprint, &why) != ERR_OK)
        log_line(LOG_WARNING, "Redis would not load the new snapshot: %s", why.text);
    if (snapshot.is_placeholder) { // the snapshot that it stands for may be put back
        record->snapshot = snapshot.fingerprint;
        return;
    }
    note_snapshot(record, snapshot);
    if (save_record(record, &why) != ERR_OK)
        log_line(LOG_WARNING, "cannot record the new snapshot: %s", why.text);
}
