#include "store/lmdb/store_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    // skip preallocation if at most 1/STEP_SHARE of the preallocated reserve is missing
    STEP_SHARE = 16,
    LEAST_BYTES = 1 << 16
};

enum err store_disk_measure(int fd, struct store_budget *budget)
{
    struct stat file;
    struct statvfs disk;
    if (fstat(fd, &file) != 0 || fstatvfs(fd, &disk) != 0)
        return ERR_IO;
    budget->disk_bytes =
        (uint64_t)file.st_blocks * STORE_DISK_BLOCK_BYTES + (uint64_t)disk.f_bavail * disk.f_frsize;
    return ERR_OK;
}

// Returns how many bytes to preallocate: three quarters of the disk reserve. The store refuses new
// user writes once its free space is below the reserve. Preallocating less than the whole reserve
// makes that happen as soon as another program fills the disk.
static uint64_t ahead_of(const struct store_budget *budget)
{
    return budget->disk_reserve_bytes / 4 * 3;
}

// Preallocates a byte range without changing the file size. Returns false only if the disk has too
// little space, in which case a smaller range may succeed.
static bool take(int fd, uint64_t from, uint64_t to)
{
    int result;
    do
        result = fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)from, (off_t)(to - from));
    while (result != 0 && errno == EINTR);
    return result == 0 || errno != ENOSPC; // a smaller range cannot fix other errors
}

void store_disk_reserve(int fd, const struct store_budget *budget, uint64_t expected_bytes)
{
    struct stat file;
    if (fstat(fd, &file) != 0)
        return;
    uint64_t length = (uint64_t)file.st_size;
    uint64_t present = (uint64_t)file.st_blocks * STORE_DISK_BLOCK_BYTES;
    uint64_t used = expected_bytes > budget->used_bytes ? expected_bytes : budget->used_bytes;
    uint64_t wanted = used + ahead_of(budget);
    uint64_t most = budget->file_bytes_max;
    // The allocated blocks are at the start of the file, unless copying has made it sparse.
    uint64_t from = present < length ? present : length;
    uint64_t until = present < length ? length : present;
    uint64_t missing = wanted > present ? wanted - present : 0;
    if (missing <= ahead_of(budget) / STEP_SHARE)
        return;
    if (until + missing > most)
        missing = most > until ? most - until : 0;
    while (missing >= LEAST_BYTES && !take(fd, from, until + missing))
        missing /= 2;
}

bool store_disk_is_full(int fd)
{
    struct stat file;
    if (fstat(fd, &file) != 0)
        return false;
    if (fallocate(fd, 0, file.st_size, LEAST_BYTES) != 0)
        return errno == ENOSPC || errno == EDQUOT || errno == EFBIG;
    (void)!ftruncate(fd, file.st_size); // if this fails, the longer file is harmless
    return false;
}
