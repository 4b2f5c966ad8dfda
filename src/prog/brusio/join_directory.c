#include "prog/brusio/join_directory.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define PEER_PREFIX "guest-"

static const char *environment(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

enum err join_directory_of_user(const char *variable, const char *fallback, const char *rest,
                                char out[FILE_PATH_BYTES_MAX], struct errmsg *detail)
{
    const char *base = environment(variable);
    const char *home = environment("HOME");
    if (base != NULL)
        return file_path(out, detail, "%s/%s", base, rest);
    if (home != NULL)
        return file_path(out, detail, "%s/%s/%s", home, fallback, rest);
    return errmsg_set(detail, ERR_INVALID, "cannot find your home directory: set HOME or %s",
                      variable);
}

static enum err find_parent(char out[FILE_PATH_BYTES_MAX], struct errmsg *detail)
{
    return join_directory_of_user("XDG_DATA_HOME", ".local/share", "brusio", out, detail);
}

enum err join_directory_default(const struct signing_key *authority, char out[FILE_PATH_BYTES_MAX],
                                struct errmsg *detail)
{
    char parent[FILE_PATH_BYTES_MAX];
    const uint8_t *id = authority->bytes;
    enum err e = find_parent(parent, detail);
    return e == ERR_OK ? file_path(out, detail, "%s/" PEER_PREFIX "%02x%02x%02x%02x", parent, id[0],
                                   id[1], id[2], id[3])
                       : e;
}

// A join that failed leaves a directory without cluster.json.
static bool holds_peer(const char *parent, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];
    return strncmp(name, PEER_PREFIX, strlen(PEER_PREFIX)) == 0 &&
           file_path(path, NULL, "%s/%s/cluster.json", parent, name) == ERR_OK &&
           access(path, F_OK) == 0;
}

enum err join_directory_find(char out[FILE_PATH_BYTES_MAX], struct errmsg *detail)
{
    char parent[FILE_PATH_BYTES_MAX];
    unsigned count = 0;
    enum err e = find_parent(parent, detail);
    DIR *entries = e == ERR_OK ? opendir(parent) : NULL;
    for (const struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;)
        if (holds_peer(parent, entry->d_name) && count++ == 0)
            e = file_path(out, detail, "%s/%s", parent, entry->d_name);
    if (entries != NULL)
        closedir(entries);
    if (e != ERR_OK || count == 1)
        return e;
    if (count == 0)
        return errmsg_set(detail, ERR_INVALID,
                          "specify an invitation link, or the peer's directory with --dir DIR");
    return errmsg_set(detail, ERR_INVALID, "%.300s holds %u guest peers: choose one with --dir DIR",
                      parent, count);
}

enum err join_directory_make(char *path, struct errmsg *detail)
{
    for (char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        *end = '\0';
        (void)mkdir(path, 0700);
        *end = '/';
    }
    return mkdir(path, 0700) == 0 || errno == EEXIST
               ? ERR_OK
               : errmsg_set(detail, ERR_IO, "cannot create the directory %.300s: %s", path,
                            strerror(errno));
}
