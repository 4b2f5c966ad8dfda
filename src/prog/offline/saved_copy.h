// Saves a survivor's stores before a recovery overwrites its copy of some slots.
//
// `brusio recover-voters` may see only the `voter` subdirectory, so the work has two steps. The
// command saves the voter store in `voter/before-recovery`. When the node next starts, it copies
// its data store, and moves both to `before-recovery-N`, which is then a complete data directory.
//
// A step that is interrupted is repeated. The caller must hold the lock of the voter store.
#ifndef BRUSIO_PROG_OFFLINE_SAVED_COPY_H
#define BRUSIO_PROG_OFFLINE_SAVED_COPY_H

#include "base/err.h"

// Saves the voter store, unless an earlier recovery has saved it since the node last ran.
WARN_UNUSED enum err saved_copy_begin(const char *data_directory, struct errmsg *detail);

// Completes the saved copy, if one was begun. Call it before the data store is opened.
WARN_UNUSED enum err saved_copy_finish(const char *data_directory, struct errmsg *detail);

#endif
