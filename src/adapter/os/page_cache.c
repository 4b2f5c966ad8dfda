#include "adapter/os/page_cache.h"

#include "base/log.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static size_t offset_in_page(const void *address)
{
    return (uintptr_t)address % (size_t)getpagesize();
}

static void *start_of_page(const void *address)
{
    return (void *)((uintptr_t)address - offset_in_page(address));
}

bool page_cache_has(const void *address)
{
    static atomic_flag has_warned = ATOMIC_FLAG_INIT;
    unsigned char state = 0;
    if (mincore(start_of_page(address), 1, &state) == 0)
        return (state & 1) != 0;
    if (!atomic_flag_test_and_set(&has_warned))
        log_line(LOG_WARNING,
                 "cannot find out which pages of the store are cached (mincore: %s), so each read "
                 "from the disk delays all clients; allow mincore in the system call filter",
                 strerror(errno));
    // The other answer would send every read to a worker thread, and no fetch would ever change it.
    return true;
}

void page_cache_request(const void *address, size_t bytes)
{
    // If the hint fails, the caller's page faults read the same pages.
    (void)madvise(start_of_page(address), offset_in_page(address) + bytes, MADV_WILLNEED);
}
