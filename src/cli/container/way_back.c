#include "cli/container/way_back.h"

#include "cli/util/part_file.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#define BASE_NAME "brusio.base.rdb"

enum { COPY_BLOCK_BYTES = 1 << 16 };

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

static enum err replace_parts(const char *snapshot, const char *directory, const char *manifest,
                              struct errmsg *detail)
{
    char base[FILE_PATH_BYTES_MAX];
    enum err error = file_path(base, detail, "%s/" BASE_NAME, directory);
    if (error == ERR_OK && mkdir(directory, S_IRWXU) != 0 && errno != EEXIST)
        return errmsg_set(detail, ERR_IO, "cannot create %.300s: %s", directory, strerror(errno));
    if (error == ERR_OK)
        error = way_back_link(snapshot, base, detail);
    // Writing the manifest also syncs the directory.
    return error == ERR_OK
               ? file_write(manifest, slice_of_text("file " BASE_NAME " seq 1 type b\n"),
                            S_IRUSR | S_IWUSR, detail)
               : error;
}

enum err way_back_replace_log(const struct redis_files *files, struct errmsg *detail)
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
                           : replace_parts(snapshot, directory, manifest, detail);
}
