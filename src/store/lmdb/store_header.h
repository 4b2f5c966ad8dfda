// Checks what an LMDB file says about itself: its two header pages, its list of tables and its list
// of free pages. None of them has a checksum, and LMDB uses their sizes and page numbers unchecked.
#ifndef BRUSIO_STORE_LMDB_STORE_HEADER_H
#define BRUSIO_STORE_LMDB_STORE_HEADER_H

#include "store/lmdb/store_tree.h"

// The start of a header page. Transactions write the two pages in turn.
struct store_header {
    struct store_page_header page;
    uint32_t magic;
    uint32_t version;
    uintptr_t map_address;
    size_t map_bytes;
    struct store_root free_list;
    struct store_root tables;
    size_t last_page;
    size_t transaction;
};

// Reads the newer header of the file `fd`, which LMDB need not have opened. Returns an LMDB result
// code.
int store_header_read(int fd, struct store_header *out);

// Sets `*out` to the file offset of the first table's name. Returns an LMDB result code.
int store_header_find_first_table(int fd, const struct store_header *header, size_t *out);

// Checks the header, the list of tables, and the first `free_pages_max` free pages that LMDB will
// reuse. `file` is the mapped file, with the most pages that it can have. No transaction may commit
// meanwhile. Damage leaves page_guard_run.
void store_header_check(struct store_pages file, size_t free_pages_max);

// Decodes an entry of the list of tables. Damage leaves page_guard_run.
struct store_root store_header_root_of(struct slice entry);

// Looks a table up without LMDB. Damage, or a missing table, leaves page_guard_run.
struct store_root store_header_find_table(struct store_pages file,
                                          const struct store_header *header, struct slice name);

// Sets the entry of each free page in `out`, which has `file.count` entries. Damage leaves
// page_guard_run.
void store_header_find_free(struct store_pages file, const struct store_header *header, bool *out);

#endif
