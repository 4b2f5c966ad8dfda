// A long string that is stored in pages of a fixed size, so that a command can read or change a
// part of it at a cost that does not depend on its length.
//
// The record of the key has the type VALUE_PAGED_STRING, and its value (the head) is:
//
//   extent  length:varint  page_bytes:varint
//
// Commands do not use this module; keys.h and key_part.h hide it from them.
//
// Invariants
//  1. The bytes from `i * page_bytes` on are in the page with the number EXTENT_NUMBER_FIRST + i.
//  2. A page may be shorter than `page_bytes`, or absent. The missing bytes are zeros.
//  3. The string never becomes shorter.
#ifndef BRUSIO_CORE_TXN_PAGED_STRING_H
#define BRUSIO_CORE_TXN_PAGED_STRING_H

#include "core/txn/extent.h"
#include "model/value_type.h"

// With its record header, a page still fits into one page of the store.
#define PAGED_STRING_PAGE_BYTES 4000
#define PAGED_STRING_HEAD_BYTES_MAX 64

struct paged_string {
    struct extent extent;
    size_t length;
    size_t page_bytes;
};

// Returns whether a string of this length should be paged when a part of it changes.
bool paged_string_is_wanted(const struct txn *txn, size_t length);
// Returns whether it should be paged when only its name or its TTL changes.
bool paged_string_is_worth_converting(const struct txn *txn, size_t length);
// Returns whether the string is long, and pages would save a quarter of its space or more.
bool paged_string_is_sparse(const struct txn *txn, struct slice bytes);

// Returns whether a string of this length does not fit into one record under the user's key `key`.
bool paged_string_is_long(struct slice key, uint64_t length);

// Initializes an empty string for a key in `slot`.
void paged_string_create(struct txn *txn, uint16_t slot, struct paged_string *out);

void paged_string_encode(struct buf *out, const struct paged_string *string);
// Returns false if the head is malformed.
bool paged_string_decode(struct slice head, struct paged_string *out);

// Returns the size that listings report for a key's stored value of any type.
size_t paged_string_listed_bytes(uint8_t type, struct slice value);

// Where pages are read from. `get` works like that of struct txn_source_ops.
struct page_source {
    enum err (*get)(void *context, struct slice name, struct record *out);
    void *context;
    uint32_t keyspace;
};

// Copies `length` bytes from `offset` on, which must lie within the string.
WARN_UNUSED enum err paged_string_copy(const struct paged_string *string,
                                       const struct page_source *source, size_t offset,
                                       size_t length, uint8_t *out);
// Appends the whole string to `out`. `head` need not outlive the first read of a page.
WARN_UNUSED enum err paged_string_append(struct slice head, const struct page_source *source,
                                         struct buf *out);
// Like paged_string_copy, in a transaction. `out` is undefined if that has failed.
void paged_string_read_into(struct txn *txn, const struct paged_string *string, size_t offset,
                            size_t length, uint8_t *out);
// Like paged_string_read_into. The result lives as long as a record that was read at the same time,
// and is empty if the transaction has failed.
struct slice paged_string_read(struct txn *txn, const struct paged_string *string, size_t offset,
                               size_t length);

// Returns the number of zero bytes that are not stored (invariant 2). It scans the stored pages.
size_t paged_string_omitted_bytes(struct txn *txn, const struct paged_string *string);

// Overwrites or appends bytes, and fills any gap with zeros. The caller must write the new head.
// `bytes` must not point into a page.
void paged_string_write(struct txn *txn, struct paged_string *string, size_t offset,
                        struct slice bytes);

#endif
