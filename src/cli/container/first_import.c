#include "cli/container/first_import.h"

#include "base/check.h"
#include "base/log.h"
#include "cli/container/programs.h"
#include "cli/keyfile/key_report.h"
#include "json/members.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

// --- the files of Redis

static bool is_absent(int open_errno)
{
    return open_errno == ENOENT || open_errno == ENOTDIR;
}

// Returns false if the file does not exist. One that cannot be read may exist.
static bool open_redis_file(struct first_import *import, const char *path)
{
    import->file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    import->open_errno = import->file < 0 ? errno : 0;
    return !is_absent(import->open_errno);
}

// Like Redis, this prefers a manifest to the single file of Redis 6.
enum err first_import_open(struct first_import *import, const char *directory,
                           const struct redis_files *files, struct errmsg *detail)
{
    *import = (struct first_import){.file = -1,
                                    .is_append_only = true,
                                    .is_expected = files->is_append_only,
                                    .needs_whole_log = files->needs_whole_log};
    enum err error = file_path(import->path, detail, "%s/%s", directory, files->log_directory);
    if (error == ERR_OK)
        error = file_path(import->manifest, detail, "%s/%s.manifest", import->path, files->log);
    if (error != ERR_OK || open_redis_file(import, import->manifest))
        return error;
    // Without its manifest, the directory is damaged, and `brusio import` says so.
    if (import->open_errno == ENOENT && volumes_is_used(import->path)) {
        import->open_errno = 0;
        return ERR_OK;
    }
    import->manifest[0] = '\0';
    error = file_path(import->path, detail, "%s/%s", directory, files->log);
    if (error != ERR_OK)
        return error;
    // Redis 6 creates an empty file at its start.
    struct stat status;
    bool is_empty = stat(import->path, &status) == 0 && status.st_size == 0;
    if (!is_empty && open_redis_file(import, import->path))
        return ERR_OK;
    import->is_append_only = false;
    import->is_expected = true;
    error = file_path(import->path, detail, "%s/%s", directory, files->snapshot);
    if (error == ERR_OK)
        (void)open_redis_file(import, import->path);
    return error;
}

void first_import_release(struct first_import *import)
{
    if (import->file >= 0)
        close(import->file);
}

// --- importing

// The temporary node must open none of the node's ports, so it inherits only its sizes and the
// settings of a new cluster. The caller frees the array.
static char **temporary_environment(void)
{
    static const char *const inherited[] = {"BRUSIOD_MEMORY=", "BRUSIOD_REQUEST_MEMORY=",
                                            "BRUSIOD_STORE_BYTES_MAX=", "BRUSIOD_LEASE_MS="};
    size_t count = 0;
    while (environ[count] != NULL)
        count++;
    char **kept = memory_zeroed(count + 1, sizeof *kept);
    for (size_t from = 0, to = 0; from < count; from++) {
        bool is_kept = strncmp(environ[from], "BRUSIOD_", strlen("BRUSIOD_")) != 0;
        for (size_t i = 0; i < sizeof inherited / sizeof *inherited; i++)
            is_kept |= strncmp(environ[from], inherited[i], strlen(inherited[i])) == 0;
        if (is_kept)
            kept[to++] = environ[from];
    }
    return kept;
}

// Runs a command of brusio with --json. Returns its result, which the caller owns, or NULL if it
// has failed and printed why.
static json_t *run_brusio(const char *const *arguments, int input)
{
    FILE *output;
    json_t *result = NULL;
    if (file_open_temporary(&output, NULL) != ERR_OK)
        return NULL;
    char **environment = temporary_environment();
    const struct program_setup setup = {input, fileno(output), environment};
    int status = programs_run(arguments, &setup);
    // An import that refuses to skip keys has a result too, which names them.
    if ((status == EXIT_CODE_OK || status == EXIT_CODE_CONDITION) &&
        fseek(output, 0, SEEK_SET) == 0)
        result = json_loadf(output, JSON_ALLOW_NUL, NULL);
    free(environment);
    fclose(output);
    return result;
}

