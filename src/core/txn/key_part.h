// Reads and writes parts of a string, for commands such as SETBIT, GETRANGE and APPEND.
//
// A partial write turns a long string into a paged one (paged_string.h). From then on, the cost of
// these functions depends only on the size of the part. The key must have been opened with
// key_open_lazily or key_open, and must be a string or absent.
#ifndef BRUSIO_CORE_TXN_KEY_PART_H
#define BRUSIO_CORE_TXN_KEY_PART_H

#include "core/txn/keys.h"

// Returns up to `length` bytes from `offset` on. The result is shorter at the end of the string or
// after an error. It is valid until the key is written.
struct slice key_read_part(struct txn *txn, const struct key *key, uint64_t offset,
                           uint64_t length);

// Overwrites or appends bytes and keeps the TTL. A shorter string is first padded with zeros up to
// `offset`. Afterwards, `key` is as if it had been opened with key_open_lazily.
void key_write_part(struct txn *txn, struct key *key, uint64_t offset, struct slice bytes);

// Returns an empty string for a key of any type. The caller fills it with paged_string_write, and
// the key keeps its old value until key_put_paged.
struct paged_string key_new_paged(struct txn *txn, const struct key *key);
void key_put_paged(struct txn *txn, struct key *key, const struct paged_string *string,
                   uint64_t expiry_ms);

// Returns whether the key is a string in one record, which is so long that a command that changes
// only its name or its TTL should page it.
bool key_is_worth_paging(const struct txn *txn, const struct key *key);

// Stores a string and its TTL in new pages under the key `to`, which may have any type and may be
// the same as `from`.
void key_copy_paged(struct txn *txn, const struct key *from, struct key *to);

// Returns whether a new string for the key should be paged. One record is cheaper to write and to
// delete, so pages are used only if the string does not fit or they save space.
bool key_needs_pages(const struct txn *txn, const struct key *key, struct slice value);

// Copies a string and its TTL to a different key of any type.
void key_copy_string(struct txn *txn, const struct key *from, struct key *to);

#endif
