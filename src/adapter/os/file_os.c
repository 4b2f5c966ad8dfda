#include "adapter/os/file_os.h"

#include "base/check.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

struct file {
    int fd;
};

enum err file_os_error(int number)
{
    return number == ENOSPC || number == EDQUOT || number == EFBIG ? ERR_FULL : ERR_IO;
}

static enum err result_of(int result)
{
    return result == 0 ? ERR_OK : file_os_error(errno);
}

static int fd_of(void *self)
{
    return ((struct file_os *)self)->directory_fd;
}

static enum err file_open(void *self, const char *name, bool create, struct file **out)
{
    int fd = openat(fd_of(self), name, O_RDWR | O_CLOEXEC | (create ? O_CREAT : 0), 0600);
    if (fd < 0)
        return errno == ENOENT && !create ? ERR_NOT_FOUND : file_os_error(errno);
    // Read ahead, a file would stand in large pieces in the system's memory, each of which is gone
    // through whenever a little is written to it.
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    *out = memory_new(sizeof **out);
    (*out)->fd = fd;
    return ERR_OK;
}

static void file_close(void *self, struct file *file)
{
    (void)self;
    close(file->fd); // what must last was synced before
    free(file);
}

static enum err file_length(void *self, struct file *file, uint64_t *out)
{
    struct stat status;
    (void)self;
    enum err error = result_of(fstat(file->fd, &status));
    *out = error == ERR_OK ? (uint64_t)status.st_size : 0;
    return error;
}

static enum err file_read(void *self, struct file *file, uint64_t offset, uint8_t *out,
                          size_t length)
{
    (void)self;
    for (size_t taken = 0; taken < length;) {
        ssize_t got = pread(file->fd, out + taken, length - taken, (off_t)(offset + taken));
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            return ERR_IO;
        taken += (size_t)got;
    }
    return ERR_OK;
}

static struct iovec part_of(struct slice slice)
{
    return (struct iovec){.iov_base = (void *)(uintptr_t)slice.bytes, .iov_len = slice.length};
}

static enum err file_write(void *self, struct file *file, uint64_t offset, struct slice head,
                           struct rope_view body, size_t zeros)
{
    enum { VIEWS = 3, PARTS_MAX = 1024 }; // PARTS_MAX is IOV_MAX on Linux
    static const uint8_t nothing[FILE_PAGE_BYTES];
    struct rope_view views[VIEWS] = {rope_view_of(head), body,
                                     rope_view_of(slice_of(nothing, zeros))};
    (void)self;
    CHECK(zeros <= sizeof nothing);
    for (;;) {
        struct iovec parts[PARTS_MAX];
        int count = 0;
        for (int i = 0; i < VIEWS; i++)
            for (struct rope_view rest = views[i]; rest.length > 0 && count < PARTS_MAX;)
                parts[count++] = part_of(rope_view_next(&rest, SIZE_MAX).slice);
        if (count == 0)
            return ERR_OK;
        ssize_t length = pwritev(file->fd, parts, count, (off_t)offset);
        if (length < 0 && errno == EINTR)
            continue;
        if (length <= 0)
            return length < 0 ? file_os_error(errno) : ERR_IO;
        offset += (uint64_t)length;
        size_t left = (size_t)length;
        for (int i = 0; i < VIEWS; i++)
            left -=
                rope_view_take(&views[i], left < views[i].length ? left : views[i].length).length;
    }
}

// Room that was only taken is noted anew by the file system when it is first written, and each sync
// waits for that note: so zeros are written there first.
static enum err file_reserve(void *self, struct file *file, uint64_t length)
{
    uint64_t end;
    int result;
    enum err error = file_length(self, file, &end);
    if (error != ERR_OK)
        return error;
    do
        result = posix_fallocate(file->fd, 0, (off_t)length);
    while (result == EINTR);
    error = result == 0 ? ERR_OK : file_os_error(result);
    if (((struct file_os *)self)->skips_zeroing)
        return error;
    for (; error == ERR_OK && end < length; end += FILE_PAGE_BYTES) {
        size_t zeros = length - end < FILE_PAGE_BYTES ? (size_t)(length - end) : FILE_PAGE_BYTES;
        error = file_write(self, file, end, slice_of(NULL, 0), (struct rope_view){0}, zeros);
    }
    return error;
}

static enum err file_cut(void *self, struct file *file, uint64_t length)
{
    int result;
    (void)self;
    do
        result = ftruncate(file->fd, (off_t)length);
    while (result != 0 && errno == EINTR);
    return result_of(result);
}

static enum err file_sync(void *self, struct file *file)
{
    (void)self;
    // The length too, when that changed. The time of the last change may stay behind: a file that
    // is written over costs no change of the file system's own data.
    return result_of(fdatasync(file->fd));
}

static enum err file_rename(void *self, const char *from, const char *to)
{
    return result_of(renameat(fd_of(self), from, fd_of(self), to));
}

static enum err file_remove(void *self, const char *name)
{
    enum err error = result_of(unlinkat(fd_of(self), name, 0));
    return error != ERR_OK && errno == ENOENT ? ERR_OK : error;
}

static enum err file_sync_names(void *self)
{
    return result_of(fsync(fd_of(self)));
}

static uint8_t *file_map(void *self, struct file *file, size_t length)
{
    (void)self;
    void *bytes = mmap(NULL, length, PROT_READ, MAP_SHARED, file->fd, 0);
    if (bytes == MAP_FAILED)
        return NULL;
    (void)madvise(bytes, length, MADV_SEQUENTIAL);
    return bytes;
}

static void file_unmap(uint8_t *bytes, size_t length)
{
    CHECK(munmap(bytes, length) == 0);
}

static const struct files_ops ops = {.open = file_open,
                                     .map = file_map,
                                     .unmap = file_unmap,
                                     .close = file_close,
                                     .length = file_length,
                                     .read = file_read,
                                     .write = file_write,
                                     .reserve = file_reserve,
                                     .cut = file_cut,
                                     .sync = file_sync,
                                     .rename = file_rename,
                                     .remove = file_remove,
                                     .sync_names = file_sync_names};

struct files file_os_port(struct file_os *directory)
{
    return (struct files){.ops = &ops, .self = directory};
}
