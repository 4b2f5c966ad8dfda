// What the files of hot_store share: its state, and how the base is filled (hot_fill.c).
#ifndef BRUSIO_STORE_ENGINE_HOT_STORE_PARTS_H
#define BRUSIO_STORE_ENGINE_HOT_STORE_PARTS_H

#include "store/memtable/hot_shelves.h"
#include "store/engine/hot_store.h"
#include "store/wal/log_note.h"
#include "store/engine/read_cache.h"

struct hot_store {
    struct hot_store_config config;
    struct store_log log;
    bool suspect;

    uint64_t sequence; // of the last record
    uint64_t synced;   // of the last one that is known to be synced
    uint64_t origin;   // that of the last record before this opening

    struct hot_shelves shelves; // they take the batches
    struct hot_table frozen;    // what was taken from them, and the base does not have yet
    bool has_frozen;
    uint64_t frozen_last;       // the last record when it was taken
    uint64_t stored;            // the base says that it has all records up to this one
    uint64_t wanted;            // and is to have all up to this one
    uint64_t log_due;           // the next shelf goes when the log's file has so much
    uint64_t fill_batch;        // the batch of the base that is under way, or 0
    bool lacks_room;            // the base had none for the frozen table
    bool replaying;             // what the tables hold is in a former log
    bool has_log;               // the base says so
    struct store_budget budget; // of the base, as of its last report

    struct read_cache cache; // of the base; without the keys that a table has

    struct store_batch open_batch;
    uint64_t committed;
    uint64_t applied; // the last batch that was logged
    uint64_t reported;
    enum err failed; // the first error, for ever
    bool sync_failed;
    bool visiting;
};

void hot_store_fail(struct hot_store *store, enum err error);

// Puts the open batch, which is logged, into the tables.
void hot_store_add(struct hot_store *store);

// What the tables ask of the base.
struct store_load hot_store_load(const struct hot_store *store);

// Gives the base the next shelf, unless that is under way or nothing is missing there.
void hot_store_fill_next(struct hot_store *store);

// Whether the base may need more for what the tables have, and for `batch`, than what is left of
// it.
bool hot_store_overflows(const struct hot_store *store, const struct store_batch *batch);

// Makes place for `batch` in the tables, if that can be had.
void hot_store_make_room(struct hot_store *store, const struct store_batch *batch);

// What the shelves may have together by now.
size_t hot_store_table_max(const struct hot_store *store);

// Plans when shelves go although there is room for more: each has its turn while a file of the log
// fills, and evenly, so that they do not all go at the file's end, with little in most of them.
void hot_store_pace(struct hot_store *store);

// Whether a shelf has to be given to the base.
bool hot_store_is_full(const struct hot_store *store);

// Fills the base with all that the tables have; all of it is synced. ERR_FULL, or the store's
// error.
WARN_UNUSED enum err hot_store_fill_all(struct hot_store *store);

// Tells the base, which has everything, whether there is a log beside it from now on.
WARN_UNUSED enum err hot_store_note_log(struct hot_store *store, bool has_log);

#endif
