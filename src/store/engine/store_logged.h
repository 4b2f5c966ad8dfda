// A store on disk: a write-ahead log and tables in memory (hot_store) before LMDB.
//
// A batch is appended to the log with one system call, on the loop's thread. The log's thread syncs
// it, many batches at once, and LMDB's thread fills LMDB behind, rarely and with much at once.
//
// Promise: what port/store.h promises, and
//  1. Completions come from store_logged_poll alone, called on the loop's thread after `notify`.
//  2. With DURABILITY_COMMIT a batch is reported when it is synced. With DURABILITY_INTERVAL it is
//     reported when the kernel has it: a loss of power goes back to the state after some batch, at
//     most STORE_LOGGED_SYNC_INTERVAL_MS, and the time that syncing takes, before, and is known
//     afterwards (store_logged_suspect).
//  3. One process at a time: a second one is refused, with the first one's process id.
//  4. A store that was closed without an error lacks nothing, and a loss of power takes nothing
//     from it: LMDB has everything, or a synced log the rest. Any opening may choose another
//     durability.
//  5. What is logged finds its place in LMDB: a store that became full opens again as it is.
//
// Invariants: those of hot_store.
//
// It neither retries nor repairs: after an error, of a sync too, the store stays failed (reads go
// on) until it is opened again. Only for room it waits, and then goes on.
#ifndef BRUSIO_STORE_ENGINE_STORE_LOGGED_H
#define BRUSIO_STORE_ENGINE_STORE_LOGGED_H

#include "base/progress.h"
#include "store/wal/log_syncer.h"
#include "port/compaction.h"
#include "port/store.h"

#define STORE_LOGGED_SYNC_INTERVAL_MS 1000

// LMDB is filled when so much has gathered in memory, or when the log, which an opening reads back,
// has so much. Each is there twice while LMDB is filled.
#define STORE_LOGGED_TABLE_BYTES_MAX ((size_t)64 << 20)
#define STORE_LOGGED_LOG_BYTES_MAX (UINT64_C(128) << 20)

// Less in a store with a small size limit: one part in STORE_LOGGED_TABLE_SHARE of it.
#define STORE_LOGGED_TABLE_SHARE 16u

#define STORE_LOGGED_MEMORY_BYTES_DEFAULT ((size_t)768 << 20)

// And when nothing was written for so many ticks.
#define STORE_LOGGED_TICK_MS 1000
#define STORE_LOGGED_IDLE_TICKS 3u

struct store_logged_config {
    const char *directory;   // made if missing; its parent must exist. Borrowed for the call
    uint64_t size_bytes_max; // as in store_lmdb_config
    size_t memory_bytes;     // for the memtables and the read cache; 0 selects the default
    enum durability durability;

    // Called from any thread, also from inside `commit`: arrange that store_logged_poll is called
    // soon on the loop's thread.
    void (*notify)(void *context);

    store_done *done; // called by store_logged_poll
    // Called by store_logged_poll. If it is NULL, every span counts as cached.
    store_fetched *fetched;
    // Called by store_logged_poll during a write stall, each time that the flush has advanced. It
    // may be NULL.
    void (*stalled)(void *context);
    void *context; // given to all four
};

struct store_logged;

// Gives a store, to be ended by store_logged_close. Errors as of store_lmdb_open; ERR_CORRUPT also
// when the log is damaged before its end, ERR_FULL also when the log has a gap and LMDB has no room
// for the records before it. `detail` (may be NULL) is for people.
WARN_UNUSED enum err store_logged_open(const struct store_logged_config *config,
                                       struct store_logged **out, struct errmsg *detail);

// The port; it lives as long as the store.
struct store store_logged_port(struct store_logged *store);

// From now on, `commit` reports to `progress`, which is borrowed and may be NULL.
void store_logged_set_progress(struct store_logged *store, struct progress_hook *progress);

// Reports, through `done`, the batches that ended since the last poll, and begins to fill LMDB when
// that is due. `done` may use the store, but not close it.
void store_logged_poll(struct store_logged *store);

// Begins to fill LMDB with what it lacks, unless that is under way.
void store_logged_flush(struct store_logged *store);

// Returns the interface to compaction, which lives as long as the store. A compaction flushes the
// memtables, trims the log and then rewrites LMDB's file.
struct compactor store_logged_compactor(struct store_logged *store);

// The bytes of the hot tables: what LMDB lacks, or has not yet synced.
size_t store_logged_backlog_bytes(const struct store_logged *store);

// What users may still add, as LMDB knew it last.
uint64_t store_logged_spare_bytes(const struct store_logged *store);

// Returns how many fetches have ended since the store was opened.
uint64_t store_logged_fetches(const struct store_logged *store);

// How the log was synced since the store was opened.
struct log_syncer_counters store_logged_syncs(const struct store_logged *store);

// The machine lost power, or was reset, while the store was open for DURABILITY_INTERVAL: batches
// that were reported in the last moments before may be gone. It stays so, over openings too, until
// store_logged_trust.
bool store_logged_suspect(const struct store_logged *store);

// Returns true once structural damage has made the store fail.
bool store_logged_is_damaged(const struct store_logged *store);

// Ends the suspicion, synced: the store was brought in sync with others. ERR_FULL or ERR_IO: it
// stays.
WARN_UNUSED enum err store_logged_trust(struct store_logged *store);

// Fills LMDB (reporting nothing more), removes the log, drops the open batch, unlocks the
// directory. After an error the log stays for the next opening. NULL is fine.
void store_logged_close(struct store_logged *store);

#endif
