#include "adapter/os/memory_limit.h"

#include "base/number.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool read_line(FILE *file, char line[PATH_MAX])
{
    if (fgets(line, PATH_MAX, file) == NULL)
        return false;
    line[strcspn(line, "\n")] = '\0';
    return true;
}

static void lower_to_file(const char *path, uint64_t *limit)
{
    char line[PATH_MAX];
    uint64_t bytes;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return;
    if (read_line(file, line) && number_parse(line, 1, *limit, &bytes))
        *limit = bytes;
    fclose(file);
}

// A container can have its own cgroup mounted as the root, so directories may be missing.
static void lower_to_ancestors(const char *mount, const char *controller, const char *group,
                               const char *name, uint64_t *limit)
{
    char path[PATH_MAX];
    for (int length = (int)strlen(group); length >= 0; length--)
        if ((group[length] == '/' || group[length] == '\0') &&
            snprintf(path, sizeof path, "%s/%s%.*s/%s", mount, controller, length, group, name) <
                PATH_MAX)
            lower_to_file(path, limit);
}

uint64_t memory_limit_of_cgroups(const char *membership, const char *mount)
{
    char line[PATH_MAX];
    uint64_t limit = UINT64_MAX;
    FILE *file = fopen(membership, "re");
    if (file == NULL)
        return limit;
    while (read_line(file, line)) {
        char *group = line;
        (void)strsep(&group, ":");
        const char *controller = strsep(&group, ":");
        if (group != NULL && controller[0] == '\0') {
            lower_to_ancestors(mount, controller, group, "memory.max", &limit);
            lower_to_ancestors(mount, controller, group, "memory.high", &limit);
        } else if (group != NULL && strcmp(controller, "memory") == 0) {
            lower_to_ancestors(mount, controller, group, "memory.limit_in_bytes", &limit);
        }
    }
    fclose(file);
    return limit;
}

uint64_t memory_limit(void)
{
    uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t cgroup = memory_limit_of_cgroups("/proc/self/cgroup", "/sys/fs/cgroup");
    return cgroup < machine ? cgroup : machine;
}
