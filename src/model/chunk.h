// A part of a collection's contents, as backups store it. Chunks do not depend on the layout of
// pages, so equal collections have the same items in any cluster.
//
//   chunk   is_last:u8  position:varint  series:u64  seed:u64  item...
//   item    part:u8  key:counted  value:counted
//
// The decoders accept any bytes, and set the cursor's `failed` flag if they are malformed.
#ifndef BRUSIO_MODEL_CHUNK_H
#define BRUSIO_MODEL_CHUNK_H

#include "model/record.h"

// The limit on the key and the value of one item together.
#define CHUNK_ITEM_BYTES_MAX (VALUE_BYTES_MAX + (64u << 10))
#define CHUNK_BYTES_MAX (CHUNK_ITEM_BYTES_MAX + 64)
// The value of chunk_item.part for the item that holds the collection's metadata.
#define CHUNK_METADATA 255
// The value of chunk_item.part for the expiry time of a hash's field, which must come after the
// field itself. The key is the field, and the value is a Unix time in milliseconds (8 bytes).
#define CHUNK_FIELD_EXPIRY 1
// The latest expiry time of a field, as in Redis.
#define FIELD_EXPIRY_MS_MAX ((UINT64_C(1) << 46) - 1)

// A long string has one item for each piece of this size. The item's key is an offset (8 bytes),
// and its value holds the bytes from there on. Bytes that no item covers are zeros.
#define CHUNK_PIECE_BYTES 512000u

struct chunk_header {
    bool is_last;
    uint64_t position; // the number of items in the earlier chunks of the collection
    uint64_t series;   // identifies the collection: a hash that is the same in all of its chunks
    uint64_t seed;     // the seed of the hash function that orders the items, or 0
};

// An entry of one of the collection's trees (core/tree/collection.h). The index of a sorted set and
// the schedule of a hash are left out.
struct chunk_item {
    uint8_t part; // index of the collection's tree that has the item, or CHUNK_METADATA
    struct slice key;
    struct slice value;
};

// Returns the item for the piece of a long string at `offset`, without the zeros at its ends. The
// string's last byte is always kept. The result points into `piece` and `key`.
struct chunk_item chunk_piece(struct slice piece, uint64_t offset, bool is_last, uint8_t key[8]);

void chunk_append_header(struct buf *out, const struct chunk_header *header);
void chunk_append_item(struct buf *out, const struct chunk_item *item);

struct chunk_header chunk_read_header(struct cursor *in);
// Decodes the next item of a chunk. Returns false at the end, or if the bytes are malformed. The
// slices in `out` point into the input.
bool chunk_next_item(struct cursor *in, struct chunk_item *out);

// Appends one chunk with the items of both. Returns false, and appends nothing, unless `second`
// directly follows `first` in the same series.
bool chunk_merge(struct buf *out, struct slice first, struct slice second);

#endif
