// The LMDB environment of a store: opened, checked, with its tables.
//
// Promise
//  1. What is handed out has all tables, and a file as long as its pages need, so that reading a
//     page cannot run past the end of the file. A file that lost a page in use is refused.
//  2. Every file that is written through a memory map has its room on the disk first.
//  3. What LMDB finds impossible in a damaged file leaves the work under page_guard, if there is
//     any.
//  4. A directory that had a store and lost its data file, or a table that every format had, is
//     refused, never taken for new. The later tables are made where they are missing.
//
// It holds no transaction open. Locking the directory is store_directory's business.
#ifndef BRUSIO_STORE_LMDB_STORE_ENV_H
#define BRUSIO_STORE_LMDB_STORE_ENV_H

#include "store/common/store_directory.h"
#include "store/common/store_budget.h"
#include "store/lmdb/store_tree.h"
#include "port/store.h"

#include <lmdb.h>

#define STORE_DATA_FILE "data.mdb"
#define STORE_READERS_FILE "lock.mdb" // LMDB's lock file, which has its table of readers

// The tables of the port, and one more, for pieces of long values.
enum { STORE_ENV_PIECES = STORE_TABLE_COUNT, STORE_ENV_TABLES };

struct store_env {
    const char *path; // of the store's directory; borrowed
    MDB_env *lmdb;
    MDB_dbi tables[STORE_ENV_TABLES];
    int fd; // LMDB's, of the data file
    uint64_t file_bytes_max;
    struct store_pages map;   // LMDB's memory map
    _Atomic bool is_damaged;  // structurally, so that the store has failed
    _Atomic unsigned fetches; // that are queued or running (store_fetcher.h)
};

// Opens the environment in `directory`; `fresh` says that no store was ever completed there.
// Everything that the file holds is synced on return. `size_bytes_max` is what the pages in use
// should take at most. ERR_CORRUPT (also: made by another version of LMDB), ERR_FULL or ERR_IO.
WARN_UNUSED enum err store_env_open(const struct store_directory *directory, bool fresh,
                                    uint64_t size_bytes_max, struct store_env *out,
                                    struct errmsg *detail);
// Waits for the environment's fetches first.
void store_env_close(struct store_env *env);

// Counts the pages that are in use as `txn` sees them; a result of LMDB.
int store_env_measure(const struct store_env *env, MDB_txn *txn, struct store_budget *budget);

struct slice store_env_table_name(int table);

// Prepares a cursor on `table` as it was when `txn` began. Damage leaves page_guard_run.
void store_env_open_tree(const struct store_env *env, MDB_txn *txn, int table,
                         struct store_tree *out);

// Runs store_header_check on the file.
void store_env_check(const struct store_env *env, size_t free_pages_max);

// Sets `is_damaged`, and logs the damage once.
void store_env_note_damage(struct store_env *env);

static inline MDB_val store_env_value(struct slice slice)
{
    return (MDB_val){.mv_size = slice.length, .mv_data = (void *)(uintptr_t)slice.bytes};
}

// What a result of LMDB means to the port's users: ERR_OK, ERR_NOT_FOUND, ERR_FULL, ERR_CORRUPT or
// ERR_IO.
enum err store_env_error(int result);

#endif
