// The directories of `brusio join` in the user's home directory.
#ifndef BRUSIO_PROG_BRUSIO_JOIN_DIRECTORY_H
#define BRUSIO_PROG_BRUSIO_JOIN_DIRECTORY_H

#include "base/signing.h"
#include "cli/util/file.h"

// Sets `out` to `rest` below the directory that the environment variable `variable` names, or else
// below `fallback` in the home directory.
WARN_UNUSED enum err join_directory_of_user(const char *variable, const char *fallback,
                                            const char *rest, char out[FILE_PATH_BYTES_MAX],
                                            struct errmsg *detail);

// Sets `out` to the default directory of a peer of the cluster with this certificate authority.
WARN_UNUSED enum err join_directory_default(const struct signing_key *authority,
                                            char out[FILE_PATH_BYTES_MAX], struct errmsg *detail);

// Finds the only peer in a default directory. Returns ERR_INVALID if there are none or several.
WARN_UNUSED enum err join_directory_find(char out[FILE_PATH_BYTES_MAX], struct errmsg *detail);

// Creates a directory and its parents. `path` is modified during the call.
WARN_UNUSED enum err join_directory_make(char *path, struct errmsg *detail);

#endif
