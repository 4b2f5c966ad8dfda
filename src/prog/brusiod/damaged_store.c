#include "prog/brusiod/damaged_store.h"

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

enum { OPEN_DIRECTORIES_MAX = 4, NAME_BYTES_MAX = 64, KEPT_MAX = 1000 };

static const char *const place_names[PLACE_COUNT] = {[PLACE_CURRENT] = STORE_NAME_CURRENT,
                                                     [PLACE_NEW] = STORE_NAME_NEW,
                                                     [PLACE_DAMAGED] = STORE_NAME_DAMAGED,
                                                     [PLACE_REPLACED] = STORE_NAME_REPLACED};

static const char *const flag_names[STORE_FLAG_COUNT] = {[STORE_FLAG_SUSPECT] =
                                                             STORE_SUSPICION_FILE,
                                                         [STORE_FLAG_EMPTY] = "brusio.empty",
                                                         [STORE_FLAG_KEEP] = "brusio.keep"};

// --- files; the functions that change them return false with errno set

struct path {
    char text[PATH_MAX + NAME_BYTES_MAX];
};

static struct path path_in_directory(const char *directory, const char *name)
{
    struct path path;
    snprintf(path.text, sizeof path.text, "%s/%s", directory, name);
    return path;
}

static bool exists(const char *directory, const char *name)
{
    return access(path_in_directory(directory, name).text, F_OK) == 0;
}

static bool is_link(const char *directory, const char *name)
{
    struct stat status;
    return lstat(path_in_directory(directory, name).text, &status) == 0 && S_ISLNK(status.st_mode);
}

static bool open_and_sync(const char *directory, const char *name, int flags)
{
    int fd = open(path_in_directory(directory, name).text, flags | O_RDONLY | O_CLOEXEC, 0600);
    bool is_synced = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0)
        close(fd);
    return is_synced;
}

static bool rename_and_sync(const char *directory, const char *from, const char *to)
{
    return rename(path_in_directory(directory, from).text, path_in_directory(directory, to).text) ==
               0 &&
           open_and_sync(directory, ".", O_DIRECTORY);
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status;
    (void)kind;
    (void)walk;
    return remove(path);
}

// --- the port; `self` is the path of the data directory

static bool has_store(void *self, enum rebuild_place place)
{
    return exists(self, place_names[place]);
}

static const char *flag_file(enum rebuild_place place, enum store_flag flag,
                             char out[NAME_BYTES_MAX])
{
    snprintf(out, NAME_BYTES_MAX, "%s/%s", place_names[place], flag_names[flag]);
    return out;
}

static bool has_flag(void *self, enum rebuild_place place, enum store_flag flag)
{
    char name[NAME_BYTES_MAX];
    return exists(self, flag_file(place, flag, name));
}

static bool set_flag(void *self, enum rebuild_place place, enum store_flag flag, bool is_set)
{
    char name[NAME_BYTES_MAX];
    const char *file = flag_file(place, flag, name);
    return (is_set ? open_and_sync(self, file, O_CREAT)
                   : unlink(path_in_directory(self, file).text) == 0) &&
           open_and_sync(self, place_names[place], O_DIRECTORY);
}

static bool create_store(void *self, enum rebuild_place place)
{
    return mkdir(path_in_directory(self, place_names[place]).text, 0700) == 0;
}

static bool rename_store(void *self, enum rebuild_place from, enum rebuild_place to)
{
    return rename_and_sync(self, place_names[from], place_names[to]);
}

static bool keep_store(void *self, enum rebuild_place place, unsigned *number)
{
    char name[NAME_BYTES_MAX];
    *number = 0;
    do
        snprintf(name, sizeof name, STORE_NAME_KEPT "%u", ++*number);
    while (exists(self, name) && *number < KEPT_MAX);
    return rename_and_sync(self, place_names[place], name);
}

static bool remove_store(void *self, enum rebuild_place place)
{
    return !has_store(self, place) ||
           nftw(path_in_directory(self, place_names[place]).text, remove_entry,
                OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS) == 0;
}

static const char *describe_failure(void)
{
    return strerror(errno);
}

static struct rebuild_directory directory_port(const char *path)
{
    static const struct rebuild_directory_ops ops = {.exists = has_store,
                                                     .has_flag = has_flag,
                                                     .set_flag = set_flag,
                                                     .create = create_store,
                                                     .rename = rename_store,
                                                     .keep = keep_store,
                                                     .remove = remove_store,
                                                     .failure = describe_failure};
    return (struct rebuild_directory){.ops = &ops,
                                      .self = (void *)(uintptr_t)path,
                                      .path = path,
                                      .has_link = is_link(path, STORE_NAME_CURRENT)};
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
    return data->ops->scan(data->self, STORE_META, none, none, skip_pair, NULL, STORE_PLAIN) ==
           ERR_CORRUPT;
}

struct builder {
    struct new_store_config config;
    struct new_store_plan plan;
};

static struct carry_over_result measure_store(void *context)
{
    struct builder *builder = context;
    builder->plan = new_store_measure(&builder->config);
    return builder->plan.carried;
}

static enum err write_store(void *context, struct carry_over_result *out, struct errmsg *detail)
{
    struct builder *builder = context;
    enum err error = new_store_write(&builder->config, &builder->plan, detail);
    *out = builder->plan.carried;
    return error;
}

// Only `source`, `map` and `self` of `store` are set.
static enum err install_store(const struct daemon_options *options, struct new_store_config store,
                              struct errmsg *detail)
{
    struct path target = path_in_directory(options->data_directory, STORE_NAME_NEW);
    store.target = target.text;
    store.store_bytes_max = options->store_bytes_max;
    struct builder builder = {.config = store};
    const struct replacement_config config = {.directory = directory_port(options->data_directory),
                                              .is_forced = options->force,
                                              .context = &builder,
                                              .measure = measure_store,
                                              .write = write_store};
    return store.map != NULL ? replacement_begin(&config, detail)
                             : replacement_create_first(&config, detail);
}

enum err damaged_store_replace(const struct daemon_options *options, struct errmsg *detail)
{
    const char *directory = options->data_directory;
    struct path source = path_in_directory(directory, STORE_NAME_CURRENT);
    struct offline_voter *voter = NULL;
    struct recovery_survivor node = {0};
    enum err error = offline_voter_open(directory, &voter, detail);
    if (error == ERR_OK)
        error = offline_voter_read(voter, &node, detail);
    const struct new_store_config config = {
        .source = source.text,
        .map = &node.map,
        .self = cluster_map_node_of_store(&node.map, node.identity.store_id)};
    if (error == ERR_OK && config.self == NULL)
        error = errmsg_set(detail, ERR_ILLEGAL, "this node is not a member of a cluster");
    if (error == ERR_OK)
        error = install_store(options, config, detail);
    cluster_map_release(&node.map);
    offline_voter_close(voter);
    return error;
}

enum err damaged_store_carry_optimistic(const struct daemon_options *options, const char *source,
                                        struct errmsg *detail)
{
    const char *directory = options->data_directory;
    if (exists(directory, STORE_NAME_CURRENT) || exists(directory, "voter") ||
        access(source, F_OK) != 0)
        return ERR_OK;
    return install_store(options, (struct new_store_config){.source = source}, detail);
}

enum err damaged_store_resume(const struct daemon_options *options, struct replacement *out,
                              struct errmsg *detail)
{
    const struct rebuild_directory directory = directory_port(options->data_directory);
    return replacement_resume(&directory, options->trust_store, out, detail);
}
