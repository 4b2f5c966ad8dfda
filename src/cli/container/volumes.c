#include "cli/container/volumes.h"

#include "base/log.h"
#include "cli/container/programs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    MOUNTINFO_BYTES_MAX = 16 << 20,
    VOLUME_ID_DIGITS = 64,
    SECRET_RANDOM_BYTES = 32,
    GROUPS_MAX = 1024
};

static const char *const secrets[] = {"token", "key"};

// --- mounts

// Docker, Podman and containerd name an anonymous volume with a random ID.
static bool is_anonymous(const char *source)
{
    const char *at = strstr(source, "/volumes/");
    return at != NULL && strspn(at + strlen("/volumes/"), "0123456789abcdef") == VOLUME_ID_DIGITS;
}

enum mount_kind volumes_find_mount(const char *mountinfo, const char *path)
{
    enum mount_kind kind = MOUNT_NONE;
    size_t longest = strlen("/") + 1;
    for (const char *line = mountinfo; line != NULL; line = strchr(line + 1, '\n')) {
        char source[FILE_PATH_BYTES_MAX];
        char point[FILE_PATH_BYTES_MAX];
        if (sscanf(line, "%*s %*s %*s %4095s %4095s", source, point) != 2)
            break;
        size_t length = strlen(point);
        if (length < longest || strncmp(path, point, length) != 0 ||
            (path[length] != '/' && path[length] != '\0'))
            continue;
        longest = length;
        kind = is_anonymous(source) ? MOUNT_ANONYMOUS : MOUNT_CHOSEN;
    }
    return kind;
}

// Leaves an empty string if the file cannot be read. The caller releases `out`.
static void read_mountinfo(struct buf *out)
{
    buf_init(out, MOUNTINFO_BYTES_MAX);
    if (file_read(out, "/proc/self/mountinfo", NULL) != ERR_OK)
        buf_clear(out);
    buf_append_u8(out, 0);
}

static enum mount_kind mount_of(const char *directory)
{
    struct buf text;
    char *path = realpath(directory, NULL);
    read_mountinfo(&text);
    enum mount_kind kind =
        path != NULL ? volumes_find_mount((const char *)text.bytes, path) : MOUNT_NONE;
    buf_release(&text);
    free(path);
    return kind;
}

static bool is_writable_mount(const char *directory)
{
    struct statvfs system;
    return mount_of(directory) != MOUNT_NONE && statvfs(directory, &system) == 0 &&
           (system.f_flag & ST_RDONLY) == 0;
}

// --- finding the directory of Redis

static bool has_entry(const char *directory, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];
    return file_path(path, NULL, "%s/%s", directory, name) == ERR_OK && access(path, F_OK) == 0;
}

static bool has_redis_files(const char *directory, const struct redis_files *files)
{
    return has_entry(directory, files->snapshot) || has_entry(directory, files->log) ||
           has_entry(directory, files->log_directory);
}

// A volume that the user has mounted counts more than a node in an anonymous one. Among several,
// the contents decide, because the anonymous volumes of some engines cannot be told from others.
static int rank_candidate(const char *directory)
{
    enum { NOT_MOUNTED, MOUNTED, HAS_REDIS_FILES, HAS_NODE };
    if (mount_of(directory) != MOUNT_CHOSEN)
        return NOT_MOUNTED;
    if (has_entry(directory, "brusio"))
        return HAS_NODE;
    return has_redis_files(directory, &redis_default_files) ? HAS_REDIS_FILES : MOUNTED;
}

void volumes_find_redis(const char *candidates, char out[FILE_PATH_BYTES_MAX])
{
    int best_rank = -1;
    for (const char *at = candidates; *at != '\0'; at += *at == ':') {
        char directory[FILE_PATH_BYTES_MAX];
        int length = (int)strcspn(at, ":");
        snprintf(directory, sizeof directory, "%.*s", length, at);
        at += length;
        int rank = rank_candidate(directory);
        if (rank > best_rank) {
            best_rank = rank;
            memcpy(out, directory, sizeof directory);
        }
    }
}

bool volumes_find_stray_files(const struct volumes *volumes, char out[FILE_PATH_BYTES_MAX])
{
    struct buf text;
    bool is_found = false;
    if (volumes_is_used(volumes->node) || mount_of(volumes->home) == MOUNT_CHOSEN ||
        has_redis_files(volumes->redis, volumes->files))
        return false;
    read_mountinfo(&text);
    const char *line = (const char *)text.bytes;
    for (; !is_found && line != NULL && sscanf(line, "%*s %*s %*s %*s %4095s", out) == 1;
         line = strchr(line + 1, '\n'))
        is_found = has_redis_files(out, volumes->files);
    buf_release(&text);
    return is_found;
}

// --- choosing the home

