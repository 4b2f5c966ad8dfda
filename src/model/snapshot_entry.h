// One key of a strong keyspace as a backup stores it: the value, type and expiry time, without the
// version or the node that wrote it. Clusters with equal contents therefore produce equal entries.
//
// The decoder accepts any bytes, and sets the cursor's `failed` flag if they are malformed.
#ifndef BRUSIO_MODEL_SNAPSHOT_ENTRY_H
#define BRUSIO_MODEL_SNAPSHOT_ENTRY_H

#include "base/hash.h"
#include "model/record.h"

// The most bytes that an encoded entry takes in addition to its value.
#define SNAPSHOT_ENTRY_OVERHEAD_BYTES_MAX (KEY_BYTES_MAX + 32u)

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

// Hashes every field except the keyspace id, for a digest of a keyspace's contents.
struct hash128 snapshot_entry_hash(const struct snapshot_entry *entry);

#endif
