#include "spill_disk.h"

#include "store/lmdb/spill_lmdb.h"
#include "testing.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

uint64_t spill_disk_free_bytes;
unsigned spill_disk_checks;

static char path[PATH_MAX];
static struct spill_ops ops;

static uint64_t get_free_bytes(const char *directory)
{
    (void)directory;
    spill_disk_checks++;
    return spill_disk_free_bytes;
}

struct spill spill_disk_open(void)
{
    const char *parent = getenv("TMPDIR");
    snprintf(path, sizeof path, "%s/brusio-spill-XXXXXX", parent != NULL ? parent : "/tmp");
    assert_non_null(mkdtemp(path));
    spill_disk_free_bytes = UINT64_MAX;
    spill_disk_checks = 0;
    ops = spill_lmdb_ops;
    ops.free_bytes = get_free_bytes;
    return (struct spill){&ops, path};
}

void spill_disk_close(void)
{
    assert_int_equal(rmdir(path), 0);
}
