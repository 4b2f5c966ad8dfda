// Compaction of a node's data store, which returns unused disk space to the file system. It runs in
// the background while the store serves reads and writes.
#ifndef BRUSIO_PORT_COMPACTION_H
#define BRUSIO_PORT_COMPACTION_H

#include "base/err.h"

#include <stdint.h>

enum compaction_state {
    COMPACTION_IDLE, // no compaction has been started since the store was opened
    COMPACTION_RUNNING,
    COMPACTION_DONE,
    COMPACTION_FAILED
};

struct compaction_status {
    enum compaction_state state;
    enum err error;        // why the compaction failed: ERR_FULL, ERR_CORRUPT or ERR_IO
    uint64_t entries_left; // an estimate of the entries that remain to be copied
    uint64_t disk_bytes;   // the disk space that the store's files occupy now
    uint64_t used_bytes;   // the size of the pages that hold data
};

// Starts a compaction and reports its progress. Both functions run on the event loop's thread.
struct compactor {
    void (*start)(void *self); // does nothing while a compaction is running
    struct compaction_status (*status)(void *self);
    void *self;
};

#endif