static bool control_cluster(const char *const *arguments)
{
    json_t *result = run_brusio(arguments, STDIN_FILENO);
    bool has_succeeded = result != NULL;
    json_decref(result);
    return has_succeeded;
}

// Logs the result of `brusio import`. Returns false if the import has left something out.
static bool is_complete(const json_t *result)
{
    const json_t *warnings = json_object_get(result, "warnings");
    bool has_all = result != NULL;
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const json_t *warning = json_array_get(warnings, i);
        const char *code = json_string_value(json_object_get(warning, "code"));
        struct slice message = members_slice(warning, "message");
        uint64_t kinds = 0;
        has_all &= code != NULL && (!key_warning_parse_differences(code, &kinds) || kinds == 0);
        log_line(LOG_WARNING, "%.*s", (int)message.length, (const char *)message.bytes);
    }
    if (has_all)
        log_line(LOG_INFO, "imported %" PRIu64 " keys", members_number(result, "keys"));
    return has_all;
}

static bool has_dropped_tail(const json_t *result)
{
    const struct slice truncated =
        slice_of_text(key_warning_code(&(struct key_warning){.kind = KEY_WARNING_TRUNCATED}));
    const json_t *warnings = json_object_get(result, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++)
        if (slice_equal(members_slice(json_array_get(warnings, i), "code"), truncated))
            return true;
    return false;
}

// Keys count more against the limit than in Redis, whose small collections are compact.
static enum err check_size_limit(const struct first_import *import, const char *cluster,
                                 struct errmsg *detail)
{
    const char *const list[] = {"brusio", "--json", "--dir", cluster, "keyspaces", NULL};
    json_t *result = run_brusio(list, STDIN_FILENO);
    const json_t *keyspaces = json_object_get(result, "keyspaces");
    bool is_measured = json_array_size(keyspaces) > 0;
    uint64_t largest = 0;
    for (size_t i = 0; i < json_array_size(keyspaces); i++) {
        uint64_t bytes = members_number(json_array_get(keyspaces, i), "size_bytes");
        largest = bytes > largest ? bytes : largest;
    }
    json_decref(result);
    if (!is_measured)
        return errmsg_set(detail, ERR_UNAVAILABLE, "cannot measure the imported keys");
    return largest <= import->limit_bytes
               ? ERR_OK
               : errmsg_set(detail, ERR_INVALID,
                            "the keys in %.200s exceed maxmemory, because Brusio counts their size "
                            "on disk. Raise maxmemory to at least %" PRIu64 "mb. To start a cache "
                            "without its keys, remove Redis's files",
                            import->path, (largest >> 20) + 1);
}

static enum err load_keys(const struct first_import *import, const char *cluster,
                          struct errmsg *detail)
{
    bool has_parts = import->manifest[0] != '\0';
    const char *source = has_parts ? import->manifest : "-";
    const char *const load[] = {"brusio", "--json", "--dir", cluster, "import", source, NULL};
    json_t *result = run_brusio(load, has_parts ? STDIN_FILENO : import->file);
    bool is_cut_short = import->needs_whole_log && has_dropped_tail(result);
    bool has_all = !is_cut_short && is_complete(result);
    json_decref(result);
    if (is_cut_short)
        return errmsg_set(detail, ERR_INVALID,
                          "%.200s ends with an incomplete command or transaction. To drop it, set "
                          "'aof-load-truncated yes'",
                          import->path);
    if (has_all)
        return ERR_OK;
    if (import->is_append_only)
        return errmsg_set(detail, ERR_INVALID,
                          "cannot import all of %.200s, for the reasons above. To start without "
                          "keys, rename it and the snapshot; 'brusio import --ignore' can then "
                          "skip the keys that Brusio does not support",
                          import->path);
    return errmsg_set(detail, ERR_INVALID,
                      "cannot import all of %.200s, for the reasons above. To start without it, "
                      "rename the file; 'brusio import --ignore' can then skip the keys that "
                      "Brusio does not support",
                      import->path);
}

