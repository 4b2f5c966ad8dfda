#include "prog/brusiod/author_key.h"

#include "adapter/os/file_note.h"
#include "base/log.h"
#include "people/registry.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

#define AUTHOR_KEY_NAME "author.key"

enum { PATH_BYTES_MAX = 4096 };

static enum err io_error(const char *what, const char *path, struct errmsg *detail)
{
    return errmsg_set(detail, ERR_IO, "cannot %s %s: %s", what, path, strerror(errno));
}

static enum err read_key(int fd, const char *path, struct signing_secret *out,
                         struct errmsg *detail)
{
    uint8_t bytes[SIGNING_SECRET_BYTES + 1];
    ssize_t length = read(fd, bytes, sizeof bytes);
    if (length < 0)
        return io_error("read", path, detail);
    if (length != SIGNING_SECRET_BYTES)
        return errmsg_set(detail, ERR_CORRUPT,
                          "%s is not a %u-byte signing key: restore it from a backup, or remove it "
                          "to create a new author identity",
                          path, SIGNING_SECRET_BYTES);
    memcpy(out->bytes, bytes, SIGNING_SECRET_BYTES);
    return ERR_OK;
}

static enum err write_key(const char *directory, const char *name, const struct signing_secret *key,
                          struct errmsg *detail)
{
    enum err error = file_note_replace_in(directory, name, slice_of(key->bytes, sizeof key->bytes));
    return error == ERR_OK ? ERR_OK
                           : errmsg_set(detail, error, "cannot write %s/%s: %s", directory, name,
                                        err_sentence(error));
}

static enum err make_key(const char *directory, struct signing_secret *out, struct errmsg *detail)
{
    if (getrandom(out->bytes, sizeof out->bytes, 0) != (ssize_t)sizeof out->bytes)
        return errmsg_set(detail, ERR_IO, "cannot get random bytes from the system: %s",
                          strerror(errno));
    return write_key(directory, AUTHOR_KEY_NAME, out, detail);
}

enum err author_key_open(const char *directory, struct signing_secret *out, struct errmsg *detail)
{
    char path[PATH_BYTES_MAX];
    if ((size_t)snprintf(path, sizeof path, "%s/" AUTHOR_KEY_NAME, directory) >= sizeof path)
        return errmsg_set(detail, ERR_TOO_LARGE, "the directory path %s is too long", directory);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT)
        return io_error("open", path, detail);
    if (fd < 0)
        return make_key(directory, out, detail);
    enum err error = read_key(fd, path, out, detail);
    close(fd);
    return error;
}

static void replace_key(const char *directory, struct signing_secret *key, struct slice restored)
{
    struct errmsg detail;
    enum err error = write_key(directory, AUTHOR_KEY_NAME ".old", key, &detail);
    memcpy(key->bytes, restored.bytes, sizeof key->bytes);
    if (error == ERR_OK && write_key(directory, AUTHOR_KEY_NAME, key, &detail) == ERR_OK)
        log_line(LOG_INFO,
                 "restored %s/" AUTHOR_KEY_NAME
                 " from the backup; the previous key is in %s/" AUTHOR_KEY_NAME ".old",
                 directory, directory);
    else
        log_line(LOG_WARNING, "the backup's author key lasts only until this node stops: %s",
                 detail.text);
}

void author_key_follow_restore(const char *directory, const struct cluster_map *map,
                               struct registry *registry, uint64_t *checked_epoch,
                               struct signing_secret *key)
{
    struct buf value;
    struct signing_secret passed;
    if (registry_take_author(registry, &passed) && memcmp(&passed, key, sizeof passed) != 0)
        replace_key(directory, key, slice_of(&passed, sizeof passed));
    // A restore changes the map after it has stored the key.
    if (map == NULL || map->epoch == *checked_epoch)
        return;
    enum err error =
        registry_entry(registry, entry_key_of(ENTRY_AUTHOR, slice_of(NULL, 0)), &value);
    if (error != ERR_UNAVAILABLE)
        *checked_epoch = map->epoch;
    if (error == ERR_OK && value.length == sizeof key->bytes &&
        memcmp(value.bytes, key->bytes, value.length) != 0)
        replace_key(directory, key, buf_slice(&value));
    buf_release(&value);
}
