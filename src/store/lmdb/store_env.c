#include "store/lmdb/store_env.h"

#include "adapter/os/page_guard.h"
#include "base/check.h"
#include "base/log.h"
#include "store/lmdb/store_header.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

// How much shorter than its highest page number says the data file may be: LMDB never writes a page
// that one transaction both took from the file's end and gave back. These pages are free, so zeros
// may stand for them.
#define UNWRITTEN_BYTES_MAX ((off_t)1 << 20)

// The same limit for an open store, where a false alarm would stop the node.
#define UNWRITTEN_OPEN_BYTES_MAX ((uint64_t)64 << 20)

// LMDB's lock file: what it takes for the readers that there may be by default, and more than that.
#define LOCK_FILE_BYTES_LEAST ((off_t)8 << 10)
#define LOCK_FILE_BYTES ((off_t)16 << 10)

// LMDB's own tables.
#define FREE_LIST ((MDB_dbi)0)
#define TABLE_LIST ((MDB_dbi)1)

#define FETCH_POLL_NS 1000000L

struct lengths {
    off_t present;
    off_t needed;
    off_t page;
};

static const char *const table_names[STORE_ENV_TABLES] = {
    [STORE_RECORDS] = "records",     [STORE_MARKS] = "marks",
    [STORE_META] = "meta",           [STORE_OPERATIONS] = "operations",
    [STORE_VERSIONS] = "versions",   [STORE_SPACES] = "spaces",
    [STORE_LABELS] = "labels",       [STORE_EXPIRIES] = "expiries",
    [STORE_KEY_INDEX] = "key_index", [STORE_ENV_PIECES] = "pieces"};

// The tables that every format had; a store of an older brusio gets the others when it is opened.
enum { TABLES_FIRST = STORE_OPERATIONS };

struct slice store_env_table_name(int table)
{
    return slice_of_text(table_names[table]);
}

enum err store_env_error(int result)
{
    switch (result) {
    case MDB_SUCCESS:
        return ERR_OK;
    case MDB_NOTFOUND:
        return ERR_NOT_FOUND;
    case MDB_MAP_FULL:
    case MDB_TXN_FULL:
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
        return ERR_FULL;
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_PANIC:
    case MDB_INVALID:
    case MDB_VERSION_MISMATCH:
    case MDB_INCOMPATIBLE:
    case MDB_CURSOR_FULL: // a tree deeper than any
    case MDB_PAGE_FULL:
        return ERR_CORRUPT;
    default:
        return ERR_IO;
    }
}

static enum err failure(const struct store_directory *directory, int result, struct errmsg *detail)
{
    enum err error = store_env_error(result);
    if (error == ERR_CORRUPT)
        return errmsg_set(detail, error, "%s/%s is damaged (%s): " STORE_REMEDY, directory->path,
                          STORE_DATA_FILE, mdb_strerror(result));
    return errmsg_set(detail, error, "cannot open %s/%s: %s", directory->path, STORE_DATA_FILE,
                      mdb_strerror(result));
}

