#include "prog/offline/saved_copy.h"

#include "base/log.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define SAVED "before-recovery"
#define SAVED_VOTER "voter/" SAVED

enum { NAME_BYTES_MAX = 64, COPIES_MAX = 1000 };

// The static functions return 0 or an errno value.

static int error_of(long result)
{
    return result < 0 ? errno : 0;
}

// Holes stay holes.
static int copy_contents(int from, int to, off_t size)
{
    for (off_t at = lseek(from, 0, SEEK_DATA); at >= 0; at = lseek(from, at, SEEK_DATA)) {
        off_t end = lseek(from, at, SEEK_HOLE);
        if (end < 0 || lseek(to, at, SEEK_SET) < 0 ||
            sendfile(to, from, &at, (size_t)(end - at)) < 0)
            return errno;
    }
    return errno != ENXIO || ftruncate(to, size) != 0 ? errno : error_of(fsync(to));
}

// Copies `name` if it is a regular file.
static int copy_file(int from_directory, int to_directory, const char *name)
{
    struct stat status;
    if (fstatat(from_directory, name, &status, 0) != 0)
        return errno;
    if (!S_ISREG(status.st_mode))
        return 0;
    int from = openat(from_directory, name, O_RDONLY | O_CLOEXEC);
    if (from < 0)
        return errno;
    int to = openat(to_directory, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int error = to < 0 ? errno : copy_contents(from, to, status.st_size);
    if (to >= 0)
        close(to);
    close(from);
    return error;
}

static int open_directory(int parent, const char *name)
{
    return openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static int make_directory(int parent, const char *name)
{
    return mkdirat(parent, name, 0700) == 0 || errno == EEXIST ? 0 : errno;
}

static int sync_directory(int parent, const char *name)
{
    int directory = open_directory(parent, name);
    if (directory < 0)
        return errno;
    int error = error_of(fsync(directory));
    close(directory);
    return error;
}

static int copy_files(int root, const char *from_name, int to)
{
    int from = open_directory(root, from_name);
    DIR *entries = from >= 0 ? fdopendir(from) : NULL;
    if (entries == NULL)
        return errno;
    int error = 0;
    for (const struct dirent *entry; error == 0 && (entry = readdir(entries)) != NULL;)
        error = copy_file(from, to, entry->d_name);
    closedir(entries);
    return error != 0 ? error : error_of(fsync(to));
}

static int copy_directory(int root, const char *from_name, const char *to_name)
{
    int to = make_directory(root, to_name) == 0 ? open_directory(root, to_name) : -1;
    if (to < 0)
        return errno;
    int error = copy_files(root, from_name, to);
    close(to);
    return error;
}

static bool exists(int root, const char *name)
{
    return faccessat(root, name, F_OK, 0) == 0;
}

static int save_voter(int root)
{
    if (exists(root, SAVED_VOTER))
        return 0;
    int error = copy_directory(root, "voter", SAVED_VOTER ".new");
    if (error == 0)
        error = error_of(renameat(root, SAVED_VOTER ".new", root, SAVED_VOTER));
    return error != 0 ? error : sync_directory(root, "voter");
}

static int save_data(int root, const char *data_directory)
{
    char saved[NAME_BYTES_MAX];
    char voter[2 * NAME_BYTES_MAX];
    char data[2 * NAME_BYTES_MAX];
    unsigned number = 0;
    do {
        snprintf(saved, sizeof saved, SAVED "-%u", ++number);
        snprintf(voter, sizeof voter, "%s/voter", saved);
    } while (exists(root, voter) && number < COPIES_MAX);
    snprintf(data, sizeof data, "%s/data", saved);
    log_line(LOG_WARNING,
             "a recovery has chosen another node's copy of some keys; saving this node's stores in "
             "%s/%s, which you can delete when you no longer need it",
             data_directory, saved);
    int error = make_directory(root, saved);
    if (error == 0)
        error = copy_directory(root, "data", data);
    if (error == 0)
        error = error_of(fsync(root));
    if (error == 0)
        error = error_of(renameat(root, SAVED_VOTER, root, voter));
    if (error == 0)
        error = sync_directory(root, saved);
    return error != 0 ? error : sync_directory(root, "voter");
}

static enum err code_of(int error)
{
    return error == ENOSPC || error == EDQUOT ? ERR_FULL : ERR_IO;
}

enum err saved_copy_begin(const char *data_directory, struct errmsg *detail)
{
    int root = open_directory(AT_FDCWD, data_directory);
    int error = root < 0 ? errno : save_voter(root);
    if (root >= 0)
        close(root);
    return error == 0
               ? ERR_OK
               : errmsg_set(detail, code_of(error), "cannot create %.200s/" SAVED_VOTER ": %s",
                            data_directory, strerror(error));
}

enum err saved_copy_finish(const char *data_directory, struct errmsg *detail)
{
    int root = open_directory(AT_FDCWD, data_directory);
    int error = root < 0 ? errno : exists(root, SAVED_VOTER) ? save_data(root, data_directory) : 0;
    if (root >= 0)
        close(root);
    return error == 0 ? ERR_OK
                      : errmsg_set(detail, code_of(error),
                                   "cannot save a copy of the data that the recovery replaces: %s; "
                                   "fix the cause, or delete " SAVED_VOTER " and " SAVED
                                   "-* in %.200s to start without a copy",
                                   strerror(error), data_directory);
}
