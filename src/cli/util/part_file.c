#include "cli/util/part_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LINKS_MAX = 40, RANDOM_BYTES = 8, DESCRIPTOR_PATH_BYTES = 32 };

static enum err fail(const struct part_file *file, struct errmsg *detail)
{
    return errmsg_set(detail, ERR_IO, "cannot write %.300s: %s",
                      file->path != NULL ? file->path : "to standard output", strerror(errno));
}

// Returns the length of the directory part of `path`, including its last slash.
static int directory_length(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? 0 : (int)(slash - path) + 1;
}

static int open_directory_of(const char *path, int flags, mode_t mode)
{
    char directory[FILE_PATH_BYTES_MAX + 1];
    snprintf(directory, sizeof directory, "%.*s.", directory_length(path), path);
    return open(directory, flags | O_CLOEXEC, mode);
}

// Sets `file->target`. Unlike realpath, this also follows a link whose target does not exist yet.
static enum err follow_links(struct part_file *file, struct errmsg *detail)
{
    enum err error = file_path(file->target, detail, "%s", file->path);
    for (unsigned i = 0; i < LINKS_MAX && error == ERR_OK; i++) {
        char text[FILE_PATH_BYTES_MAX];
        char next[FILE_PATH_BYTES_MAX];
        ssize_t length = readlink(file->target, text, sizeof text);
        if (length <= 0)
            break;
        error =
            file_path(next, detail, "%.*s%.*s", text[0] == '/' ? 0 : directory_length(file->target),
                      file->target, (int)length, text);
        memcpy(file->target, next, sizeof next);
    }
    return error;
}

static enum err choose_names(struct part_file *file, struct errmsg *detail)
{
    char random[2 * RANDOM_BYTES + 1];
    enum err error = follow_links(file, detail);
    if (error == ERR_OK)
        error = file_random_hex(random, RANDOM_BYTES, detail);
    return error != ERR_OK ? error
                           : file_path(file->temporary, detail, "%.*s.brusio-%s.part",
                                       directory_length(file->target), file->target, random);
}

// Opens an unnamed file (O_TMPFILE), which the kernel removes even if the process is killed. This
// needs /proc to link the file later, and file system support (NFS has none). If either is
// missing, opens a named file.
static int open_temporary(struct part_file *file, mode_t mode)
{
    int descriptor = access("/proc/self/fd", X_OK) == 0
                         ? open_directory_of(file->target, O_TMPFILE | O_WRONLY, mode)
                         : -1;
    if (descriptor >= 0)
        return descriptor;
    descriptor = open(file->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    file->is_linked = descriptor >= 0;
    return descriptor;
}

bool part_file_is_stdout(const char *path)
{
    return strcmp(path, "-") == 0 || strcmp(path, "/dev/stdout") == 0 ||
           strcmp(path, "/dev/fd/1") == 0 || strcmp(path, "/proc/self/fd/1") == 0;
}

enum err part_file_begin_with_mode(struct part_file *file, const char *path, mode_t mode,
                                   struct errmsg *detail)
{
    struct stat status;
    *file = (struct part_file){.stream = stdout};
    if (part_file_is_stdout(path))
        return ERR_OK;
    file->path = path;
    bool exists = stat(path, &status) == 0;
    if (!exists && (errno != ENOENT || path[0] == '\0'))
        return fail(file, detail);
    bool is_direct = exists && !S_ISREG(status.st_mode);
    enum err error = is_direct ? ERR_OK : choose_names(file, detail);
    if (error != ERR_OK)
        return error;
    int descriptor = is_direct ? open(path, O_WRONLY | O_NOCTTY | O_CLOEXEC)
                               : open_temporary(file, exists ? mode & status.st_mode : mode);
    file->stream = descriptor < 0 ? NULL : fdopen(descriptor, "w");
    if (file->stream != NULL)
        return ERR_OK;
    error = fail(file, detail);
    if (descriptor >= 0)
        close(descriptor);
    if (file->is_linked)
        unlink(file->temporary);
    return error;
}

enum err part_file_begin(struct part_file *file, const char *path, struct errmsg *detail)
{
    return part_file_begin_with_mode(file, path, PART_FILE_PRIVATE, detail);
}

// Syncs the temporary file and makes sure that it has a name.
static bool finish_temporary(struct part_file *file)
{
    char descriptor_path[DESCRIPTOR_PATH_BYTES];
    if (fsync(fileno(file->stream)) != 0)
        return false;
    snprintf(descriptor_path, sizeof descriptor_path, "/proc/self/fd/%d", fileno(file->stream));
    file->is_linked = file->is_linked || linkat(AT_FDCWD, descriptor_path, AT_FDCWD,
                                                file->temporary, AT_SYMLINK_FOLLOW) == 0;
    return file->is_linked;
}

// Syncs the directory of the target file. Succeeds without syncing if the directory is not readable
// or the file system cannot sync directories.
static enum err sync_directory(const struct part_file *file, struct errmsg *detail)
{
    int directory = open_directory_of(file->target, O_RDONLY | O_DIRECTORY, 0);
    if (directory < 0)
        return errno == EACCES ? ERR_OK : fail(file, detail);
    enum err error = fsync(directory) == 0 || errno == EINVAL ? ERR_OK : fail(file, detail);
    close(directory);
    return error;
}

enum err part_file_end(struct part_file *file, enum err error, struct errmsg *detail)
{
    bool replaces = file->target[0] != '\0';
    if (error == ERR_OK && (fflush(file->stream) != 0 || ferror(file->stream) ||
                            (replaces && !finish_temporary(file))))
        error = fail(file, detail);
    if (file->path != NULL && fclose(file->stream) != 0 && error == ERR_OK)
        error = fail(file, detail);
    if (error == ERR_OK && replaces && rename(file->temporary, file->target) != 0)
        error = fail(file, detail);
    if (error != ERR_OK && file->is_linked)
        unlink(file->temporary);
    return error == ERR_OK && replaces ? sync_directory(file, detail) : error;
}
