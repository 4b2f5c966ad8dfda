#include "cli/keyfile/append_only.h"

#include "base/check.h"
#include "cli/keyfile/aof_manifest.h"
#include "cli/keyfile/aof_reader.h"
#include "cli/util/file.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MANIFEST_BYTES_MAX = 1 << 20 };

// --- finding the files

static bool is_manifest_name(const char *name)
{
    return fnmatch("*.manifest", name, 0) == 0;
}

static bool is_directory_path(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

bool append_only_is_multipart(const char *path)
{
    return is_directory_path(path) || is_manifest_name(path);
}

bool append_only_is_part(const char *path)
{
    static const char *const patterns[] = {"*.[0-9]*.base.rdb", "*.[0-9]*.base.aof",
                                           "*.[0-9]*.incr.aof"};
    char manifest[FILE_PATH_BYTES_MAX];
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], path, 0) == 0)
            return true;
    // After an upgrade from Redis 6, the base file keeps its old name.
    return file_path(manifest, NULL, "%s.manifest", path) == ERR_OK && access(manifest, F_OK) == 0;
}

enum err append_only_refuse_part(struct errmsg *detail)
{
    return errmsg_set(detail, ERR_INVALID,
                      "cannot import one part of an append-only file, because it lacks the writes "
                      "in the others; import the directory that has the manifest, such as "
                      "appendonlydir");
}

static enum err fail_to_read(const char *path, struct errmsg *detail)
{
    return errmsg_set(detail, ERR_IO, "cannot read %.300s: %s", path, strerror(errno));
}

static enum err find_manifest(char manifest[FILE_PATH_BYTES_MAX], const char *path,
                              struct errmsg *detail)
{
    DIR *directory = opendir(path);
    enum err error = ERR_OK;
    size_t count = 0;
    if (directory == NULL)
        return fail_to_read(path, detail);
    for (const struct dirent *entry; error == ERR_OK && (entry = readdir(directory)) != NULL;) {
        // Redis writes a new manifest under a temporary name first.
        if (!is_manifest_name(entry->d_name) || fnmatch("temp-*", entry->d_name, 0) == 0)
            continue;
        error = file_path(manifest, detail, "%s/%s", path, entry->d_name);
        count++;
    }
    closedir(directory);
    if (error != ERR_OK || count == 1)
        return error;
    return errmsg_set(detail, ERR_INVALID, "%.300s is a directory that has %s", path,
                      count == 0 ? "no manifest of an append-only file; name a file, or a "
                                   "directory such as appendonlydir"
                                 : "several manifests of append-only files; name one of them");
}

void append_only_add(struct append_only *log, const char *path, FILE *file, uint64_t start)
{
    log->parts = memory_resize(log->parts, (log->count + 1) * sizeof *log->parts);
    log->parts[log->count++] = (struct append_only_part){
        .path = memory_copy(path, strlen(path) + 1), .file = file, .start = start};
}

static enum err open_listed_part(struct append_only *log, const char *manifest, struct slice name,
                                 struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    struct stat status;
    const char *slash = strrchr(manifest, '/');
    enum err error =
        file_path(path, detail, "%.*s%.*s", slash != NULL ? (int)(slash + 1 - manifest) : 0,
                  manifest, (int)name.length, (const char *)name.bytes);
    if (error != ERR_OK)
        return error;
    if (stat(path, &status) == 0 && !S_ISREG(status.st_mode))
        return errmsg_set(detail, ERR_INVALID, "%.300s is not a regular file", path);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s, which the manifest lists: %s", path,
                          strerror(errno));
    append_only_add(log, path, file, 0);
    return ERR_OK;
}

static enum err read_manifest(const char *path, struct buf *names, struct errmsg *detail)
{
    struct errmsg reason = {""};
    struct buf text;
    buf_init(&text, MANIFEST_BYTES_MAX);
    enum err error = file_read(&text, path, detail);
    if (error == ERR_OK && aof_manifest_parse(buf_slice(&text), names, &reason) != ERR_OK)
        error = errmsg_set(detail, ERR_INVALID, "the manifest %.300s is damaged: %.150s", path,
                           reason.text);
    buf_release(&text);
    return error;
}

