// Recognizes the parts of a Redis append-only file (AOF), which `brusio import` refuses.
//
// Since Redis 7, an AOF is a directory with a manifest, a base file and files of later commands.
// The base file is a valid RDB file, but it lacks all writes since the last rewrite.
#ifndef BRUSIO_CLI_KEYFILE_APPEND_ONLY_H
#define BRUSIO_CLI_KEYFILE_APPEND_ONLY_H

#include "base/err.h"

#include <stdbool.h>

// Returns true if `path` is named like a part of an AOF, or is a directory that has such a part.
bool append_only_is_path(const char *path);

// Returns ERR_INVALID, and explains in `detail` how to import the data of an AOF.
enum err append_only_refuse(struct errmsg *detail);

#endif
