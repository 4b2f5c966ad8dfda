#include "prog/brusiod/damaged_store.h"

#include "base/log.h"
#include "prog/brusiod/rebuild.h"
#include "prog/offline/offline_voter.h"
#include "store/common/store_suspicion.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define CURRENT "data"
#define NEW "data.new"
#define DAMAGED "data.damaged"
#define REPLACED "data.replaced"
#define EMPTY_FILE "brusio.empty"

enum { OPEN_DIRECTORIES_MAX = 4, NAME_BYTES_MAX = 64 };

// --- files; the functions that change them return false with errno set

struct path {
    char text[PATH_MAX + NAME_BYTES_MAX];
};

static struct path path_of(const char *directory, const char *name)
{
    struct path path;
    snprintf(path.text, sizeof path.text, "%s/%s", directory, name);
    return path;
}

static bool exists(const char *directory, const char *name)
{
    return access(path_of(directory, name).text, F_OK) == 0;
}

static bool is_link(const char *directory, const char *name)
{
    struct stat status;
    return lstat(path_of(directory, name).text, &status) == 0 && S_ISLNK(status.st_mode);
}

static bool open_and_sync(const char *directory, const char *name, int flags)
{
    int fd = open(path_of(directory, name).text, flags | O_RDONLY | O_CLOEXEC, 0600);
    bool is_synced = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0)
        close(fd);
    return is_synced;
}

static bool rename_store(const char *directory, const char *from, const char *to)
{
    return rename(path_of(directory, from).text, path_of(directory, to).text) == 0 &&
           open_and_sync(directory, ".", O_DIRECTORY);
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status;
    (void)kind;
    (void)walk;
    return remove(path);
}

static bool remove_store(const char *directory, const char *name)
{
    return !exists(directory, name) || nftw(path_of(directory, name).text, remove_entry,
                                            OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS) == 0;
}

static bool create_empty_store(const char *directory)
{
    return remove_store(directory, NEW) && mkdir(path_of(directory, NEW).text, 0700) == 0 &&
           open_and_sync(directory, NEW "/" STORE_SUSPICION_FILE, O_CREAT) &&
           open_and_sync(directory, NEW "/" EMPTY_FILE, O_CREAT) &&
           open_and_sync(directory, NEW, O_DIRECTORY);
}

static enum err file_failure(const char *directory, struct errmsg *detail)
{
    return errmsg_set(detail, ERR_IO, "cannot replace %.300s/" CURRENT ": %s", directory,
                      strerror(errno));
}

// --- replacing the store

static bool skip_pair(void *context, struct slice key, struct slice value)
{
    (void)context;
    (void)key;
    (void)value;
    return true;
}

bool damaged_store_has_bad_metadata(const struct store *data)
{
    struct slice none = slice_of(NULL, 0);
    return data->ops->scan(data->self, STORE_META, none, none, skip_pair, NULL) == ERR_CORRUPT;
}

static enum err check_replaceable(const char *directory, const struct recovery_survivor *node,
                                  struct errmsg *detail)
{
    const struct map_node *self = cluster_map_node_of_store(&node->map, node->identity.store_id);
    if (self == NULL)
        return errmsg_set(detail, ERR_ILLEGAL, "this node is not a member of a cluster");
    unsigned sole = rebuild_sole_slots(&node->map, self->id);
    if (sole > 0)
        return errmsg_set(detail, ERR_ILLEGAL, "it has the last in-sync copy of %u slots", sole);
    if (exists(directory, DAMAGED))
        return errmsg_set(detail, ERR_EXISTS,
                          "the previous rebuild has not finished; check the disk, and move "
                          "%.300s/" DAMAGED " away to try again",
                          directory);
    if (is_link(directory, CURRENT))
        return errmsg_set(detail, ERR_ILLEGAL,
                          "%.300s/" CURRENT " is a symbolic link, so a new store could end up on "
                          "the wrong disk",
                          directory);
    return ERR_OK;
}

static bool exchange_stores(const char *directory)
{
    return remove_store(directory, REPLACED) && create_empty_store(directory) &&
           rename_store(directory, CURRENT, DAMAGED) && rename_store(directory, NEW, CURRENT);
}