// LMDB writes its lock file through a memory map: without room on the disk that would end the
// process.
static enum err reserve_lock(const struct store_directory *directory, struct errmsg *detail)
{
    struct stat status;
    int fd = openat(directory->fd, STORE_READERS_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    int result = fd < 0 || fstat(fd, &status) != 0 ? errno : 0;
    // One that is there has its room, and stays as it is: a full disk may have no more.
    if (result == 0)
        result = posix_fallocate(
            fd, 0, status.st_size >= LOCK_FILE_BYTES_LEAST ? status.st_size : LOCK_FILE_BYTES);
    if (fd >= 0)
        close(fd);
    if (result == 0)
        return ERR_OK;
    return errmsg_set(detail, store_env_error(result), "cannot allocate disk space for %s/%s: %s%s",
                      directory->path, STORE_READERS_FILE, strerror(result),
                      result == ENOSPC ? "; free some space and restart the node" : "");
}

static enum err cut_short(const struct store_directory *directory, off_t length, off_t needed,
                          struct errmsg *detail)
{
    return errmsg_set(detail, ERR_CORRUPT, "%s/%s is truncated (%lld of %lld bytes): " STORE_REMEDY,
                      directory->path, STORE_DATA_FILE, (long long)length, (long long)needed);
}

// LMDB divides by the header's page size, and maps as many pages as the header names.
static enum err check_header(const struct store_directory *directory, off_t length,
                             struct errmsg *detail)
{
    struct store_header header;
    int fd = openat(directory->fd, STORE_DATA_FILE, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return failure(directory, errno, detail);
    int result = store_header_read(fd, &header);
    close(fd);
    if (result == MDB_SUCCESS && header.last_page >= INT64_MAX / STORE_PAGE_BYTES_MAX)
        result = MDB_INVALID;
    if (result != MDB_SUCCESS)
        return failure(directory, result, detail);
    off_t needed = (off_t)(header.last_page + 1) * header.free_list.page_bytes;
    return length < needed - UNWRITTEN_BYTES_MAX ? cut_short(directory, length, needed, detail)
                                                 : ERR_OK;
}

// LMDB takes a missing or empty file for a new environment; after a first use that is a loss.
static enum err check_present(const struct store_directory *directory, bool fresh,
                              struct errmsg *detail)
{
    struct stat status;
    bool present = fstatat(directory->fd, STORE_DATA_FILE, &status, 0) == 0 && status.st_size > 0;
    if (present)
        return check_header(directory, status.st_size, detail);
    if (fresh)
        return ERR_OK;
    return errmsg_set(
        detail, ERR_CORRUPT,
        "%s/%s is missing or empty, although the directory contained a store before: " STORE_REMEDY,
        directory->path, STORE_DATA_FILE);
}

// How many pages from `first` on are in LMDB's free list, whose records are a count and as many
// page numbers.
static int count_free(MDB_env *lmdb, size_t first, size_t *out)
{
    MDB_txn *txn = NULL;
    MDB_cursor *cursor = NULL;
    MDB_val key;
    MDB_val list;
    *out = 0;
    int result = mdb_txn_begin(lmdb, NULL, MDB_RDONLY, &txn);
    if (result == MDB_SUCCESS)
        result = mdb_cursor_open(txn, FREE_LIST, &cursor);
    while (result == MDB_SUCCESS &&
           (result = mdb_cursor_get(cursor, &key, &list, MDB_NEXT)) == MDB_SUCCESS) {
        for (size_t at = sizeof(size_t); at + sizeof(size_t) <= list.mv_size;
             at += sizeof(size_t)) {
            size_t page;
            memcpy(&page, (const uint8_t *)list.mv_data + at, sizeof page);
            *out += page >= first;
        }
    }
    if (cursor != NULL)
        mdb_cursor_close(cursor);
    if (txn != NULL)
        mdb_txn_abort(txn);
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

// Gives the file the pages that it lacks, if they are all free, and leaves it as it is otherwise.
static enum err lengthen(const struct store_directory *directory, MDB_env *lmdb, int fd,
                         const struct lengths *lengths, struct errmsg *detail)
{
    if (ftruncate(fd, lengths->needed) != 0)
        return failure(directory, errno, detail);
    size_t first = (size_t)(lengths->present / lengths->page);
    size_t missing = (size_t)(lengths->needed / lengths->page) - first;
    size_t unused = 0;
    int result = count_free(lmdb, first, &unused);
    if (result == MDB_SUCCESS && unused >= missing)
        return ERR_OK;
    if (ftruncate(fd, lengths->present) != 0)
        return failure(directory, errno, detail);
    return cut_short(directory, lengths->present, lengths->needed, detail);
}

// A page past the file's end would end the process when it is read through the memory map.
static enum err check_length(const struct store_directory *directory, MDB_env *lmdb, int fd,
                             struct errmsg *detail)
{
    MDB_envinfo info;
    MDB_stat pages;
    struct stat status;
    int result = mdb_env_info(lmdb, &info);
    if (result == MDB_SUCCESS)
        result = mdb_env_stat(lmdb, &pages);
    if (result == MDB_SUCCESS && fstat(fd, &status) != 0)
        result = errno;
    if (result != MDB_SUCCESS)
        return failure(directory, result, detail);
    if (info.me_last_pgno >= info.me_mapsize / pages.ms_psize)
        return failure(directory, MDB_CORRUPTED, detail);
    struct lengths lengths = {.present = status.st_size,
                              .needed = (off_t)(info.me_last_pgno + 1) * (off_t)pages.ms_psize,
                              .page = (off_t)pages.ms_psize};
    return lengths.present < lengths.needed ? lengthen(directory, lmdb, fd, &lengths, detail)
                                            : ERR_OK;
}

// LMDB's result. Tables from number `created` on are made when they are missing, which writes.
// `out_pairs` counts what the tables hold.
static int open_tables(struct store_env *env, int created, size_t *out_pairs)
{
    MDB_txn *txn = NULL;
    *out_pairs = 0;
    unsigned access = created == STORE_ENV_TABLES ? MDB_RDONLY : 0;
    int result = mdb_txn_begin(env->lmdb, NULL, access, &txn);
    for (int i = 0; i < STORE_ENV_TABLES && result == MDB_SUCCESS; i++) {
        MDB_stat stat = {0};
        result = mdb_dbi_open(txn, table_names[i], i < created ? 0 : MDB_CREATE, &env->tables[i]);
        if (result == MDB_SUCCESS)
            result = mdb_stat(txn, env->tables[i], &stat);
        *out_pairs += stat.ms_entries;
    }
    if (result == MDB_SUCCESS)
        return mdb_txn_commit(txn); // which also keeps the handles of the tables
    if (txn != NULL)
        mdb_txn_abort(txn);
    return result;
}

// Sets `*out` to the address of the first key in the list of tables.
static int find_first_table(MDB_env *lmdb, const uint8_t **out)
{
    MDB_txn *txn = NULL;
    MDB_cursor *cursor = NULL;
    MDB_val key = {0};
    int result = mdb_txn_begin(lmdb, NULL, MDB_RDONLY, &txn);
    if (result == MDB_SUCCESS)
        result = mdb_cursor_open(txn, TABLE_LIST, &cursor);
    if (result == MDB_SUCCESS)
        result = mdb_cursor_get(cursor, &key, NULL, MDB_FIRST);
    if (cursor != NULL)
        mdb_cursor_close(cursor);
    if (txn != NULL)
        mdb_txn_abort(txn);
    *out = key.mv_data;
    return result;
}

// Sets `env->map` and checks the file, unless it has no tables yet. LMDB does not tell where it has
// mapped the file, but that follows from the address of a key whose file offset is known.
static int locate_map(struct store_env *env)
{
    struct store_header header;
    const uint8_t *key = NULL;
    size_t key_offset = 0;
    int result = store_header_read(env->fd, &header);
    if (result != MDB_SUCCESS || header.tables.depth == 0)
        return result;
    result = store_header_find_first_table(env->fd, &header, &key_offset);
    if (result == MDB_SUCCESS)
        result = find_first_table(env->lmdb, &key);
    if (result != MDB_SUCCESS)
        return result;
    size_t page_bytes = header.free_list.page_bytes;
    env->map = (struct store_pages){.bytes = key - key_offset,
                                    .page_bytes = page_bytes,
                                    .count = (size_t)env->file_bytes_max / page_bytes};
    store_env_check(env, SIZE_MAX);
    return MDB_SUCCESS;
}

// A table whose name is damaged must not be taken for one that an older release did not have.
static int check_table_names(const struct store_env *env)
{
    MDB_txn *txn = NULL;
    MDB_stat list;
    size_t known = 0;
    int result = mdb_env_stat(env->lmdb, &list);
    if (result == MDB_SUCCESS)
        result = mdb_txn_begin(env->lmdb, NULL, MDB_RDONLY, &txn);
    if (result != MDB_SUCCESS)
        return result;
    for (int i = 0; i < STORE_ENV_TABLES; i++) {
        MDB_dbi table;
        known += mdb_dbi_open(txn, table_names[i], 0, &table) == MDB_SUCCESS;
    }
    mdb_txn_abort(txn);
    return known == list.ms_entries ? MDB_SUCCESS : MDB_CORRUPTED;
}

static int add_tables(struct store_env *env, bool fresh, size_t *out_pairs)
{
    int result = check_table_names(env);
    if (result == MDB_SUCCESS)
        result = open_tables(env, fresh ? 0 : TABLES_FIRST, out_pairs);
    return result == MDB_SUCCESS ? locate_map(env) : result;
}

static enum err check_tables(const struct store_directory *directory, bool fresh,
                             struct store_env *env, struct errmsg *detail)
{
    size_t pairs = 0;
    int result = locate_map(env);
    if (result == MDB_SUCCESS)
        result = open_tables(env, STORE_ENV_TABLES, &pairs);
    if (result == MDB_NOTFOUND)
        result = add_tables(env, fresh, &pairs);
    if (result == MDB_NOTFOUND)
        result = MDB_CORRUPTED;
    if (result != MDB_SUCCESS)
        return failure(directory, result, detail);
    if (fresh && pairs > 0)
        return errmsg_set(detail, ERR_CORRUPT,
                          "%s/%s is missing although the store contains data: " STORE_REMEDY,
                          directory->path, STORE_FORMAT_FILE);
    return ERR_OK;
}

static void on_impossible(MDB_env *lmdb, const char *text)
{
    (void)lmdb;
    page_guard_leave();
    check_failed(text, "lmdb", 0);
}

static uint64_t length_of(const struct store_directory *directory)
{
    struct stat status;
    return fstatat(directory->fd, STORE_DATA_FILE, &status, 0) == 0 ? (uint64_t)status.st_size : 0;
}

enum err store_env_open(const struct store_directory *directory, bool fresh,
                        uint64_t size_bytes_max, struct store_env *out, struct errmsg *detail)
{
    *out = (struct store_env){.path = directory->path,
                              .file_bytes_max =
                                  store_budget_file_max(size_bytes_max, length_of(directory))};
    enum err error = check_present(directory, fresh, detail);
    if (error == ERR_OK)
        error = reserve_lock(directory, detail);
    if (error != ERR_OK)
        return error;
    int result = mdb_env_create(&out->lmdb);
    if (result == MDB_SUCCESS)
        result = mdb_env_set_assert(out->lmdb, on_impossible);
    if (result == MDB_SUCCESS)
        result = mdb_env_set_mapsize(out->lmdb, (size_t)out->file_bytes_max);
    if (result == MDB_SUCCESS)
        result = mdb_env_set_maxdbs(out->lmdb, STORE_ENV_TABLES);
    // Readers belong to transactions, not threads: the commit thread pins one, the loop's thread
    // has another. Read-ahead fetches neighbours that random reads do not want once the data
    // outgrow memory.
    if (result == MDB_SUCCESS)
        result = mdb_env_open(out->lmdb, directory->path, MDB_NOTLS | MDB_NORDAHEAD, 0600);
    if (result == MDB_SUCCESS)
        result = mdb_env_get_fd(out->lmdb, &out->fd);
    error = result == MDB_SUCCESS ? check_length(directory, out->lmdb, out->fd, detail)
                                  : failure(directory, result, detail);
    // A run without syncing may have left pages that only the kernel holds.
    if (error == ERR_OK && (result = mdb_env_sync(out->lmdb, 1)) != MDB_SUCCESS)
        error = failure(directory, result, detail);
    if (error == ERR_OK)
        error = check_tables(directory, fresh, out, detail);
    if (error != ERR_OK)
        store_env_close(out);
    return error;
}

static int add_pages(MDB_txn *txn, MDB_dbi table, struct store_budget *budget)
{
    MDB_stat stat;
    int result = mdb_stat(txn, table, &stat);
    if (result != MDB_SUCCESS)
        return result;
    budget->page_bytes = stat.ms_psize;
    budget->used_bytes +=
        (stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages) * budget->page_bytes;
    return MDB_SUCCESS;
}

int store_env_measure(const struct store_env *env, MDB_txn *txn, struct store_budget *budget)
{
    budget->used_bytes = 0;
    int result = add_pages(txn, FREE_LIST, budget);
    if (result == MDB_SUCCESS)
        result = add_pages(txn, TABLE_LIST, budget);
    for (int i = 0; i < STORE_ENV_TABLES && result == MDB_SUCCESS; i++)
        result = add_pages(txn, env->tables[i], budget);
    budget->used_bytes += STORE_HEADER_PAGES * budget->page_bytes;
    return result;
}

void store_env_open_tree(const struct store_env *env, MDB_txn *txn, int table,
                         struct store_tree *out)
{
    MDB_val name = store_env_value(store_env_table_name(table));
    MDB_val entry;
    store_require(mdb_get(txn, TABLE_LIST, &name, &entry) == MDB_SUCCESS);
    store_tree_init(out, env->map, store_header_root_of(slice_of(entry.mv_data, entry.mv_size)));
}

void store_env_check(const struct store_env *env, size_t free_pages_max)
{
    struct store_pages file = env->map;
    struct stat status;
    if (fstat(env->fd, &status) == 0) {
        uint64_t count = ((uint64_t)status.st_size + UNWRITTEN_OPEN_BYTES_MAX) / file.page_bytes;
        file.count = count < file.count ? (size_t)count : file.count;
    }
    store_header_check(file, free_pages_max);
}

void store_env_note_damage(struct store_env *env)
{
    if (atomic_exchange(&env->is_damaged, true))
        return;
    log_line(LOG_ERROR,
             "a page of %s/%s is damaged or cannot be read: the disk is failing, or another "
             "program truncated or modified the file",
             env->path, STORE_DATA_FILE);
}

void store_env_close(struct store_env *env)
{
    while (atomic_load(&env->fetches) > 0)
        (void)!nanosleep(&(struct timespec){.tv_nsec = FETCH_POLL_NS}, NULL);
    if (env->lmdb != NULL)
        mdb_env_close(env->lmdb);
    env->lmdb = NULL;
}
