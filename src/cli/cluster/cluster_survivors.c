#include "cli/cluster/cluster_survivors.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

enum { ASIDE_MAX = 1000 };

size_t cluster_survivors(const struct cluster *cluster, const cluster_destroyed destroyed,
                         char paths[CLUSTER_NODES_MAX][FILE_PATH_BYTES_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < cluster->file.node_count; i++) {
        unsigned number = cluster->file.nodes[i].number;
        if (!destroyed[number] &&
            file_path(paths[count], NULL, "%s/node-%u", cluster->directory, number) == ERR_OK)
            count++;
    }
    return count;
}

static enum err set_aside(const struct cluster *cluster, unsigned number, struct errmsg *detail)
{
    char from[FILE_PATH_BYTES_MAX];
    char to[FILE_PATH_BYTES_MAX];
    enum err e = file_path(from, detail, "%s/node-%u", cluster->directory, number);
    if (e != ERR_OK || access(from, F_OK) != 0)
        return e;
    for (unsigned turn = 1; turn <= ASIDE_MAX; turn++) {
        e = file_path(to, detail, "%s.destroyed-%u", from, turn);
        if (e != ERR_OK)
            return e;
        if (access(to, F_OK) != 0)
            break;
    }
    return rename(from, to) == 0
               ? ERR_OK
               : errmsg_set(detail, ERR_IO, "cannot rename %.200s: %s", from, strerror(errno));
}

enum err cluster_forget(struct cluster *cluster, const cluster_destroyed destroyed,
                        struct errmsg *detail)
{
    for (size_t i = cluster->file.node_count; i-- > 0;) {
        unsigned number = cluster->file.nodes[i].number;
        if (!destroyed[number])
            continue;
        enum err e = set_aside(cluster, number, detail);
        if (e != ERR_OK)
            return e;
        cluster_file_remove(&cluster->file, i);
    }
    return cluster_save(cluster, detail);
}