enum err damaged_store_replace(const char *directory, struct errmsg *detail)
{
    struct offline_voter *voter = NULL;
    struct recovery_survivor node = {0};
    enum err error = offline_voter_open(directory, &voter, detail);
    if (error == ERR_OK)
        error = offline_voter_read(voter, &node, detail);
    if (error == ERR_OK)
        error = check_replaceable(directory, &node, detail);
    if (error == ERR_OK && !exchange_stores(directory))
        error = file_failure(directory, detail);
    cluster_map_release(&node.map);
    offline_voter_close(voter);
    return error;
}

static bool put_back(const char *directory)
{
    log_line(LOG_WARNING, "rebuild: canceled by --trust-store; the damaged store is used again");
    return rename_store(directory, CURRENT, NEW) && rename_store(directory, DAMAGED, CURRENT) &&
           remove_store(directory, NEW);
}

enum err damaged_store_resume(struct damaged_store *store, const char *directory, bool trusts_store,
                              struct errmsg *detail)
{
    if (!exists(directory, CURRENT) && exists(directory, DAMAGED) && exists(directory, NEW) &&
        !rename_store(directory, NEW, CURRENT))
        return file_failure(directory, detail);
    if (trusts_store && exists(directory, CURRENT "/" EMPTY_FILE) && exists(directory, DAMAGED) &&
        !put_back(directory))
        return file_failure(directory, detail);
    *store = (struct damaged_store){.directory = directory,
                                    .is_pinned = trusts_store || is_link(directory, CURRENT),
                                    .is_empty = exists(directory, CURRENT "/" EMPTY_FILE),
                                    .is_refilling = exists(directory, DAMAGED)};
    if (store->is_empty && store->is_refilling)
        log_line(LOG_WARNING,
                 "rebuild: the damaged store is kept as %s/" DAMAGED "; this node waits until "
                 "other replicas have all of its data, and then copies it. If they are permanently "
                 "lost, restart it with --trust-store to use the damaged store again",
                 directory);
    return ERR_OK;
}

static bool is_needed(const struct cluster_map *map, node_id id)
{
    node_set others = cluster_map_live(map) & ~node_bit(id);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            node_set in_sync = map->keyspaces[i].sets[j].in_sync;
            if (node_set_has(in_sync, id) &&
                node_set_count(in_sync & others) < map->keyspaces[i].keyspace.min_in_sync)
                return true;
        }
    return false;
}

bool damaged_store_should_replace(const struct damaged_store *store, const struct host *host)
{
    return !store->is_pinned && !store->is_refilling && host_is_serving(host) &&
           host_integrity(host)->unrepaired_pairs > 0 &&
           !is_needed(host_map(host), host_status(host).self);
}

// --- the end of a replacement

static bool lacks_slots(const struct cluster_map *map, node_id id)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            if (node_set_has(set->target & ~set->in_sync, id))
                return true;
        }
    return false;
}

static bool record_admission(const char *directory)
{
    return unlink(path_of(directory, CURRENT "/" EMPTY_FILE).text) == 0 &&
           open_and_sync(directory, CURRENT, O_DIRECTORY);
}

void damaged_store_watch(struct damaged_store *store, const struct host *host)
{
    const char *directory = store->directory;
    if (!(store->is_empty || store->is_refilling) || !host_is_serving(host) ||
        host_map(host)->epoch == store->checked_epoch)
        return;
    store->checked_epoch = host_map(host)->epoch;
    if (store->is_empty && !record_admission(directory))
        log_line(LOG_WARNING, "rebuild: cannot remove %s/" CURRENT "/" EMPTY_FILE ": %s", directory,
                 strerror(errno));
    store->is_empty = false;
    if (!store->is_refilling || lacks_slots(host_map(host), host_status(host).self))
        return;
    store->is_refilling = false;
    if (rename_store(directory, DAMAGED, REPLACED) || errno == ENOENT)
        log_line(LOG_INFO, "rebuild: done: this node is in sync, and you can delete %s/" REPLACED,
                 directory);
    else
        log_line(LOG_WARNING, "rebuild: cannot rename %s/" DAMAGED ": %s", directory,
                 strerror(errno));
}
