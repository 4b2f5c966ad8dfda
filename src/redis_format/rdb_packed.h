// Redis' packed arrays: ziplists, listpacks, intsets and zipmaps. An RDB file stores each as one
// string.
//
// The decoder is safe on any bytes. It reads only forwards, and ignores the back-links.
#ifndef BRUSIO_REDIS_FORMAT_RDB_PACKED_H
#define BRUSIO_REDIS_FORMAT_RDB_PACKED_H

#include "base/buf.h"
#include "base/integer.h"

// The size of the largest packed array that is read.
#define PACKED_BYTES_MAX (64u << 20)

enum packing { PACKING_NONE, PACKING_ZIPLIST, PACKING_LISTPACK, PACKING_INTSET, PACKING_ZIPMAP };

// Before Redis 8.8 and Valkey 9.1, the back-link of a listpack element of 2^14 - 1 or 2^21 - 1
// bytes had one byte more. Each server aborts at the other form, and no encoding is valid for both.
enum listpack_links { LISTPACK_LINKS_SHORT, LISTPACK_LINKS_LONG };

struct packed {
    enum packing packing;
    struct cursor in; // the remaining elements; `failed` is set if the array is malformed
    unsigned width;   // the size of each integer of an intset, in bytes
    bool is_at_value; // the next element of a zipmap is a value
    char digits[INTEGER_TEXT_BYTES_MAX];
};

// Returns an iterator over the packed array in `bytes`, which must stay valid while it is used.
struct packed packed_open(enum packing packing, struct slice bytes);

static inline bool packed_has_more(const struct packed *packed)
{
    return cursor_left(&packed->in) > 0;
}

// Returns the next element, with integers as text. The result is valid until the next call.
struct slice packed_next(struct packed *packed);
// Returns the next element as an integer. Sets `packed->in.failed` if it is not an integer.
int64_t packed_next_integer(struct packed *packed);

// Append one encoded listpack element to `elements`. listpack_write adds the header later.
void listpack_append_string(struct buf *elements, struct slice string, enum listpack_links links);
void listpack_append_integer(struct buf *elements, int64_t number);
bool listpack_string_depends_on_links(struct slice string);
// Appends the listpack that has these elements, as an RDB string.
void listpack_write(struct buf *out, struct slice elements);

#endif
