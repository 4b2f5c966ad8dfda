// One file of a write-ahead log.
//
// Its room is taken before records are written into it, and kept: the next records are written over
// those of a former round, which their numbers tell apart. So a sync changes nothing in the file
// system's own data, and a full disk still takes what the file has room for.
//
// Promise: after log_file_append failed the file has at most a torn record at its end, and the next
// append would write over it.
//
// Invariants
//  1. `end` is behind whole records only, and not behind `length`.
//
// It does not sync: whoever needs that has the file.
#ifndef BRUSIO_STORE_WAL_LOG_FILE_H
#define BRUSIO_STORE_WAL_LOG_FILE_H

#include "store/wal/log_record.h"
#include "base/limit.h"
#include "base/progress.h"
#include "port/file.h"

// No record is appended beyond this length, unless it is the first of its file. Releases before
// 0.5.0 could write longer files, so those are still read.
#define LOG_FILE_BYTES_MAX ((uint64_t)LIMIT(WAL_FILE_BYTES, UINT64_C(4) << 30))

struct log_file {
    struct files files;
    struct file *file; // NULL: not open
    uint64_t length;
    uint64_t end;  // where the next record goes
    uint64_t last; // the number of the one before, or 0
    bool is_trimming;
    uint64_t trimmed_length; // the space after `end` that trimming leaves
};

// Opens the file `name`. A missing one is made, empty, when `create`; otherwise ERR_NOT_FOUND.
// ERR_FULL or ERR_IO, as below.
WARN_UNUSED enum err log_file_open(const struct files *files, const char *name, bool create,
                                   struct log_file *out);
void log_file_close(struct log_file *log);

struct log_content {
    uint8_t *bytes; // owned, and read-only
    size_t length;
    void (*unmap)(uint8_t *bytes, size_t length); // NULL if `bytes` is a copy
};

// Provides the whole file. Where possible it is mapped, so that the kernel reads and evicts its
// pages as needed. Returns ERR_IO if it cannot be read.
WARN_UNUSED enum err log_file_read(const struct log_file *log, struct log_content *out);
// Accepts a zeroed struct.
void log_content_release(struct log_content *content);

// Writes the file's bytes again, so that the next sync covers all of them.
WARN_UNUSED enum err log_file_rewrite(const struct log_file *log);

// Makes the file at least `length` bytes long.
WARN_UNUSED enum err log_file_reserve(struct log_file *log, uint64_t length);

// Makes the next record the first of the file, and starts to trim the file to at most
// `length_max` bytes. The store beneath must have all of the file's records.
void log_file_rewind(struct log_file *log, uint64_t length_max);

// Truncates the file by one step if `is_trimming`. Freeing gigabytes at once would take seconds.
void log_file_trim(struct log_file *log);

// Returns whether a record with `ops_bytes` would be the first, or would end within `length_max`.
bool log_file_fits(const struct log_file *log, size_t ops_bytes, uint64_t length_max);

// `head` is that of `ops`. ERR_FULL: the disk or the file is full, and nothing was written.
WARN_UNUSED enum err log_file_append(struct log_file *log, const struct log_head *head,
                                     struct rope_view ops, struct progress_hook *progress);

#endif
