// Keys and values as other programs' files have them: tables (CSV), and commands for Redis.
//
// A table names its columns in its first row, or in one of the next ten: `key` and `value`, and
// perhaps `encoding`, which is "base64" where the bytes of a row are no text, and `expires`, a time
// as utc_time.h has it. Commas, semicolons and tabs separate; the text may be UTF-16. Commands are
// those that `redis-cli --pipe` takes: SET, with a key and a value, and perhaps PXAT and when it
// expires.
//
// Promise: what was written is read as it was, whatever the bytes. Reading is total over any bytes.
#ifndef BRUSIO_CLI_BACKUP_PAIRS_FILE_H
#define BRUSIO_CLI_BACKUP_PAIRS_FILE_H

#include "model/snapshot_entry.h"

enum pairs_format {
    PAIRS_NONE, // neither of both
    PAIRS_TABLE,
    PAIRS_COMMANDS
};

// By the end of the file's name: .csv, .tsv or .resp, in any case.
enum pairs_format pairs_format_of(const char *path);

// What stands before the first pair, and each pair.
void pairs_begin(struct buf *out, enum pairs_format format);
void pairs_append(struct buf *out, enum pairs_format format, const struct snapshot_entry *pair);

// Called for each pair, which was in line `line`, or was command `line`; slices borrow for the
// call. False ends it.
typedef bool pairs_visit(void *context, uint64_t line, const struct snapshot_entry *pair);

// ERR_INVALID names what is wrong, and `line` is where; nothing behind it was visited.
WARN_UNUSED enum err pairs_read(struct slice text, enum pairs_format format, pairs_visit *visit,
                                void *context, uint64_t *line, struct errmsg *detail);

#endif
