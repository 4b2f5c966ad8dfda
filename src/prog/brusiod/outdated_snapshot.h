// Keeps Redis from loading an outdated snapshot file if the node is killed during its last save.
//
// The file is replaced with a placeholder (redis_format/rdb_placeholder.h), and is kept under
// another name until a save succeeds.
#ifndef BRUSIO_PROG_BRUSIOD_OUTDATED_SNAPSHOT_H
#define BRUSIO_PROG_BRUSIOD_OUTDATED_SNAPSHOT_H

#include <stdbool.h>

// After a failure, logs it and leaves the file as it is.
void outdated_snapshot_retire(const char *path);
bool outdated_snapshot_is_retired(const char *path);
// Removes the kept file, unless the placeholder is still there.
void outdated_snapshot_remove(const char *path);

#endif
