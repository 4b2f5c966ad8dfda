// What the store beneath a write-ahead log notes of the log, in the same batch as the records that
// it takes over: the number of the last one, and whether there is a log that may have more.
//
// Promise: a log that was removed is missed, whatever else is there.
//
// It is hidden from whoever reads the store through the log: log_note_name says where it is.
#ifndef BRUSIO_STORE_WAL_LOG_NOTE_H
#define BRUSIO_STORE_WAL_LOG_NOTE_H

#include "port/store.h"

struct log_note {
    uint64_t sequence; // 0: no record was taken over yet
    bool has_log;
    struct slice ranges; // of some keys later ones too (hot_shelves_append); borrowed
};

// Its key in STORE_META.
struct slice log_note_name(void);

// Zeros when there never was a log. What it borrows lives until the next read. ERR_CORRUPT or
// ERR_IO.
WARN_UNUSED enum err log_note_read(const struct store *store, struct log_note *out);

#define LOG_NOTE_RANGES_BYTES_MAX 2048u
#define LOG_NOTE_BYTES_MAX (9u + LOG_NOTE_RANGES_BYTES_MAX)

// What the store has under that key; borrows `bytes`.
struct slice log_note_value(struct log_note note, uint8_t bytes[LOG_NOTE_BYTES_MAX]);

// Into the store's open batch.
void log_note_put(const struct store *store, struct log_note note);

// ERR_CORRUPT, and what to do about it in `detail`.
enum err log_note_is_missed(const char *where, struct errmsg *detail);

#endif
