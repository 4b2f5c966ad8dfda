// The open files of a Redis append-only file (AOF), and the commands in them.
//
// Up to Redis 6, an AOF is one file. Since Redis 7, it is a directory with a manifest, a base file
// and files of later commands. The first file may begin with an RDB snapshot, which rdb_file.h
// reads.
//
// A crash can leave an incomplete command or transaction at the end of the last file. That tail is
// dropped, as Redis does by default. Anywhere else, it is damage.
#ifndef BRUSIO_CLI_KEYFILE_APPEND_ONLY_H
#define BRUSIO_CLI_KEYFILE_APPEND_ONLY_H

#include "base/buf.h"

#include <stdio.h>

struct append_only_part {
    char *path;     // owned; for messages
    FILE *file;     // owned
    uint64_t start; // of the commands; the caller moves it past a snapshot
    uint64_t end;   // of the complete commands, after append_only_check
};

// A zeroed struct has no parts.
struct append_only {
    struct append_only_part *parts; // owned; in the order of the replay
    size_t count;
    uint64_t bytes;         // of the complete commands, after append_only_check
    uint64_t dropped_bytes; // of the tail
};

// Returns true if `path` is a directory, or is named like a manifest.
bool append_only_is_multipart(const char *path);
// Returns true if `path` is named like a file that a manifest lists.
bool append_only_is_part(const char *path);
// Returns ERR_INVALID, and explains that one part lacks the writes in the others.
enum err append_only_refuse_part(struct errmsg *detail);

// Opens the files of a manifest, which is given by its own path or that of its directory. The
// caller releases `log`, also after an error.
WARN_UNUSED enum err append_only_open(struct append_only *log, const char *path,
                                      struct errmsg *detail);
// Adds a part. Takes ownership of the seekable `file`, and copies `path`.
void append_only_add(struct append_only *log, const char *path, FILE *file, uint64_t start);
void append_only_release(struct append_only *log);

// Receives each command in RESP, which is valid only during the call. `is_first` is set for the
// first command of a file, where Redis selects database 0. An error stops the reading.
typedef enum err append_only_visit(void *context, struct slice command, bool is_first,
                                   struct errmsg *detail);

// Checks the syntax, and finds the tail. It also visits the commands of an unfinished transaction.
// Every error names the file and the offset, including those of `visit`.
WARN_UNUSED enum err append_only_check(struct append_only *log, append_only_visit *visit,
                                       void *context, struct errmsg *detail);
// Visits the commands that append_only_check has found complete, even if the files have grown.
WARN_UNUSED enum err append_only_replay(const struct append_only *log, append_only_visit *visit,
                                        void *context, struct errmsg *detail);

#endif
