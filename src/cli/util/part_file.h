// Writes a file atomically. Every file that the CLI produces goes through this module.
//
// Guarantees
//  1. The data goes to a temporary file of its own in the destination's directory. Only a complete,
//     synced file is renamed into place, and the directory is synced afterwards. A failed or killed
//     writer leaves the previous file intact, and of two concurrent writers the last one wins.
//  2. A symbolic link is followed: its target is replaced and the link stays.
//  3. A pipe or a device is written directly, so guarantee 1 does not apply to it.
//  4. Replacing a file never widens its permissions.
#ifndef BRUSIO_CLI_UTIL_PART_FILE_H
#define BRUSIO_CLI_UTIL_PART_FILE_H

#include "cli/util/file.h"

#include <stdio.h>

enum { PART_FILE_PRIVATE = 0600 };

struct part_file {
    FILE *stream;     // the caller writes here
    const char *path; // borrowed; NULL for standard output
    // The file to replace, with symbolic links resolved. Empty if `stream` is written directly.
    char target[FILE_PATH_BYTES_MAX];
    char temporary[FILE_PATH_BYTES_MAX];
    bool is_linked; // whether `temporary` exists in the directory yet
};

// Whether `path` names standard output, as "-" and "/dev/stdout" do.
bool part_file_is_stdout(const char *path);

// Opens a destination that the user named: standard output, or a file that only its owner can read.
// After an error (ERR_IO, ERR_TOO_LARGE), do not call part_file_end.
WARN_UNUSED enum err part_file_begin(struct part_file *file, const char *path,
                                     struct errmsg *detail);

// Like part_file_begin, but creates the file with the permissions `mode`, masked by the umask.
WARN_UNUSED enum err part_file_begin_with_mode(struct part_file *file, const char *path,
                                               mode_t mode, struct errmsg *detail);

// `error` is the caller's result of writing the file. If it is ERR_OK, commits the file by renaming
// it into place; otherwise discards the file and returns `error`. Returns ERR_IO if the commit or
// any earlier write to the stream failed.
WARN_UNUSED enum err part_file_end(struct part_file *file, enum err error, struct errmsg *detail);

#endif