bool volumes_is_used(const char *directory)
{
    DIR *listing = opendir(directory);
    bool is_used = listing == NULL && errno != ENOENT;
    for (const struct dirent *entry;
         listing != NULL && !is_used && (entry = readdir(listing)) != NULL;)
        is_used = entry->d_name[0] != '.' && strcmp(entry->d_name, "lost+found") != 0;
    if (listing != NULL)
        closedir(listing);
    return is_used;
}

static bool has_regular_file(const char *directory, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];
    struct stat status;
    return file_path(path, NULL, "%s/%s", directory, name) == ERR_OK && lstat(path, &status) == 0 &&
           S_ISREG(status.st_mode);
}

// The copy appears at once, so an interrupted move starts again.
static enum err move_home(const struct volumes *volumes, struct errmsg *detail)
{
    char contents[FILE_PATH_BYTES_MAX];
    char copy[FILE_PATH_BYTES_MAX];
    log_line(LOG_WARNING, "moving the node from the anonymous volume at %s to %s", volumes->own,
             volumes->home);
    enum err error = file_path(contents, detail, "%s/.", volumes->own);
    if (error == ERR_OK)
        error = file_path(copy, detail, "%s.new", volumes->home);
    if (error == ERR_OK)
        error = file_remove_tree(copy, detail);
    if (error == ERR_OK &&
        programs_run((const char *const[]){"cp", "-a", contents, copy, NULL}, NULL) != 0)
        error = errmsg_set(detail, ERR_IO, "cannot copy %.200s to %.200s", volumes->own, copy);
    if (error == ERR_OK)
        error = file_rename_durably(copy, volumes->home, detail);
    return error == ERR_OK ? file_remove_tree(volumes->node, detail) : error;
}

static enum err choose_home(struct volumes *volumes, struct errmsg *detail)
{
    char own_node[FILE_PATH_BYTES_MAX];
    bool is_used = volumes_is_used(volumes->node) || has_regular_file(volumes->own, "token");
    enum err error = file_path(own_node, detail, "%s/node", volumes->own);
    if (error == ERR_OK)
        error = file_path(volumes->home, detail, "%s", volumes->own);
    if (error != ERR_OK || strcmp(volumes->node, own_node) != 0 ||
        !is_writable_mount(volumes->redis))
        return error;
    if (mount_of(volumes->own) == MOUNT_CHOSEN && mount_of(volumes->redis) == MOUNT_ANONYMOUS &&
        !has_entry(volumes->redis, "brusio"))
        return ERR_OK;
    if (is_used && mount_of(volumes->own) != MOUNT_ANONYMOUS) {
        log_line(LOG_WARNING, "the node stays in %s, and does not use the volume at %s",
                 volumes->own, volumes->redis);
        return ERR_OK;
    }
    error = file_path(volumes->home, detail, "%s/brusio", volumes->redis);
    if (error == ERR_OK && is_used && !volumes_is_used(volumes->home))
        error = move_home(volumes, detail);
    return error == ERR_OK ? file_path(volumes->node, detail, "%s/node", volumes->home) : error;
}

// --- giving up root

// Returns false if the files belong to root and the image has no user.
static bool choose_owner(const struct volumes *volumes, uid_t *user, gid_t *group)
{
    bool is_own = strcmp(volumes->home, volumes->own) == 0;
    const char *const paths[] = {volumes->node, is_own ? volumes->own : volumes->redis};
    struct stat status;
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        if (stat(paths[i], &status) == 0 && status.st_uid != 0) {
            *user = status.st_uid;
            *group = status.st_gid;
            return true;
        }
    }
    const struct passwd *entry = getpwnam(volumes->user);
    if (entry == NULL)
        return false;
    *user = entry->pw_uid;
    *group = entry->pw_gid;
    return true;
}

// Root may lack the capabilities to change an owner or to enter the user's directories, so these
// two act as the user.
static void make_directory(const char *path, uid_t user, gid_t group)
{
    setfsgid(group);
    setfsuid(user);
    bool is_made = mkdir(path, S_IRWXU) == 0;
    setfsuid(0);
    setfsgid(getegid());
    if (!is_made)
        (void)mkdir(path, S_IRWXU);
}

static bool is_owned_by(const char *path, uid_t user)
{
    struct stat status;
    setfsuid(user);
    bool is_owned = stat(path, &status) == 0 && status.st_uid == user;
    setfsuid(0);
    return is_owned;
}

// Secrets and files of Redis can be read-only mounts, whose owners cannot change.
static void change_owner(const char *directory, const char *name, uid_t user, gid_t group)
{
    char owner[sizeof "4294967295:4294967295"];
    char path[FILE_PATH_BYTES_MAX];
    snprintf(owner, sizeof owner, "%u:%u", (unsigned)user, (unsigned)group);
    if (file_path(path, NULL, "%s/%s", directory, name) == ERR_OK && access(path, F_OK) == 0)
        (void)programs_run((const char *const[]){"chown", "-Rhf", owner, path, NULL}, NULL);
}

