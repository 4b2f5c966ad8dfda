// One key of a strong keyspace as a backup stores it: the value, type and expiry time, without the
// version or the node that wrote it. A collection or a long string becomes one or more consecutive
// entries, whose values are chunks (chunk.h).
//
// The decoder accepts any bytes, and sets the cursor's `failed` flag if they are malformed.
#ifndef BRUSIO_MODEL_SNAPSHOT_ENTRY_H
#define BRUSIO_MODEL_SNAPSHOT_ENTRY_H

#include "base/hash.h"
#include "model/chunk.h"
#include "model/store_key.h"
#include "model/value_type.h"

// The maximum size of an encoded backup entry, not counting the largest value or element in it.
#define SNAPSHOT_ENTRY_OVERHEAD_BYTES_MAX                                                          \
    (LONG_KEY_BYTES_MAX + CHUNK_BYTES_MAX - VALUE_BYTES_MAX + 32u)

// An entry of this type is not a key, but a library of Lua functions. Its value is that of the
// record SYSTEM_LIBRARY. Its key is the library's name after a hash tag that selects the record's
// slot.
#define SNAPSHOT_LIBRARY 64
#define SNAPSHOT_LIBRARY_PREFIX "{06S}"

// An empty entry of this type can begin a request, whose other entries are then written only if
// their keys do not exist.
#define SNAPSHOT_IF_ABSENT 65

struct snapshot_entry {
    uint32_t keyspace; // keyspace id in the cluster that was backed up
    uint8_t type;      // type of the value, as in struct record; 0 is a string
    uint64_t expiry_ms;
    struct slice key;
    struct slice value;
};

void snapshot_entry_append(struct buf *out, const struct snapshot_entry *entry);

// Returns whether this release can restore the entry.
static inline bool snapshot_entry_is_known(const struct snapshot_entry *entry)
{
    return entry->type == VALUE_STRING || value_type_has_chunks(entry->type) ||
           entry->type == SNAPSHOT_LIBRARY;
}

// Decodes the next backup entry. Returns false at the end, or with `in->failed` set for malformed
// bytes. The entry's slices point into the input.
bool snapshot_entry_next(struct cursor *in, struct snapshot_entry *out);

// Appends a SNAPSHOT_IF_ABSENT entry, and then the encoded `entries`.
void snapshot_entries_append_if_absent(struct buf *out, struct slice entries);

// Removes a SNAPSHOT_IF_ABSENT entry from the start of `entries`. Returns whether there was one.
bool snapshot_entries_take_if_absent(struct slice *entries);

// Returns the chunk header of a backup entry that holds part of a collection. For any other entry,
// it returns the header of a single, complete chunk.
struct chunk_header snapshot_entry_chunk(const struct snapshot_entry *entry);

// Hashes every field except the keyspace id.
struct hash128 snapshot_entry_hash(const struct snapshot_entry *entry);

// Returns the entry's contribution to a keyspace's checksum, which is the sum over all entries. A
// collection's total does not depend on how it is divided into chunks, or on the order of the
// members of a hash or set.
struct hash128 snapshot_entry_summand(const struct snapshot_entry *entry);

#endif
