#include "prog/brusiod/outdated_snapshot.h"

#include "base/log.h"
#include "redis_format/rdb_placeholder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SUFFIXED_PATH_BYTES = PATH_MAX + 16 };

bool outdated_snapshot_is_retired(const char *path)
{
    uint8_t head[RDB_PLACEHOLDER_BYTES_MAX];
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0)
        return false;
    ssize_t length = pread(file, head, sizeof head, 0);
    close(file);
    return length > 0 && rdb_placeholder_is(slice_of(head, (size_t)length));
}

static bool write_placeholder(const char *path)
{
    struct buf bytes;
    int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (file < 0)
        return false;
    buf_init(&bytes, RDB_PLACEHOLDER_BYTES_MAX);
    rdb_placeholder_append(&bytes);
    bool is_written =
        write(file, bytes.bytes, bytes.length) == (ssize_t)bytes.length && fsync(file) == 0;
    buf_release(&bytes);
    return close(file) == 0 && is_written;
}

// A file system without hard links has no file at `path` between the two renames.
static bool keep_outdated_file(const char *path, const char *kept)
{
    (void)unlink(kept);
    return link(path, kept) == 0 || errno == ENOENT || rename(path, kept) == 0;
}

void outdated_snapshot_retire(const char *path)
{
    char kept[SUFFIXED_PATH_BYTES];
    char temporary[SUFFIXED_PATH_BYTES];
    struct stat status;
    // A save writes through a symbolic link, so the link must stay.
    if ((lstat(path, &status) == 0 && !S_ISREG(status.st_mode)) ||
        outdated_snapshot_is_retired(path))
        return;
    snprintf(kept, sizeof kept, "%s" RDB_OUTDATED_SUFFIX, path);
    snprintf(temporary, sizeof temporary, "%s.new", path);
    if (write_placeholder(temporary) && keep_outdated_file(path, kept) &&
        rename(temporary, path) == 0)
        return;
    log_line(LOG_WARNING, "cannot mark %s as outdated: %s", path, strerror(errno));
    (void)unlink(temporary);
}

void outdated_snapshot_remove(const char *path)
{
    char kept[SUFFIXED_PATH_BYTES];
    snprintf(kept, sizeof kept, "%s" RDB_OUTDATED_SUFFIX, path);
    if (!outdated_snapshot_is_retired(path))
        (void)unlink(kept);
}
