// Reading a write-ahead log back, from the two files that it alternates between.
//
// Promise: records are visited in the order of their numbers, each once, without a gap, from the
// first one that the store beneath does not have. A torn record at the end is passed over.
//
// It does not judge what is missing: whoever knows whether the machine was restarted does.
#ifndef BRUSIO_STORE_WAL_LOG_REPLAY_H
#define BRUSIO_STORE_WAL_LOG_REPLAY_H

#include "store/wal/log_record.h"
#include "base/err.h"

#define LOG_FILES 2

// Anything but ERR_OK ends the reading.
typedef enum err log_visit(void *context, const struct log_record *record);

// Where a log ended. A file without a record that counts ends at 0, with number 0.
struct log_end {
    size_t ends[LOG_FILES];
    uint64_t lasts[LOG_FILES];
    bool gap;         // later records were found behind one that is missing or damaged
    bool lost_synced; // a record that had been synced is missing or damaged: another one says so
};

// Visits the records of `logs` from number `first` on. Returns what `visit` did.
WARN_UNUSED enum err log_replay(const struct slice logs[LOG_FILES], struct log_key key,
                                uint64_t first, log_visit *visit, void *context,
                                struct log_end *out);

#endif
