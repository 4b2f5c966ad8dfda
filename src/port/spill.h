// Temporary ordered maps on disk, for data that does not fit in memory.
//
// Guarantees
//  1. A spill file's memory use does not depend on its size. Each operation costs O(log n) pages.
//  2. Its disk space is freed when it is closed or the process ends. Nothing is synced.
//  3. A value is returned as it was put, or as ERR_IO.
//
// Errors are ERR_FULL and ERR_IO. After an error, the file can only be closed.
#ifndef BRUSIO_PORT_SPILL_H
#define BRUSIO_PORT_SPILL_H

#include "base/err.h"
#include "base/slice.h"

struct spill_file;

struct spill_pair {
    struct slice key; // 1 to STORE_KEY_BYTES_MAX bytes
    struct slice value;
};

struct spill_ops {
    enum err (*open)(const char *directory, struct spill_file **out);
    void (*close)(struct spill_file *file);
    enum err (*put)(struct spill_file *file, struct spill_pair pair);

    // Returns the first key that is not less than `key`, or ERR_NOT_FOUND. With `is_exclusive`, the
    // key must be greater. The results of `seek` and `get` are borrowed until the next `put`.
    enum err (*seek)(struct spill_file *file, struct slice key, bool is_exclusive,
                     struct slice *out);
    enum err (*get)(struct spill_file *file, struct slice key, struct slice *out);

    // Returns the free space of the directory's file system.
    uint64_t (*free_bytes)(const char *directory);
};

struct spill {
    const struct spill_ops *ops; // NULL if there is no disk
    const char *directory;       // borrowed
};

#endif
