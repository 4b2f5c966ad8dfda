#include "cli/container/way_back.h"

#include "cli/util/part_file.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#define PART_PREFIX "brusio."

enum { COPY_BLOCK_BYTES = 1 << 16, PART_STEM_BYTES = sizeof PART_PREFIX + 16 };

static enum err copy_whole_file(const char *from, const char *to, struct errmsg *detail)
{
    static uint8_t block[COPY_BLOCK_BYTES];
    struct part_file copy;
    FILE *source = fopen(from, "re");
    if (source == NULL)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s: %s", from, strerror(errno));
    enum err error = part_file_begin(&copy, to, detail);
    if (error == ERR_OK) {
        size_t length;
        while ((length = fread(block, 1, sizeof block, source)) > 0 &&
               fwrite(block, 1, length, copy.stream) == length)
            continue;
        if (ferror(source) != 0)
            error = errmsg_set(detail, ERR_IO, "cannot read %.300s: %s", from, strerror(errno));
        error = part_file_end(&copy, error, detail);
    }
    fclose(source);
    return error;
}

enum err way_back_link(const char *from, const char *to, struct errmsg *detail)
{
    char temporary[FILE_PATH_BYTES_MAX];
    enum err error = file_path(temporary, detail, "%s.new", to);
    if (error != ERR_OK)
        return error;
    (void)unlink(temporary);
    bool is_linked = link(from, temporary) == 0 && rename(temporary, to) == 0;
    (void)unlink(temporary); // rename leaves both names if they were the same file
    return is_linked ? ERR_OK : copy_whole_file(from, to, detail);
}

static enum err write_manifest(const char *path, const char *stem, struct errmsg *detail)
{
    struct buf text;
    buf_init(&text, SIZE_MAX);
    buf_append_format(&text, "file %s.base.rdb seq 1 type b\nfile %s.incr.aof seq 1 type i\n", stem,
                      stem);
    enum err error = file_write(path, buf_slice(&text), S_IRUSR | S_IWUSR, detail);
    buf_release(&text);
    return error;
}

static void remove_earlier_parts(const char *directory, const char *stem)
{
    DIR *parts = opendir(directory);
    if (parts == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(parts)) != NULL;) {
        struct slice name = slice_of_text(entry->d_name);
        bool has_id = name.length > strlen(stem) &&
                      strspn(entry->d_name + strlen(PART_PREFIX), "0123456789abcdef") == 16;
        if (has_id && slice_begins(name, slice_of_text(PART_PREFIX)) &&
            !slice_begins(name, slice_of_text(stem)))
            (void)unlinkat(dirfd(parts), entry->d_name, 0);
    }
    closedir(parts);
}

// The manifest needs an empty increment. Redis would otherwise append to a former one of the name
// that it chooses, and later replay all of that.
static enum err replace_parts(const char *snapshot, const char *directory, const char *manifest,
                              uint64_t id, struct errmsg *detail)
{
    char stem[PART_STEM_BYTES];
    char base[FILE_PATH_BYTES_MAX];
    char increment[FILE_PATH_BYTES_MAX];
    snprintf(stem, sizeof stem, PART_PREFIX "%016" PRIx64, id);
    if (mkdir(directory, S_IRWXU) != 0 && errno != EEXIST)
        return errmsg_set(detail, ERR_IO, "cannot create %.300s: %s", directory, strerror(errno));
    enum err error = file_path(base, detail, "%s/%s.base.rdb", directory, stem);
    if (error == ERR_OK)
        error = file_path(increment, detail, "%s/%s.incr.aof", directory, stem);
    if (error == ERR_OK)
        error = way_back_link(snapshot, base, detail);
    if (error == ERR_OK) // this also syncs the directory, and with it the link
        error = file_write(increment, slice_of_text(""), S_IRUSR | S_IWUSR, detail);
    if (error == ERR_OK)
        error = write_manifest(manifest, stem, detail);
    if (error == ERR_OK)
        remove_earlier_parts(directory, stem);
    return error;
}

enum err way_back_replace_log(const struct redis_files *files, uint64_t id, struct errmsg *detail)
{
    char snapshot[FILE_PATH_BYTES_MAX];
    char single[FILE_PATH_BYTES_MAX];
    char directory[FILE_PATH_BYTES_MAX];
    char manifest[FILE_PATH_BYTES_MAX];
    enum err error = file_path(snapshot, detail, "%s/%s", files->directory, files->snapshot);
    if (error == ERR_OK)
        error = file_path(single, detail, "%s/%s", files->directory, files->log);
    if (error == ERR_OK)
        error = file_path(directory, detail, "%s/%s", files->directory, files->log_directory);
    if (error == ERR_OK)
        error = file_path(manifest, detail, "%s/%s.manifest", directory, files->log);
    if (error != ERR_OK)
        return error;
    // Redis 6 appends to its single file, so a link would change the snapshot too.
    bool has_single_file = access(single, F_OK) == 0 && access(manifest, F_OK) != 0;
    return has_single_file ? copy_whole_file(snapshot, single, detail)
                           : replace_parts(snapshot, directory, manifest, id, detail);
}
