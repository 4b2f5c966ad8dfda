// Fills a new node with the snapshot or the append-only file that Redis has left in its directory.
//
// Invariants
//  1. The node's directory appears only when it has all keys of that file. No client sees a
//     part of them, and an interrupted import starts again.
//  2. A snapshot is never imported in place of an append-only file, which may have later writes.
//  3. The files of Redis are only read.
//  4. The import fails if a database exceeds its size limit, which would cause evictions.
//  5. No client finds a new node without its users.
#ifndef BRUSIO_CLI_CONTAINER_FIRST_IMPORT_H
#define BRUSIO_CLI_CONTAINER_FIRST_IMPORT_H

#include "cli/container/loading_server.h"
#include "cli/container/redis_service.h"
#include "cli/container/volumes.h"

struct first_import {
    char path[FILE_PATH_BYTES_MAX];     // of the file or directory to import
    char manifest[FILE_PATH_BYTES_MAX]; // in that directory, or empty
    bool is_append_only;                // it is an append-only file
    bool is_expected;                   // Redis would have loaded it
    bool needs_whole_log;               // as in struct redis_files
    int file;                           // its descriptor or that of the manifest, or -1
    int open_errno;                     // why that could not be opened

    // The caller sets these from the node's settings, before first_import_run.
    struct loading_config loading;
    uint64_t limit_bytes;   // of each database, or 0
    const char *users_path; // borrowed: a file with the users of Redis, or NULL
};

// Looks at the files in `directory`. Call it before volumes_prepare, while the process may still be
// able to read them as root. Call first_import_release even after an error.
WARN_UNUSED enum err first_import_open(struct first_import *import, const char *directory,
                                       const struct redis_files *files, struct errmsg *detail);
void first_import_release(struct first_import *import);

// Imports the file and the users, if there are any and the node is new. A node that is not `alone`,
// but will join others, cannot import.
WARN_UNUSED enum err first_import_run(const struct first_import *import,
                                      const struct volumes *volumes, bool is_alone,
                                      struct errmsg *detail);

#endif
