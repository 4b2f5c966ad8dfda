#include "app/annotations/amule/mule_files.h"

#include "app/annotations/amule/opinion.h"
#include "base/check.h"
#include "base/utf8.h"
#include "json/members.h"

#include <stdlib.h>

enum { LINK_ROOM_BYTES = 256 * 1024, IDENTITY_ROOM_BYTES = ED2K_IDENTITY_BYTES_MAX + 1 };

// Returns the text as a new JSON string, with invalid UTF-8 replaced by '?'.
static json_t *mended(struct slice text)
{
    char *copy = memory_new(text.length + 1);
    if (text.length > 0)
        memcpy(copy, text.bytes, text.length);
    copy[text.length] = '\0';
    utf8_mend(copy);
    json_t *string = json_string(copy);
    free(copy);
    return string;
}

void mule_files_add(json_t *files, const struct mule_file *file)
{
    struct ed2k ed2k = {.size_bytes = file->size_bytes};
    struct buf identity;
    struct buf link;
    if (file->size_bytes == 0 || file->name.length == 0)
        return;
    memcpy(ed2k.hash, file->hash, sizeof ed2k.hash);
    buf_init(&identity, IDENTITY_ROOM_BYTES);
    ed2k_identify(&ed2k, &identity);
    buf_append_u8(&identity, 0);
    const char *key = (const char *)identity.bytes;
    buf_init(&link, LINK_ROOM_BYTES);
    ed2k_append_link(&link, file->name, file->size_bytes, file->hash);
    bool has_better =
        !file->shared && json_is_true(json_object_get(json_object_get(files, key), "shared"));
    if (!link.overflown && !has_better) {
        json_t *object = opinion_new(file->comment, file->rating);
        members_put(object, "link", members_new_string("", buf_slice(&link)));
        members_put(object, "name", mended(file->name));
        members_put(object, "shared", json_boolean(file->shared));
        members_put(files, key, object);
    }
    buf_release(&link);
    buf_release(&identity);
}

void mule_files_hash(const char *identity, uint8_t out[ED2K_HASH_BYTES])
{
    struct ed2k ed2k;
    struct link_fault fault;
    CHECK(ed2k_parse(slice_of_text(identity), &ed2k, &fault) == ERR_OK);
    memcpy(out, ed2k.hash, sizeof ed2k.hash);
}
