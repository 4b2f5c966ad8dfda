#include "adapter/os/memory_limit.h"
#include "testing.h"

#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static char root[64];

static int create_root(void **state)
{
    (void)state;
    snprintf(root, sizeof root, "/tmp/brusio-cgroups-XXXXXX");
    return mkdtemp(root) == NULL;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)status;
    (void)kind;
    (void)place;
    return remove(path);
}

static int remove_root(void **state)
{
    (void)state;
    return nftw(root, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

static const char *path_of(const char *name)
{
    static char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", root, name);
    return path;
}

// Writes a file, and returns the resulting limit.
static uint64_t limit_with(const char *name, const char *text)
{
    FILE *file = fopen(path_of(name), "we");
    assert_non_null(file);
    fprintf(file, "%s\n", text);
    fclose(file);
    return memory_limit_of_cgroups(path_of("membership"), root);
}

TEST_WITH(test_memory_limit__is_the_lowest_of_a_cgroup_and_its_ancestors, create_root, remove_root)
{
    assert_int_equal(mkdir(path_of("slice"), 0700), 0);
    assert_int_equal(mkdir(path_of("slice/unit"), 0700), 0);
    assert_true(limit_with("slice/unit/memory.max", "max") == UINT64_MAX);
    assert_true(limit_with("membership", "0::/slice/unit") == UINT64_MAX);
    assert_int_equal(limit_with("slice/unit/memory.max", "3000"), 3000);
    assert_int_equal(limit_with("slice/memory.max", "4000"), 3000);
    assert_int_equal(limit_with("slice/memory.high", "2000"), 2000);
    assert_int_equal(limit_with("memory.max", "1000"), 1000);
}

TEST_WITH(test_memory_limit__finds_a_container_of_version_1, create_root, remove_root)
{
    assert_int_equal(mkdir(path_of("memory"), 0700), 0);
    assert_true(limit_with("membership", "junk\n\n5:cpu:/x\n4:memory:/docker/1") == UINT64_MAX);
    assert_int_equal(limit_with("memory/memory.limit_in_bytes", "5000"), 5000);
}
