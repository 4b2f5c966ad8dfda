#include "app/annotations/cli/annotation_spool.h"

#include "base/check.h"
#include "base/utc_time.h"
#include "cli/util/file.h"
#include "json/members.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum { ITEMS_MAX = 50000000 };

struct sort_key {
    uint64_t time_ms;
    uint64_t offset; // byte offset of the annotation in the temporary file
    uint32_t length;
    uint8_t rank; // rating + 1; 0 if unrated or if the listing is not sorted by rating
    struct annotation_id id;
};

static enum err fail_io(struct errmsg *detail)
{
    return errmsg_set(detail, ERR_IO,
                      "cannot sort the listing in a temporary file: %s; set TMPDIR to a writable "
                      "directory with free space",
                      strerror(errno));
}

enum err annotation_spool_open(struct annotation_spool *spool, enum annotation_sort sort,
                               bool ascending, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    const char *directory = getenv("TMPDIR");
    *spool = (struct annotation_spool){.sort = sort, .ascending = ascending};
    buf_init(&spool->keys, ITEMS_MAX * sizeof(struct sort_key));
    enum err e = file_path(path, detail, "%s/brusio-XXXXXX",
                           directory != NULL && directory[0] != '\0' ? directory : "/tmp");
    if (e != ERR_OK)
        return e;
    int descriptor = mkstemp(path);
    if (descriptor < 0)
        return fail_io(detail);
    unlink(path);
    spool->file = fdopen(descriptor, "w+");
    CHECK(spool->file != NULL);
    return ERR_OK;
}

void annotation_spool_close(struct annotation_spool *spool)
{
    if (spool->file != NULL)
        fclose(spool->file);
    buf_release(&spool->keys);
}

enum err annotation_spool_add(struct annotation_spool *spool, const json_t *item,
                              struct errmsg *detail)
{
    const char *time = spool->sort == ANNOTATION_SORT_CREATED ? "created" : "modified";
    const json_t *rating = json_object_get(item, "rating");
    struct sort_key key = {.offset = spool->file_bytes};
    if (annotation_id_parse(members_slice(item, "id"), &key.id) != ERR_OK ||
        utc_time_parse(members_slice(item, time), &key.time_ms) != ERR_OK)
        return errmsg_set(detail, ERR_CORRUPT, "the server's reply has a malformed annotation");
    if (spool->sort == ANNOTATION_SORT_RATING && json_is_integer(rating))
        key.rank = (uint8_t)(json_integer_value(rating) + 1);
    char *text = json_dumps(item, JSON_COMPACT);
    CHECK(text != NULL);
    key.length = (uint32_t)strlen(text);
    enum err e = fwrite(text, key.length, 1, spool->file) == 1 ? ERR_OK : fail_io(detail);
    free(text);
    buf_append(&spool->keys, &key, sizeof key);
    if (spool->keys.overflown)
        return errmsg_set(detail, ERR_TOO_LARGE,
                          "cannot sort more than %d annotations: add a filter", ITEMS_MAX);
    spool->file_bytes += key.length;
    spool->count++;
    return e;
}

static int compare_keys(const void *left, const void *right)
{
    const struct sort_key *a = left;
    const struct sort_key *b = right;
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    if (a->time_ms != b->time_ms)
        return a->time_ms < b->time_ms ? -1 : 1;
    int order = memcmp(&a->id, &b->id, sizeof a->id);
    return order != 0 ? order : (a->offset > b->offset) - (a->offset < b->offset);
}

void annotation_spool_sort(struct annotation_spool *spool)
{
    if (spool->count > 0)
        qsort(spool->keys.bytes, spool->count, sizeof(struct sort_key), compare_keys);
}

enum err annotation_spool_get(struct annotation_spool *spool, size_t position, json_t **item,
                              struct errmsg *detail)
{
    struct sort_key key;
    CHECK(position < spool->count);
    size_t index = spool->ascending ? position : spool->count - 1 - position;
    memcpy(&key, spool->keys.bytes + index * sizeof key, sizeof key);
    char *text = memory_new(key.length);
    bool is_read = fflush(spool->file) == 0 && pread(fileno(spool->file), text, key.length,
                                                     (off_t)key.offset) == (ssize_t)key.length;
    *item = is_read ? json_loadb(text, key.length, JSON_ALLOW_NUL, NULL) : NULL;
    enum err e = *item != NULL ? ERR_OK : fail_io(detail);
    free(text);
    return e;
}
