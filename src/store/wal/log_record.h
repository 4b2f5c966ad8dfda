// The form of a write-ahead log: records, one for each batch, one behind the other.
//
// A record is a head and the operations of the batch as store_batch has them. Each begins at a
// multiple of LOG_RECORD_STEP. Logs of the first form, which are only read, have a shorter head and
// stand without gaps between them.
//
// Promise: any bytes give whole records, as they were made, or none. The checksums cover all of a
// record, and are keyed with the log's seed: neither what a former log left in the file nor what a
// user put into a value passes for a record.
//
// It reads and writes no file.
#ifndef BRUSIO_STORE_WAL_LOG_RECORD_H
#define BRUSIO_STORE_WAL_LOG_RECORD_H

#include "base/rope.h"

#define LOG_FORM 2u
#define LOG_RECORD_STEP 8u

// How to read the records of a log.
struct log_key {
    unsigned form; // 1 or LOG_FORM
    uint64_t seed;
};

// Each number in the machine's order, as in LMDB's own file.
struct log_head {
    uint64_t sum; // of the rest of the head, so that looking for records reads no operations
    uint64_t ops_sum;
    uint64_t sequence;
    uint64_t synced; // the number of the last record that was known to be synced
    uint64_t length; // of the operations
};

struct log_record {
    uint64_t sequence;
    uint64_t synced;  // 0 in the first form
    struct slice ops; // borrows the log
};

// The head that stands before `ops`.
struct log_head log_head_of(uint64_t seed, uint64_t sequence, uint64_t synced,
                            struct rope_view ops);

// Where the record behind `length` bytes begins.
static inline uint64_t log_record_align(uint64_t length)
{
    return (length + LOG_RECORD_STEP - 1) / LOG_RECORD_STEP * LOG_RECORD_STEP;
}

// Finds the first record at or behind `*position` of `log` whose number is at least `sequence`, and
// moves behind it; false when there is none. Bytes that are no record are passed over.
bool log_record_find(struct slice log, struct log_key key, uint64_t sequence, size_t *position,
                     struct log_record *out);

#endif
