// Recognizes archives, databases and other binary files by their first bytes, so that an import can
// say what the file is and how to convert it.
//
// Any input is safe to pass. The rest of the file is not checked.
#ifndef BRUSIO_BASE_FILE_TYPE_H
#define BRUSIO_BASE_FILE_TYPE_H

#include "base/buf.h"

// The number of leading bytes that file_type_require_text examines.
#define FILE_TYPE_START_BYTES 1024

// Returns ERR_OK if `start` may be the beginning of a text file in `charset`, or with a byte-order
// mark. Otherwise returns ERR_INVALID, with the file's type and the command that converts `path` in
// `problem`. For an SQLite database, that command runs `sql`, which must not contain double quotes.
WARN_UNUSED enum err file_type_require_text(struct slice start, const char *charset,
                                            const char *path, const char *sql,
                                            struct errmsg *problem);

#endif
