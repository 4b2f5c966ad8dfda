#include "prog/brusiod/unmounted.h"

#include <mntent.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_below(const char *path, const char *place)
{
    size_t length = strlen(place);
    return length > 1 && strncmp(path, place, length) == 0 &&
           (path[length] == '/' || path[length] == '\0');
}

static bool is_mounted(const char *place)
{
    FILE *mounts = setmntent("/proc/self/mounts", "re");
    bool found = mounts == NULL;
    const struct mntent *entry;
    while (!found && (entry = getmntent(mounts)) != NULL)
        found = strcmp(entry->mnt_dir, place) == 0;
    if (mounts != NULL)
        endmntent(mounts);
    return found;
}

enum err unmounted_check(const char *directory, struct errmsg *detail)
{
    enum err error = ERR_OK;
    struct mntent entry;
    char text[4096];
    char *path = realpath(directory, NULL);
    FILE *mounts = path != NULL ? setmntent("/etc/fstab", "re") : NULL;
    while (mounts != NULL && error == ERR_OK &&
           getmntent_r(mounts, &entry, text, sizeof text) != NULL)
        if (is_below(path, entry.mnt_dir) && hasmntopt(&entry, "noauto") == NULL &&
            !is_mounted(entry.mnt_dir))
            error = errmsg_set(
                detail, ERR_UNAVAILABLE,
                "%.300s contains no node data, and the file system %.300s from /etc/fstab is "
                "not mounted: mount it, or choose another directory",
                directory, entry.mnt_dir);
    if (mounts != NULL)
        endmntent(mounts);
    free(path);
    return error;
}
