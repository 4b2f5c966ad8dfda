// Parses the contents of a file that holds a secret: a token, a cluster key or a password.
//
// The secret is the first non-empty line, without surrounding whitespace. The file may be in any
// encoding that transcode.h accepts.
//
// A first line that is a comment or the header of a file format is easy to guess, so it is an
// error. Such a line cannot simply be skipped, because clients may already use it as the secret. A
// node that silently chose another line would lock them out.
#ifndef BRUSIO_BASE_SECRET_FILE_H
#define BRUSIO_BASE_SECRET_FILE_H

#include "base/buf.h"

// Sets `out` to the secret. `out` points into `bytes`, or into `scratch` if the text had to be
// converted to UTF-8. `scratch` must be empty. Returns ERR_INVALID if the file holds no usable
// secret, and ERR_TOO_LARGE if `scratch` is too small. `problem` never quotes the file.
WARN_UNUSED enum err secret_file_parse(struct slice bytes, struct buf *scratch, struct slice *out,
                                       struct errmsg *problem);

#endif