static enum err load_users(const char *path, const char *cluster, struct errmsg *detail)
{
    const char *const load[] = {"brusio", "--json",  "--dir", cluster,
                                "import", "--users", path,    NULL};
    json_t *result = run_brusio(load, STDIN_FILENO);
    bool has_all = slice_equal(members_slice(result, "status"), slice_of_text("success"));
    json_decref(result);
    return has_all ? ERR_OK
                   : errmsg_set(detail, ERR_INVALID, "cannot create tokens for the users of Redis");
}

static enum err fill_cluster(const struct first_import *import, const char *cluster,
                             struct errmsg *detail)
{
    const char *const start[] = {"brusio", "--json",    "--dir",         cluster, "cluster",
                                 "start",  "--nodes=1", "--http-port=0", NULL};
    const char *const stop[] = {"brusio", "--json", "--dir", cluster, "cluster", "stop", NULL};
    if (!control_cluster(start))
        return errmsg_set(detail, ERR_UNAVAILABLE, "cannot start a temporary node for the import");
    bool has_keys = !is_absent(import->open_errno);
    enum err error =
        import->users_path != NULL ? load_users(import->users_path, cluster, detail) : ERR_OK;
    if (error == ERR_OK && has_keys)
        error = load_keys(import, cluster, detail);
    if (error == ERR_OK && has_keys && import->limit_bytes > 0)
        error = check_size_limit(import, cluster, detail);
    if (!control_cluster(stop))
        return errmsg_set(detail, ERR_UNAVAILABLE, "cannot stop the temporary node of the import");
    return error;
}

static enum err import_redis_file(const struct first_import *import, const char *node,
                                  struct errmsg *detail)
{
    char cluster[FILE_PATH_BYTES_MAX];
    char filled[FILE_PATH_BYTES_MAX];
    struct loading_server *loading = loading_server_start(&import->loading);
    log_line(LOG_INFO, "importing %s; Redis clients get LOADING meanwhile",
             is_absent(import->open_errno) ? "the users" : import->path);
    enum err error = file_path(cluster, detail, "%s.import", node);
    if (error == ERR_OK)
        error = file_path(filled, detail, "%s/node-1", cluster);
    if (error == ERR_OK)
        error = file_remove_tree(cluster, detail);
    if (error == ERR_OK)
        error = fill_cluster(import, cluster, detail);
    if (error == ERR_OK)
        error = file_rename_durably(filled, node, detail);
    (void)!file_remove_tree(cluster, NULL); // the next import tries again
    loading_server_stop(loading);
    return error;
}

enum err first_import_run(const struct first_import *import, const struct volumes *volumes,
                          bool is_alone, struct errmsg *detail)
{
    if (volumes_is_used(volumes->node))
        return ERR_OK;
    if (is_absent(import->open_errno))
        return import->users_path != NULL ? import_redis_file(import, volumes->node, detail)
                                          : ERR_OK;
    if (import->open_errno != 0)
        return errmsg_set(detail, ERR_DENIED, "user %u cannot read %.300s: %s", (unsigned)geteuid(),
                          import->path, strerror(import->open_errno));
    if (!is_alone)
        return errmsg_set(detail, ERR_INVALID,
                          "only a single node imports %.300s by itself; rename it, and run "
                          "'brusio import FILE' once the cluster has formed",
                          import->path);
    // The file may be a leftover, or the command may have changed together with the image.
    if (!import->is_expected)
        return errmsg_set(detail, ERR_INVALID,
                          "%.300s is an append-only file, but the command does not enable it. To "
                          "import it, add '--appendonly yes'. If it is outdated, remove it",
                          import->path);
    return import_redis_file(import, volumes->node, detail);
}
