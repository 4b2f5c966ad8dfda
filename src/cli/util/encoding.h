// Any bytes as text that a terminal, or a line of a list, can show.
//
// Promise: what is written holds no control characters, and is reversible: a backslash is doubled,
// everything that is not printable UTF-8 becomes \xXX, and so do bidirectional controls.
#ifndef BRUSIO_CLI_UTIL_ENCODING_H
#define BRUSIO_CLI_UTIL_ENCODING_H

#include "base/buf.h"

void encoding_printable(struct buf *out, struct slice bytes);

#endif
