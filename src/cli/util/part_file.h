// A file that appears under its name when it is whole: until then it has ".part" behind it.
//
// Promise: what was there under the name before stays until then, and for good after an error.
#ifndef BRUSIO_CLI_UTIL_PART_FILE_H
#define BRUSIO_CLI_UTIL_PART_FILE_H

#include "cli/util/file.h"

#include <stdio.h>

struct part_file {
    FILE *stream;     // to be written to
    const char *path; // borrowed; NULL: standard output
    char part[FILE_PATH_BYTES_MAX];
};

// `path` "-" is standard output, whose bytes are there at once. ERR_IO, ERR_TOO_LARGE: nothing is
// to be ended.
WARN_UNUSED enum err part_file_begin(struct part_file *file, const char *path,
                                     struct errmsg *detail);

// `error` is how writing went, and given back unless it was ERR_OK; then ERR_IO when the bytes or
// the name could not be written.
WARN_UNUSED enum err part_file_end(struct part_file *file, enum err error, struct errmsg *detail);

#endif
