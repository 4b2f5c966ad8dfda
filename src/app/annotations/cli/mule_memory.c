#include "app/annotations/cli/mule_memory.h"

#include "app/annotations/amule/opinion.h"
#include "base/check.h"
#include "base/sha256.h"
#include "base/text.h"
#include "json/members.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MEMORY_BYTES_MAX = 256 * 1024 * 1024, NAME_BYTES = 8 };

// Creates the parent directories of `path`.
static enum err create_parents(const char *path, struct errmsg *detail)
{
    char part[FILE_PATH_BYTES_MAX];
    for (const char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        size_t length = (size_t)(slash - path);
        memcpy(part, path, length);
        part[length] = '\0';
        if (mkdir(part, 0700) != 0 && errno != EEXIST)
            return errmsg_set(detail, ERR_IO, "cannot create %.300s: %s", part, strerror(errno));
    }
    return ERR_OK;
}

static enum err find_path(struct mule_memory *memory, const char *const names[3],
                          struct errmsg *detail)
{
    const char *state = getenv("XDG_STATE_HOME");
    const char *home = getenv("HOME");
    bool has_state = state != NULL && state[0] == '/';
    struct slice pieces[6];
    struct buf name;
    if (!has_state && (home == NULL || home[0] != '/'))
        return errmsg_set(
            detail, ERR_INVALID,
            "HOME is not set: set it or XDG_STATE_HOME, so that the sync state can be saved");
    for (size_t i = 0; i < 3; i++) {
        pieces[2 * i] = slice_of_text(names[i]);
        pieces[2 * i + 1] = slice_of("\n", 1);
    }
    struct sha256 sum = sha256_of_pieces(pieces, 6);
    buf_init(&name, (size_t)2 * NAME_BYTES);
    text_append_hex(&name, slice_of(sum.bytes, NAME_BYTES));
    enum err e =
        file_path(memory->path, detail, "%s%s/brusio/amule/%.*s.json", has_state ? state : home,
                  has_state ? "" : "/.local/state", (int)name.length, (const char *)name.bytes);
    buf_release(&name);
    return e == ERR_OK ? create_parents(memory->path, detail) : e;
}

static enum err lock(struct mule_memory *memory, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    enum err e = file_path(path, detail, "%s.lock", memory->path);
    if (e != ERR_OK)
        return e;
    memory->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (memory->lock < 0)
        return errmsg_set(detail, ERR_IO, "cannot open %.300s: %s", path, strerror(errno));
    if (flock(memory->lock, LOCK_EX | LOCK_NB) != 0)
        return errmsg_set(detail, ERR_LOCKED,
                          "another 'brusio amule sync' is running for this aMule and channel");
    return ERR_OK;
}

static enum err load(struct mule_memory *memory, struct errmsg *detail)
{
    struct buf bytes;
    buf_init(&bytes, MEMORY_BYTES_MAX);
    enum err e = file_read(&bytes, memory->path, detail);
    if (e == ERR_NOT_FOUND) {
        memory->files = json_object();
        e = ERR_OK;
    } else if (e == ERR_OK) {
        memory->files = json_loadb((const char *)bytes.bytes, bytes.length, 0, NULL);
    }
    buf_release(&bytes);
    if (e == ERR_OK && !json_is_object(memory->files))
        e = errmsg_set(detail, ERR_CORRUPT,
                       "%.300s is damaged: remove it, and the next run will rebuild the sync state",
                       memory->path);
    return e;
}

enum err mule_memory_open(struct mule_memory *memory, const char *const names[3],
                          struct errmsg *detail)
{
    *memory = (struct mule_memory){.lock = -1};
    enum err e = find_path(memory, names, detail);
    if (e == ERR_OK)
        e = lock(memory, detail);
    return e == ERR_OK ? load(memory, detail) : e;
}

void mule_memory_release(struct mule_memory *memory)
{
    json_decref(memory->files);
    if (memory->lock >= 0)
        close(memory->lock);
    *memory = (struct mule_memory){.lock = -1};
}

enum err mule_memory_save(const struct mule_memory *memory, struct errmsg *detail)
{
    char *text = json_dumps(memory->files, JSON_COMPACT | JSON_SORT_KEYS);
    CHECK(text != NULL);
    enum err e = file_write(memory->path, slice_of_text(text), 0600, detail);
    free(text);
    return e;
}

const json_t *mule_memory_of(const struct mule_memory *memory, const char *identity,
                             const char *side)
{
    return json_object_get(json_object_get(memory->files, identity), side);
}

void mule_memory_set(struct mule_memory *memory, const char *identity, const json_t *amule,
                     const json_t *note)
{
    if (opinion_is_same(amule, NULL) && opinion_is_same(note, NULL)) {
        json_object_del(memory->files, identity);
        return;
    }
    members_put(
        memory->files, identity,
        json_pack("{s{sO,sO},s{sO,sO}}", "amule", "comment", json_object_get(amule, "comment"),
                  "rating", json_object_get(amule, "rating"), "note", "comment",
                  json_object_get(note, "comment"), "rating", json_object_get(note, "rating")));
}
