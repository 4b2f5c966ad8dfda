// The data directory of a store on disk: its lock, its format number, and small files replaced as a
// whole.
//
// Promise
//  1. While a store_directory is open, no other process (nor another opening in this one) can open
//     it.
//  2. A small file is, at every moment and after a loss of power, its old content or its new one.
//  3. A directory whose format is not this program's is refused and left as it is.
//
// It knows nothing of what the database beside these files holds.
#ifndef BRUSIO_STORE_COMMON_STORE_DIRECTORY_H
#define BRUSIO_STORE_COMMON_STORE_DIRECTORY_H

#include "base/buf.h"

// Raised when what is written changes its form. 2: each value carries a checksum. 3: long values
// may be cut into pieces; a store of format 2 is one that has none.
#define STORE_FORMAT 3u
#define STORE_FORMAT_LEAST 2u

// What to do about a damaged directory, to end a sentence with.
#define STORE_REMEDY                                                                               \
    "unless the node rebuilds the store itself or logs another remedy, run `brusiod --rebuild` "   \
    "to fetch the data from the other nodes, or restore a copy of the whole data directory"

#define STORE_LOCK_FILE "brusio.lock"
#define STORE_FORMAT_FILE "brusio.format"

struct store_directory {
    char *path; // owned
    int fd;
    int lock_fd;
};

// Makes the directory when it is missing (its parent must exist) and locks it. ERR_LOCKED, with the
// holder's process id when that can be read, or ERR_IO. `detail` may be NULL, here and below.
WARN_UNUSED enum err store_directory_open(const char *path, struct store_directory *out,
                                          struct errmsg *detail);

// Unlocks.
void store_directory_close(struct store_directory *directory);

// The directory's format, from STORE_FORMAT_LEAST to STORE_FORMAT, or 0: it has none yet. Otherwise
// ERR_VERSION (newer or older), ERR_CORRUPT (unreadable) or ERR_IO.
WARN_UNUSED enum err store_directory_check_format(const struct store_directory *directory,
                                                  unsigned *out, struct errmsg *detail);

// Makes it STORE_FORMAT.
WARN_UNUSED enum err store_directory_write_format(const struct store_directory *directory,
                                                  struct errmsg *detail);

#endif
