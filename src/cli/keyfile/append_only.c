#include "cli/keyfile/append_only.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stddef.h>

static bool is_part(const char *name)
{
    static const char *const patterns[] = {"*.aof.manifest", "*.[0-9]*.base.rdb",
                                           "*.[0-9]*.base.aof", "*.[0-9]*.incr.aof"};
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    return false;
}

bool append_only_is_path(const char *path)
{
    DIR *directory = opendir(path);
    if (directory == NULL)
        return is_part(path);
    bool has_part = false;
    for (const struct dirent *entry; !has_part && (entry = readdir(directory)) != NULL;)
        has_part = is_part(entry->d_name);
    closedir(directory);
    return has_part;
}

enum err append_only_refuse(struct errmsg *detail)
{
    return errmsg_set(detail, ERR_INVALID,
                      "cannot import an append-only file or a part of one, because only Redis can "
                      "replay its latest writes; import from the running server instead. If it is "
                      "stopped, run 'redis-server --appendonly yes --bind 127.0.0.1 --port 7777' "
                      "in its data directory, and then 'brusio import redis://127.0.0.1:7777'");
}
