// A list, set, sorted set, hash or stream that is opened in a transaction.
//
// A collection consists of a few trees. The value of its key, the head, holds their roots. Commands
// open a collection, use its trees and close it. Closing writes the head if anything has changed,
// so every change gives the key a new version.
//
//   type         trees
//   list         0: TREE_LIST    the elements, as values
//   set          0: TREE_HASHED  the members, as keys
//   hash         0: TREE_HASHED  field -> value;  1 and 2: the TTLs of fields, if any (hash.h)
//   sorted set   0: TREE_SORTED  (score, member);  1: TREE_HASHED  member -> score
//   stream       0 to 5: TREE_SORTED
//
// key_put and key_remove free the pages of a collection that they replace, so DEL, SET and expiry
// need nothing from this module.
//
// A key may be opened several times at once for reading. While an opened collection has changes,
// the key must not be used in any other way.
#ifndef BRUSIO_CORE_TREE_COLLECTION_H
#define BRUSIO_CORE_TREE_COLLECTION_H

#include "core/tree/tree.h"
#include "core/txn/field_timer.h"
#include "core/txn/keys.h"
#include "model/value_type.h"

#define COLLECTION_TREES_MAX 6
#define COLLECTION_METADATA_BYTES_MAX 256

// The address of a collection must not change while it is open.
struct collection {
    struct key key; // remains usable after collection_close, for example by key_notify
    enum value_type type;
    bool replaces;      // the collection replaces the key's old value (collection_open_new)
    uint64_t expiry_ms; // the expiry time that collection_close gives the key; 0 for none
    struct pager pager;
    unsigned tree_count;
    struct tree trees[COLLECTION_TREES_MAX];
    struct buf metadata; // type-specific data stored in the key's value, such as a stream's last ID
    struct field_times field_times; // zero, unless this is a hash whose fields have TTLs
};

// Opens the collection at a key. An absent key yields an empty collection, and `key.exists` is
// false. Returns false if the key holds another type; the collection is then empty, and closing it
// is optional. `text` is borrowed for as long as `key` is used.
WARN_UNUSED bool collection_open(struct txn *txn, struct slice text, enum value_type type,
                                 struct collection *out);

// Opens an empty collection that replaces the key's value, of any type, and its TTL when it is
// closed. The old value remains readable until then, so the destination of SUNIONSTORE may be one
// of its sources. `key.exists` says whether the key existed.
void collection_open_new(struct txn *txn, struct slice text, enum value_type type,
                         struct collection *out);

// Opens a collection read-only from `head`, the value of its key, which the caller has already
// read. `out->key` is not set.
void collection_open_head(struct txn *txn, enum value_type type, struct slice head,
                          struct collection *out);

// Gives a hash the two trees for the TTLs of its fields, unless it already has them.
void collection_add_expiry_trees(struct collection *hash);

// Replaces the type-specific metadata that is stored with the collection. This counts as a change,
// so it can create a stream that has no entries.
void collection_set_metadata(struct collection *collection, struct slice metadata);

// Writes the collection's key if the collection has changed, and frees its memory. An empty
// collection is deleted instead, unless it is a stream. Returns true if this deleted an existing
// key.
bool collection_close(struct collection *collection);

// Frees the collection's memory without writing its key. If the collection has changed, the caller
// must have saved the output of collection_encode elsewhere.
void collection_abandon(struct collection *collection);
// Appends the collection's head: the value to store under its key, which holds the tree roots.
void collection_encode(const struct collection *collection, struct buf *out);
// Loads `head`, the output of collection_encode, into an empty collection.
void collection_decode(struct collection *collection, struct slice head);

// --- Operations on an opened key that exists and holds a collection

// Moves the value and the TTL of `from` to a different key, in constant time. It also accepts a
// paged string.
void collection_rename(struct txn *txn, struct key *from, struct key *to);
// Copies the value and the TTL of `from` to a different key. A collection that
// exceeds the limit on a transaction's size fails the transaction with ERR_TOO_LARGE.
void collection_copy(struct txn *txn, const struct key *from, struct key *to);

// Returns the reply of OBJECT ENCODING.
const char *collection_encoding(struct txn *txn, const struct key *key);
// Estimates the stored size in bytes.
uint64_t collection_size(struct txn *txn, const struct key *key);

#endif
