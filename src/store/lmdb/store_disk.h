// The room that a store's data file has on its disk.
//
// Promise
//  1. As long as the disk has it, most of the reserve belongs to the
//     file: deletes, and what was admitted elsewhere, go on when others fill the disk.
//
// A file system that cannot give room ahead gives none, and a full disk then fails what is written.
#ifndef BRUSIO_STORE_LMDB_STORE_DISK_H
#define BRUSIO_STORE_LMDB_STORE_DISK_H

#include "store/common/store_budget.h"

// Asks for `budget->disk_bytes`, which takes as long as it takes. ERR_IO.
WARN_UNUSED enum err store_disk_measure(int fd, struct store_budget *budget);

// Takes the room, unless the file has it: what is beside the pages in use counts. `budget` is as
// measured.
void store_disk_reserve(int fd, const struct store_budget *budget);

// Whether the file cannot become longer. To LMDB a write that the disk took in part is an error
// like any other; this tells what it was.
bool store_disk_is_full(int fd);

#endif