enum err append_only_open(struct append_only *log, const char *path, struct errmsg *detail)
{
    char manifest[FILE_PATH_BYTES_MAX];
    struct buf names;
    buf_init(&names, SIZE_MAX);
    enum err error = is_directory_path(path) ? find_manifest(manifest, path, detail)
                                             : file_path(manifest, detail, "%s", path);
    if (error == ERR_OK)
        error = read_manifest(manifest, &names, detail);
    for (struct cursor in = cursor_of(buf_slice(&names)); error == ERR_OK && cursor_left(&in) > 0;)
        error = open_listed_part(log, manifest, cursor_counted(&in), detail);
    buf_release(&names);
    return error;
}

void append_only_release(struct append_only *log)
{
    for (size_t i = 0; i < log->count; i++) {
        free(log->parts[i].path);
        fclose(log->parts[i].file);
    }
    free(log->parts);
    *log = (struct append_only){0};
}

// --- reading the commands

struct part_reading {
    append_only_visit *visit;
    void *context;
    uint64_t limit; // no command is read at or after this offset

    uint64_t offset;   // of the command that has failed
    uint64_t complete; // see struct aof_reader
    uint64_t size;     // of the file
};

static enum err describe_aof_state(enum aof_state state, struct errmsg *detail)
{
    if (state == AOF_DAMAGED)
        return errmsg_set(detail, ERR_INVALID,
                          "the command is damaged; 'redis-check-aof --fix' discards it and all "
                          "later writes");
    if (state == AOF_TOO_LARGE)
        return errmsg_set(detail, ERR_INVALID,
                          "the command is damaged, or exceeds %d MiB or %d words; let Redis "
                          "rewrite the file with BGREWRITEAOF",
                          AOF_COMMAND_BYTES_MAX >> 20, AOF_COMMAND_WORDS_MAX);
    return ERR_OK;
}

static enum err read_part(const struct append_only_part *part, struct part_reading *reading,
                          struct errmsg *detail)
{
    struct input input;
    struct aof_reader reader = {.input = &input, .offset = part->start, .complete = part->start};
    enum aof_state state = AOF_OK;
    enum err error = ERR_OK;
    if (fseeko(part->file, (off_t)part->start, SEEK_SET) != 0)
        return fail_to_read(part->path, detail);
    input_init(&input, part->file);
    for (bool is_first = true; error == ERR_OK && state == AOF_OK && reader.offset < reading->limit;
         is_first = false) {
        struct slice command = {0};
        state = aof_reader_next(&reader, &command);
        reading->offset = reader.offset - (state == AOF_OK ? command.length : 0);
        if (state != AOF_OK)
            error = describe_aof_state(state, detail);
        else if (reading->offset < reading->limit) // annotations may have reached the limit
            error = reading->visit(reading->context, command, is_first, detail);
    }
    if (input.error != ERR_OK)
        error = errmsg_set(detail, input.error, "%s", input.problem.text);
    reading->complete = reader.complete;
    reading->size = part->start + input.bytes_read;
    input_release(&input);
    return error;
}

enum err append_only_check(struct append_only *log, append_only_visit *visit, void *context,
                           struct errmsg *detail)
{
    for (size_t i = 0; i < log->count; i++) {
        struct append_only_part *part = &log->parts[i];
        struct part_reading reading = {.visit = visit, .context = context, .limit = UINT64_MAX};
        struct errmsg reason = {""};
        enum err error = read_part(part, &reading, &reason);
        if (error == ERR_OK && reading.complete < reading.size && i + 1 < log->count) {
            reading.offset = reading.complete;
            error = errmsg_set(&reason, ERR_INVALID,
                               "the file is truncated, but it is not the last one of the manifest");
        }
        if (error != ERR_OK)
            return errmsg_set(detail, error, "%.160s, byte %" PRIu64 ": %.300s", part->path,
                              reading.offset, reason.text);
        part->end = reading.complete;
        log->bytes += part->end - part->start;
        log->dropped_bytes = reading.size - reading.complete;
    }
    return ERR_OK;
}

enum err append_only_replay(const struct append_only *log, append_only_visit *visit, void *context,
                            struct errmsg *detail)
{
    for (size_t i = 0; i < log->count; i++) {
        const struct append_only_part *part = &log->parts[i];
        struct part_reading reading = {.visit = visit, .context = context, .limit = part->end};
        enum err error = read_part(part, &reading, detail);
        if (error != ERR_OK)
            return error;
        if (reading.complete < part->end)
            return errmsg_set(detail, ERR_INVALID, "%.300s has changed while it was being read",
                              part->path);
    }
    return ERR_OK;
}