// The node must enter the directory of Redis, and replace the snapshot there. The image of Redis
// also takes over a directory of root.
static void hand_over_redis_files(const struct volumes *volumes, uid_t user, gid_t group)
{
    const struct redis_files *files = volumes->files;
    const char *const names[] = {files->snapshot, files->log, files->log_directory};
    struct stat status;
    if (stat(volumes->redis, &status) != 0)
        return;
    bool is_open = (status.st_mode & (S_IWOTH | S_IXOTH)) == (S_IWOTH | S_IXOTH);
    bool may_take = status.st_uid == 0 || (status.st_mode & S_IXOTH) == 0;
    if (status.st_uid != user && !is_open && (!may_take || chown(volumes->redis, user, group) != 0))
        return;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        change_owner(volumes->redis, names[i], user, group);
}

static bool hand_over(const struct volumes *volumes, uid_t user, gid_t group)
{
    const char *const directories[] = {volumes->own, volumes->home, volumes->node};
    if (volumes->replaces_redis)
        hand_over_redis_files(volumes, user, group);
    make_directory(volumes->home, user, group);
    make_directory(volumes->node, user, group);
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++)
        change_owner(directories[i], ".", user, group);
    return is_owned_by(volumes->node, user);
}

// Keeps the groups that the container was given with --group-add.
static bool leave_root_group(void)
{
    gid_t groups[GROUPS_MAX];
    int count = getgroups(GROUPS_MAX, groups);
    size_t kept = 0;
    for (int i = 0; i < count; i++)
        if (groups[i] != 0)
            groups[kept++] = groups[i];
    return setgroups(kept, groups) == 0;
}

static enum err give_up_root(const struct volumes *volumes, struct errmsg *detail)
{
    uid_t user;
    gid_t group;
    // Setting the groups tests for the capabilities before any file changes its owner.
    if (!choose_owner(volumes, &user, &group) || !leave_root_group() ||
        !hand_over(volumes, user, group)) {
        log_line(LOG_WARNING, "cannot change the user, so the node runs as root");
        return ERR_OK;
    }
    return setgid(group) == 0 && setuid(user) == 0
               ? ERR_OK
               : errmsg_set(detail, ERR_DENIED, "cannot become user %u: %s", (unsigned)user,
                            strerror(errno));
}

// --- secrets

static enum err create_secret(const char *path, struct errmsg *detail)
{
    char hex[2 * SECRET_RANDOM_BYTES + 1];
    if (file_size(path) > 0)
        return ERR_OK;
    (void)unlink(path); // a link into a volume that is no longer mounted
    enum err error = file_random_hex(hex, SECRET_RANDOM_BYTES, detail);
    return error == ERR_OK ? file_write(path, slice_of_text(hex), S_IRUSR | S_IWUSR, detail)
                           : error;
}

// The files in /etc/brusio are links to those in the image's volume.
static enum err prepare_secret(const struct volumes *volumes, const char *name,
                               struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    char link[FILE_PATH_BYTES_MAX];
    enum err error = file_path(path, detail, "%s/%s", volumes->home, name);
    if (error == ERR_OK)
        error = file_path(link, detail, "%s/%s", volumes->own, name);
    if (error == ERR_OK)
        error = create_secret(path, detail);
    if (error != ERR_OK || strcmp(path, link) == 0)
        return error;
    (void)unlink(link);
    return symlink(path, link) == 0
               ? ERR_OK
               : errmsg_set(detail, ERR_IO, "cannot create %.300s: %s", link, strerror(errno));
}

static enum err refuse_unwritable(const char *directory, struct errmsg *detail)
{
    const char *reason = strerror(errno);
    struct stat status = {0};
    (void)stat(directory, &status);
    return errmsg_set(detail, ERR_DENIED,
                      "user %u cannot write to %.200s: %s; run 'chown -R %u' on the mounted "
                      "directory, or start the container as its owner, with '--user %u'",
                      (unsigned)geteuid(), directory, reason, (unsigned)geteuid(),
                      (unsigned)status.st_uid);
}

enum err volumes_prepare(struct volumes *volumes, struct errmsg *detail)
{
    enum err error = choose_home(volumes, detail);
    volumes->replaces_redis |= strcmp(volumes->home, volumes->own) != 0;
    if (error == ERR_OK && geteuid() == 0)
        error = give_up_root(volumes, detail);
    if (error == ERR_OK && mkdir(volumes->home, S_IRWXU) != 0 && errno != EEXIST)
        return refuse_unwritable(volumes->redis, detail);
    if (error == ERR_OK && access(volumes->home, W_OK) != 0)
        return refuse_unwritable(volumes->home, detail);
    for (size_t i = 0; i < sizeof secrets / sizeof *secrets && error == ERR_OK; i++)
        error = prepare_secret(volumes, secrets[i], detail);
    return error;
}
