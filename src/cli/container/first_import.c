#include "cli/container/first_import.h"

#include "base/check.h"
#include "base/log.h"
#include "cli/container/programs.h"
#include "cli/keyfile/key_report.h"
#include "json/members.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { HEADER_BYTES = 512 };

// --- the files of Redis

static void note_log(struct first_import *import, int directory, const char *name)
{
    struct stat status;
    if (fstatat(directory, name, &status, 0) == 0 && S_ISREG(status.st_mode) &&
        status.st_size > 0 && status.st_mtime >= import->log_written_s)
        import->log_written_s = status.st_mtime > 0 ? status.st_mtime : 1;
}

static enum err find_logs(struct first_import *import, const char *directory,
                          const struct redis_files *files, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    enum err error = file_path(path, detail, "%s/%s", directory, files->log);
    if (error != ERR_OK)
        return error;
    note_log(import, AT_FDCWD, path);
    error = file_path(path, detail, "%s/%s", directory, files->log_directory);
    DIR *parts = error == ERR_OK ? opendir(path) : NULL;
    if (parts == NULL) {
        if (error == ERR_OK && errno == EACCES && access(path, F_OK) == 0)
            import->log_written_s = time(NULL); // it cannot be ruled out
        return error;
    }
    for (const struct dirent *entry; (entry = readdir(parts)) != NULL;)
        note_log(import, dirfd(parts), entry->d_name);
    closedir(parts);
    return ERR_OK;
}

enum err first_import_open(struct first_import *import, const char *directory,
                           const struct redis_files *files, struct errmsg *detail)
{
    *import = (struct first_import){.snapshot = -1};
    enum err error = file_path(import->path, detail, "%s/%s", directory, files->snapshot);
    if (error != ERR_OK)
        return error;
    import->snapshot = open(import->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    import->open_errno = import->snapshot < 0 ? errno : 0;
    return find_logs(import, directory, files, detail);
}

void first_import_release(struct first_import *import)
{
    if (import->snapshot >= 0)
        close(import->snapshot);
}

// Returns the time at which Redis began the snapshot, or 0 if it is unknown. The file's own time is
// later, and clients may have written in between. The field is an auxiliary one near the start,
// whose value is a 32-bit integer.
static time_t snapshot_time_s(int snapshot)
{
    static const char field[] = "\xfa\x05"
                                "ctime\xc2";
    uint8_t header[HEADER_BYTES];
    ssize_t length = pread(snapshot, header, sizeof header, 0);
    const uint8_t *at =
        length > 4 ? memmem(header, (size_t)length - 4, field, sizeof field - 1) : NULL;
    if (at == NULL)
        return 0;
    at += sizeof field - 1;
    return (time_t)at[0] | (time_t)at[1] << 8 | (time_t)at[2] << 16 | (time_t)at[3] << 24;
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
    if (programs_run(arguments, &setup) == 0 && fseek(output, 0, SEEK_SET) == 0)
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

static enum err fill_cluster(const struct first_import *import, const char *cluster,
                             struct errmsg *detail)
{
    const char *const start[] = {"brusio", "--json",    "--dir",         cluster, "cluster",
                                 "start",  "--nodes=1", "--http-port=0", NULL};
    const char *const load[] = {"brusio", "--json", "--dir", cluster, "import", "-", NULL};
    const char *const stop[] = {"brusio", "--json", "--dir", cluster, "cluster", "stop", NULL};
    if (!control_cluster(start))
        return errmsg_set(detail, ERR_UNAVAILABLE, "cannot start a temporary node for the import");
    json_t *result = run_brusio(load, import->snapshot);
    bool has_all = is_complete(result);
    json_decref(result);
    enum err error =
        has_all && import->limit_bytes > 0 ? check_size_limit(import, cluster, detail) : ERR_OK;
    if (!control_cluster(stop))
        return errmsg_set(detail, ERR_UNAVAILABLE, "cannot stop the temporary node of the import");
    return has_all ? error
                   : errmsg_set(detail, ERR_INVALID,
                                "cannot import all of %.200s, for the reasons above. To start "
                                "without it, rename the file; 'brusio import FILE' then copies the "
                                "keys that it can",
                                import->path);
}

static enum err import_snapshot(const struct first_import *import, const char *node,
                                struct errmsg *detail)
{
    char cluster[FILE_PATH_BYTES_MAX];
    char filled[FILE_PATH_BYTES_MAX];
    struct loading_server *loading = loading_server_start(&import->loading);
    log_line(LOG_INFO, "importing %s; Redis clients get LOADING meanwhile", import->path);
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
    bool has_snapshot = import->open_errno != ENOENT && import->open_errno != ENOTDIR;
    if (volumes_is_used(volumes->node))
        return ERR_OK;
    if (has_snapshot && import->snapshot < 0)
        return errmsg_set(detail, ERR_DENIED, "user %u cannot read %.300s: %s", (unsigned)geteuid(),
                          import->path, strerror(import->open_errno));
    if (import->log_written_s != 0 && import->log_written_s >= snapshot_time_s(import->snapshot))
        return errmsg_set(
            detail, ERR_INVALID,
            "the append-only file of Redis may have writes that are not in %.150s. Start Redis on "
            "this volume once more, stop its clients, wait two seconds, run 'redis-cli shutdown "
            "save', and then start this image again. To start without keys, remove Redis's files",
            import->path);
    if (has_snapshot && !is_alone)
        return errmsg_set(detail, ERR_INVALID,
                          "only a single node imports %.300s by itself; rename the file, and run "
                          "'brusio import FILE' once the cluster has formed",
                          import->path);
    return has_snapshot ? import_snapshot(import, volumes->node, detail) : ERR_OK;
}
