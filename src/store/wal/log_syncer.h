// The background thread of a write-ahead log: it syncs the files, and says how far they are synced.
//
// All that was appended before a sync begins is synced by it, however many records that are.
//
// Promise
//  1. A sync begins sync_ms after the first record that is not synced, or at once after
//     log_syncer_hurry; or when the one before it ends. With a sync_ms of 0, and many changes in a
//     record, it waits for half as long as the last one took, so that more are synced at once.
//  2. `notify` is called from the thread, which holds no lock then, after each sync, and, from the
//     first record after a log_syncer_rest on, once in tick_ms.
//  3. While nothing is to be done the thread sleeps.
//
// Invariants
//  1. What log_syncer_synced names, and all records before it, are synced.
//
// It reports the first error of syncing, and syncs nothing after it.
#ifndef BRUSIO_STORE_WAL_LOG_SYNCER_H
#define BRUSIO_STORE_WAL_LOG_SYNCER_H

#include "port/file.h"

#define LOG_SYNCER_FILES 2

struct log_syncer_config {
    struct files files;
    struct file *synced[LOG_SYNCER_FILES]; // borrowed until the stop
    uint64_t last;                         // the number of the last record so far, which is synced
    uint64_t sync_ms;
    uint64_t tick_ms;
    void (*notify)(void *context, bool ticks);
    void *context;
};

struct log_syncer;

// Gives a running syncer, or ERR_IO when no thread can be started.
WARN_UNUSED enum err log_syncer_start(const struct log_syncer_config *config,
                                      struct log_syncer **out, struct errmsg *detail);

// Record `sequence`, with so many changes, was appended to file number `file`. Numbers rise. Cheap
// when nothing slept.
void log_syncer_appended(struct log_syncer *syncer, unsigned file, uint64_t sequence,
                         uint64_t changes);

// Somebody waits for what is not synced.
void log_syncer_hurry(struct log_syncer *syncer);

// Ends the ticks until something is appended.
void log_syncer_rest(struct log_syncer *syncer);

uint64_t log_syncer_synced(const struct log_syncer *syncer);

struct log_syncer_counters {
    uint64_t syncs;
    uint64_t sync_ns; // that they took, together
};
struct log_syncer_counters log_syncer_counters(const struct log_syncer *syncer);

// ERR_OK, ERR_FULL or ERR_IO: how syncing went so far.
enum err log_syncer_error(const struct log_syncer *syncer);

// Ends the thread and frees the syncer; returns how syncing went. NULL is fine. What was appended
// last may not be synced.
enum err log_syncer_stop(struct log_syncer *syncer);

#endif
