// The write-ahead log of a store: two files that it alternates between, and the mark that says how
// to read them.
//
// Promise
//  1. A record is in the log, in the kernel's hands, when store_log_append has returned well.
//  2. Records never change; a file is written over as a whole, when the store beneath has all of
//     it.
//
// Invariants
//  1. While records are appended the mark is there, synced, with this log's seed.
//  2. The numbers of the records of one file follow one another, and those of the file that takes
//     records come after those of the other one. What a former round left behind them has lower
//     numbers, all of which the store beneath has.
//
// It syncs nothing of what is appended, and knows nothing of the store beneath.
#ifndef BRUSIO_STORE_WAL_STORE_LOG_H
#define BRUSIO_STORE_WAL_STORE_LOG_H

#include "store/wal/log_file.h"
#include "store/wal/log_mark.h"
#include "store/wal/log_replay.h"

#define STORE_LOG_FILE_0 "brusio.log.0"
#define STORE_LOG_FILE_1 "brusio.log.1"

struct store_log {
    struct files files;
    uint8_t boot[LOG_MARK_BOOT_BYTES];
    struct log_mark former; // what the mark says, at first of the former log
    struct log_file logs[LOG_FILES];
    unsigned active; // the file that takes records
    unsigned latest; // the one that has the last record
    uint64_t seed;
    uint64_t room_bytes;            // that a file takes at a time
    bool awaits_trim[LOG_FILES];    // see store_log_request_trim
    bool cramped;                   // the disk had no more for the file that takes records
    struct progress_hook *progress; // borrowed; may be NULL
};

// Opens what a former log left, in a directory that nobody else uses; ended by store_log_close,
// also after an error. `boot` as for log_mark_read. `has_log`: there must be one. ERR_NOT_FOUND (a
// file of it is missing; nothing was made), ERR_CORRUPT (the mark is damaged, or missing beside a
// log), ERR_FULL or ERR_IO.
WARN_UNUSED enum err store_log_open(const struct files *files, const uint8_t *boot, bool has_log,
                                    struct store_log *out);

// Visits what the former log has from record `first` on, as log_replay. Before the first visit all
// of it is safe from a loss of power, even if a sync of it failed once. Also ERR_FULL or ERR_IO.
WARN_UNUSED enum err store_log_replay(const struct store_log *log, uint64_t first, log_visit *visit,
                                      void *context, struct log_end *out);

// Drops all records, for good, and begins a new log. `seed` is random. `room_bytes`, a multiple of
// LOG_RECORD_STEP, is what each file has at first, and takes at a time. ERR_FULL or ERR_IO.
WARN_UNUSED enum err store_log_begin(struct store_log *log, uint64_t seed,
                                     enum durability durability, uint64_t room_bytes);

// Goes on with the former log, all of which was replayed without a gap, where it ended. Otherwise
// as store_log_begin.
WARN_UNUSED enum err store_log_resume(struct store_log *log, const struct log_end *end,
                                      enum durability durability, uint64_t room_bytes);

// Numbers follow one another. `synced` is that of the last record known to be synced. ERR_FULL
// (nothing was written) or ERR_IO.
WARN_UNUSED enum err store_log_append(struct store_log *log, uint64_t sequence, uint64_t synced,
                                      struct rope_view ops);

// From now on the other file takes the records, if the store beneath has all that it holds:
// the records up to number `stored`.
void store_log_turn(struct store_log *log, uint64_t stored);

// Asks for each file to be cut back to its initial size, as soon as the store beneath has all of
// its records. store_log_trim and store_log_turn do the work.
void store_log_request_trim(struct store_log *log);

// Trims the requested files whose records are all at or below `stored`. Returns whether no file is
// left to trim.
bool store_log_trim(struct store_log *log, uint64_t stored);

// Cuts each file that is much longer than `bytes` to that length, if all of its records are at or
// below `stored`. Each call does one step of all trims, so repeat it while store_log_is_trimming.
void store_log_shrink(struct store_log *log, uint64_t stored, uint64_t bytes);
bool store_log_is_trimming(const struct store_log *log);

// The other file can take the next records once the store beneath has all up to this one.
uint64_t store_log_waits_for(const struct store_log *log);

// What the file that takes records has, in bytes.
uint64_t store_log_bytes(const struct store_log *log);

// The file that takes records is nearly full, and the disk has no more for it.
bool store_log_is_cramped(const struct store_log *log);

// Says that nothing is missing in the files, which are synced: the next opening reads them.
WARN_UNUSED enum err store_log_leave(struct store_log *log);

// Erases all records, which the store beneath must have. The files keep their initial size, so that
// the next opening needs no free disk space.
void store_log_clear(struct store_log *log);

// Safe on zeros.
void store_log_close(struct store_log *log);

#endif
