// Parses the contents of a file that holds a secret: a token, a cluster key or a password.
//
// The secret is the first non-empty line, without surrounding whitespace. The file may be in any
// encoding that charset.h accepts.
//
// A first line that is a comment or the header of a file format is easy to guess, so it is an
// error. The line is not skipped: earlier releases used it as the secret, and a node that silently
// chose another line would lock out its clients and peers during a rolling upgrade.
#ifndef BRUSIO_BASE_SECRET_FILE_H
#define BRUSIO_BASE_SECRET_FILE_H

#include "base/buf.h"

// On success `out` borrows from `bytes` or from `scratch`, an empty buffer for converted text.
// Returns ERR_INVALID, or ERR_TOO_LARGE if `scratch` is too small. `problem` never quotes the file.
WARN_UNUSED enum err secret_file_parse(struct slice bytes, struct buf *scratch, struct slice *out,
                                       struct errmsg *problem);

#endif
