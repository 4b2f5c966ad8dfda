// Reads what is left of a damaged data store: the intact pairs of its LMDB file (salvage_file.h),
// with its WAL replayed over them in memory. It changes neither, and no process may have the store
// open.
#ifndef BRUSIO_STORE_LMDB_STORE_SALVAGE_H
#define BRUSIO_STORE_LMDB_STORE_SALVAGE_H

#include "store/lmdb/salvage_file.h"

struct store_salvage;

// Never fails: what cannot be opened reads as damaged. `progress` is borrowed and may be NULL. The
// caller owns the result.
struct store_salvage *store_salvage_open(const char *directory, struct progress_hook *progress);
void store_salvage_close(struct store_salvage *salvage);

// The port borrows `salvage`. It is not current if a part of the WAL or of the file's own
// description is unreadable.
struct rebuild_source store_salvage_port(struct store_salvage *salvage);

#endif
