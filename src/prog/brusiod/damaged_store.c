#include "prog/brusiod/damaged_store.h"

#include "base/log.h"
#include "prog/brusiod/new_store.h"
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
#define KEEP_FILE                                                                                  \
    "brusio.keep" // in a damaged store with unreadable data that may exist nowhere else

enum { OPEN_DIRECTORIES_MAX = 4, NAME_BYTES_MAX = 64, KEPT_MAX = 1000 };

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

// Gives a store a name under which it is never deleted.
static bool keep_store(const char *directory, const char *name, char out[NAME_BYTES_MAX])
{
    unsigned number = 0;
    do
        snprintf(out, NAME_BYTES_MAX, "data.kept-%u", ++number);
    while (exists(directory, out) && number < KEPT_MAX);
    return rename_store(directory, name, out);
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

static enum err check_current(const struct daemon_options *options,
                              const struct new_store_plan *plan, struct errmsg *detail)
{
    if (plan->carried.outdated_slots == 0 || options->force)
        return ERR_OK;
    return errmsg_set(
        detail, ERR_ILLEGAL,
        "it has the last in-sync copy of %u slots, and the damage hides which of their keys "
        "are missing or outdated; start the node once with --force to continue with what is "
        "readable, or to restore a backup afterwards",
        plan->carried.outdated_slots);
}

// Leaves a synced store in NEW, or nothing. Only `source`, `map` and `self` of `config` are set.
static enum err create_store(const struct daemon_options *options, struct new_store_config config,
                             struct new_store_plan *out, struct errmsg *detail)
{
    const char *directory = options->data_directory;
    struct path target = path_of(directory, NEW);
    config.target = target.text;
    config.store_bytes_max = options->store_bytes_max;
    *out = new_store_measure(&config);
    enum err error = check_current(options, out, detail);
    if (error != ERR_OK)
        return error;
    // The store of the previous rebuild may have a readable copy of what is lost now.
    char kept[NAME_BYTES_MAX];
    bool keeps_previous =
        (out->carried.is_incomplete || config.map == NULL) && exists(directory, REPLACED);
    if (!(keeps_previous ? keep_store(directory, REPLACED, kept)
                         : remove_store(directory, REPLACED)) ||
        !remove_store(directory, NEW) || mkdir(target.text, 0700) != 0)
        return file_failure(directory, detail);
    error = new_store_write(&config, out, detail);
    // A failing disk can have become worse since the plan.
    if (error == ERR_OK)
        error = check_current(options, out, detail);
    if (error != ERR_OK)
        (void)remove_store(directory, NEW);
    return error;
}

static bool exchange_stores(const char *directory, bool keeps_damaged)
{
    return (!keeps_damaged || (open_and_sync(directory, CURRENT "/" KEEP_FILE, O_CREAT) &&
                               open_and_sync(directory, CURRENT, O_DIRECTORY))) &&
           open_and_sync(directory, NEW "/" STORE_SUSPICION_FILE, O_CREAT) &&
           open_and_sync(directory, NEW "/" EMPTY_FILE, O_CREAT) &&
           open_and_sync(directory, NEW, O_DIRECTORY) &&
           rename_store(directory, CURRENT, DAMAGED) && rename_store(directory, NEW, CURRENT);
}

enum err damaged_store_replace(const struct daemon_options *options, struct errmsg *detail)
{
    const char *directory = options->data_directory;
    struct path source = path_of(directory, CURRENT);
    struct offline_voter *voter = NULL;
    struct recovery_survivor node = {0};
    struct new_store_plan result = {0};
    enum err error = offline_voter_open(directory, &voter, detail);
    if (error == ERR_OK)
        error = offline_voter_read(voter, &node, detail);
    if (error == ERR_OK)
        error = check_replaceable(directory, &node, detail);
    const struct new_store_config config = {
        .source = source.text,
        .map = &node.map,
        .self = cluster_map_node_of_store(&node.map, node.identity.store_id)};
    if (error == ERR_OK)
        error = create_store(options, config, &result, detail);
    if (error == ERR_OK && !exchange_stores(directory, result.carried.is_incomplete))
        error = file_failure(directory, detail);
    cluster_map_release(&node.map);
    offline_voter_close(voter);
    return error;
}

enum err damaged_store_carry_optimistic(const struct daemon_options *options, const char *source,
                                        struct errmsg *detail)
{
    const char *directory = options->data_directory;
    struct new_store_plan result;
    if (exists(directory, CURRENT) || exists(directory, "voter") || access(source, F_OK) != 0)
        return ERR_OK;
    enum err error =
        create_store(options, (struct new_store_config){.source = source}, &result, detail);
    return error != ERR_OK || rename_store(directory, NEW, CURRENT)
               ? error
               : file_failure(directory, detail);
}

// The new store may have accepted optimistic writes.
static bool put_back(const char *directory)
{
    char kept[NAME_BYTES_MAX];
    if (!rename_store(directory, CURRENT, NEW) || !rename_store(directory, DAMAGED, CURRENT) ||
        !keep_store(directory, NEW, kept))
        return false;
    log_line(LOG_WARNING,
             "rebuild: canceled by --trust-store; the damaged store is used again, and the new "
             "one is kept as %s/%s",
             directory, kept);
    return true;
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
        log_line(
            LOG_WARNING,
            "rebuild: the damaged store is kept as %s/" DAMAGED "; this node waits until "
            "other replicas have its remaining data, and then copies it. If they are permanently "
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
            bool is_carried_over =
                in_sync == node_bit(id) && map->keyspaces[i].sets[j].target == in_sync &&
                eviction_takes_any_key(map->keyspaces[i].keyspace.options.eviction);
            if (node_set_has(in_sync, id) && !is_carried_over &&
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

static void retire_damaged(const char *directory)
{
    char kept[NAME_BYTES_MAX];
    bool keeps = exists(directory, DAMAGED "/" KEEP_FILE);
    if (!exists(directory, DAMAGED))
        log_line(LOG_INFO, "rebuild: done: this node is in sync");
    else if (keeps && keep_store(directory, DAMAGED, kept))
        log_line(LOG_WARNING,
                 "rebuild: done: this node is in sync; the damaged store is kept as %s/%s, because "
                 "some of its data may exist nowhere else",
                 directory, kept);
    else if (!keeps && rename_store(directory, DAMAGED, REPLACED))
        log_line(LOG_INFO, "rebuild: done: this node is in sync, and you can delete %s/" REPLACED,
                 directory);
    else
        log_line(LOG_WARNING, "rebuild: cannot rename %s/" DAMAGED ": %s", directory,
                 strerror(errno));
}

// The damaged store is still a copy of most keys, so only an operator may trade it for space.
static void advise_on_space(struct damaged_store *store, const struct host *host)
{
    if (!store->is_refilling || store->has_advised_on_space || !host_is_serving(host) ||
        health_missing_mib(host_health(host), host_status(host).self) == 0)
        return;
    store->has_advised_on_space = true;
    log_line(LOG_WARNING,
             "rebuild: paused for lack of space; move %s/" DAMAGED
             " to another disk, or delete it if "
             "`brusio verify` finds the other replicas intact",
             store->directory);
}

void damaged_store_watch(struct damaged_store *store, const struct host *host)
{
    const char *directory = store->directory;
    advise_on_space(store, host);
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
    retire_damaged(directory);
}
