// Reads the intact parts of a damaged LMDB file, without LMDB and without changing the file.
//
// Guarantees
//  1. Every value that is returned has passed its checksum, and is in a page that is in use.
//  2. A damaged leaf hides only its own pairs. The leaves below a damaged branch page are found by
//     a search of the whole file, if the list of free pages is intact.
//  3. A key is reported as absent only if the place where it would be is intact.
//
// It does not read the WAL (store_salvage.h).
#ifndef BRUSIO_STORE_LMDB_SALVAGE_FILE_H
#define BRUSIO_STORE_LMDB_SALVAGE_FILE_H

#include "base/progress.h"
#include "port/rebuild.h"

struct salvage_file;

// Opens the LMDB file in a store's directory. If that fails, all reads report damage. `progress` is
// borrowed and may be NULL. The caller owns the result.
struct salvage_file *salvage_file_open(int directory_fd, struct progress_hook *progress);
void salvage_file_close(struct salvage_file *file);

// Returns whether the header and the lists of tables and free pages agree. If they do not, the
// tables may be those of an earlier transaction.
bool salvage_file_is_current(const struct salvage_file *file);

// Returns ERR_NOT_FOUND or ERR_CORRUPT if there is no value. `out` is valid until the next get.
WARN_UNUSED enum err salvage_file_get(struct salvage_file *file, enum store_table table,
                                      struct slice key, struct slice *out);

// Visits the pairs with first <= key < end in order. An empty `end` is the end of the table.
// Returns false if a part of the range was unreadable.
bool salvage_file_scan(struct salvage_file *file, enum store_table table, struct slice first,
                       struct slice end, salvage_visit *visit, void *context);

#endif
