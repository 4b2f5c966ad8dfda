#include "app/annotations/annotation_content.h"

#include "base/sha256.h"

uint64_t annotation_content_hash(const struct annotation *annotation)
{
    struct buf bytes;
    buf_init(&bytes, 2 * (size_t)ANNOTATION_VALUE_BYTES_MAX);
    buf_append_counted(&bytes, annotation->link);
    buf_append_counted(&bytes, annotation->text);
    buf_append_u8(&bytes, annotation->has_rating ? annotation->rating : UINT8_MAX);
    buf_append(&bytes, &annotation->replies_to, sizeof annotation->replies_to);
    for (unsigned i = 0; i < annotation->tag_count; i++)
        buf_append_counted(&bytes, annotation->tags[i]);
    struct sha256 hash = sha256_of(buf_slice(&bytes));
    struct cursor in = cursor_of(slice_of(hash.bytes, sizeof hash.bytes));
    buf_release(&bytes);
    return cursor_u64_be(&in);
}
