// One value of a strong keyspace as a backup has it: what readers see of a key, and nothing of when
// or where it was written.
//
// Promise: taking off what was appended gives the same; any bytes give entries or a failed cursor.
// Two clusters with equal contents give equal entries, in whatever order.
#ifndef BRUSIO_MODEL_SNAPSHOT_ENTRY_H
#define BRUSIO_MODEL_SNAPSHOT_ENTRY_H

#include "base/hash.h"
#include "model/record.h"

// The most bytes that an encoded entry takes in addition to its value.
#define SNAPSHOT_ENTRY_OVERHEAD_BYTES_MAX (KEY_BYTES_MAX + 32u)

struct snapshot_entry {
    uint32_t keyspace; // its id in the cluster that it is of
    uint8_t type;      // as in struct record
    uint64_t expiry_ms;
    struct slice key;
    struct slice value;
};

void snapshot_entry_append(struct buf *out, const struct snapshot_entry *entry);

// False at the end or when the bytes are bad (then `in->failed`). Slices borrow from the bytes.
bool snapshot_entry_next(struct cursor *in, struct snapshot_entry *out);

// Of all but the keyspace, for a digest of the contents.
struct hash128 snapshot_entry_hash(const struct snapshot_entry *entry);

#endif
