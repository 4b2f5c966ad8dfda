// One key of a strong keyspace as a backup stores it: the value, type and expiry time, without the
// version or the node that wrote it. A collection becomes one or more consecutive entries, whose
// values are chunks (chunk.h).
//
// The decoder accepts any bytes, and sets the cursor's `failed` flag if they are malformed.
#ifndef BRUSIO_MODEL_SNAPSHOT_ENTRY_H
#define BRUSIO_MODEL_SNAPSHOT_ENTRY_H

#include "base/hash.h"
#include "model/chunk.h"
#include "model/store_key.h"

// The most bytes by which an encoded entry exceeds the largest value or element in it.
#define SNAPSHOT_ENTRY_OVERHEAD_BYTES_MAX                                                          \
    (LONG_KEY_BYTES_MAX + CHUNK_BYTES_MAX - VALUE_BYTES_MAX + 32u)

struct snapshot_entry {
    uint32_t keyspace; // keyspace id in the cluster that was backed up
    uint8_t type;      // type of the value, as in struct record; 0 is a string
    uint64_t expiry_ms;
    struct slice key;
    struct slice value;
};

void snapshot_entry_append(struct buf *out, const struct snapshot_entry *entry);

// Decodes the next backup entry. Returns false at the end, or with `in->failed` set for malformed
// bytes. The entry's slices point into the input.
bool snapshot_entry_next(struct cursor *in, struct snapshot_entry *out);

// Returns the header of the entry's chunk. Any other entry counts as a first and last chunk.
struct chunk_header snapshot_entry_chunk(const struct snapshot_entry *entry);

// Hashes every field except the keyspace id.
struct hash128 snapshot_entry_hash(const struct snapshot_entry *entry);

// Returns the entry's summand in the digest of a keyspace's contents. The sum for a collection
// depends neither on its division into chunks nor on the order of a hash or a set.
struct hash128 snapshot_entry_summand(const struct snapshot_entry *entry);

#endif
