// Measures and preallocates disk space for a store's data file.
//
// The store holds back a reserve of disk space that new user writes cannot use. Most of that
// reserve is allocated to the file in advance. Deletes, and writes that other replicas have
// accepted, can therefore continue when another program fills the disk.
//
// On a file system without fallocate, nothing is reserved, and writes fail when the disk is full.
#ifndef BRUSIO_STORE_LMDB_STORE_DISK_H
#define BRUSIO_STORE_LMDB_STORE_DISK_H

#include "store/common/store_budget.h"

#define STORE_DISK_BLOCK_BYTES 512u // the unit of st_blocks on every file system

// Sets `budget->disk_bytes` to the space allocated to the data file plus the free space on its
// disk. The call may block on a slow file system. Fails with ERR_IO.
WARN_UNUSED enum err store_disk_measure(int fd, struct store_budget *budget);

// Preallocates disk space for the store's reserve, which new user writes cannot use. The data
// file's unused pages count towards the reserve. `budget` must be up to date. The reserve begins at
// `expected_bytes` if that is more than the pages in use.
void store_disk_reserve(int fd, const struct store_budget *budget, uint64_t expected_bytes);

// Returns true if the data file cannot grow. LMDB reports a short write as a generic I/O error, and
// this function identifies a full disk as the cause.
bool store_disk_is_full(int fd);

#endif
