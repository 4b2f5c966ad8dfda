#include "app/annotations/author_name.h"

#include "app/annotations/annotation.h"
#include "base/text.h"

// The first byte of an encoded display name. An encoded annotation starts with its format version,
// which is smaller than this byte, so a name cannot be mistaken for an annotation.
enum { MARK = 'N' };
_Static_assert(MARK > ANNOTATION_FORMAT, "the first byte is not an annotation version");

enum err author_name_check(struct slice name, struct errmsg *problem)
{
    size_t at;
    const char *reason;
    if (name.length > AUTHOR_NAME_BYTES_MAX)
        return errmsg_set(problem, ERR_TOO_LARGE, "the name is too long: at most %u bytes",
                          AUTHOR_NAME_BYTES_MAX);
    if (name.length == 0)
        return errmsg_set(problem, ERR_INVALID,
                          "the name is empty: use DELETE to remove your name");
    if (!text_is_clean(name, "", &at, &reason))
        return errmsg_set(problem, ERR_INVALID, "the name is invalid at byte %zu: %s", at, reason);
    if (name.bytes[0] == ' ' || name.bytes[name.length - 1] == ' ')
        return errmsg_set(problem, ERR_INVALID, "the name begins or ends with a space");
    return ERR_OK;
}

struct annotation_id author_name_id(const uint8_t author[ANNOTATION_AUTHOR_BYTES])
{
    struct annotation_id id = {.number = {0}};
    memcpy(id.author, author, sizeof id.author);
    return id;
}

void author_name_encode(struct buf *out, struct slice name)
{
    buf_append_u8(out, MARK);
    buf_append_slice(out, name);
}

enum err author_name_decode(struct slice value, struct slice *name)
{
    if (value.length == 0 || value.bytes[0] != MARK)
        return ERR_INVALID;
    *name = slice_of(value.bytes + 1, value.length - 1);
    return author_name_check(*name, NULL) == ERR_OK ? ERR_OK : ERR_INVALID;
}
