// The DUMP format for strings: a type byte, the RDB-encoded value, the RDB version and a checksum.
//
// Redis 5 and later can restore the output of dump_write. dump_read accepts a string from any Redis
// version, and is safe on arbitrary bytes.
#ifndef BRUSIO_CORE_COMMAND_DUMP_H
#define BRUSIO_CORE_COMMAND_DUMP_H

#include "base/buf.h"

void dump_write(struct buf *out, struct slice value);

// Decodes a DUMP payload into `value`, which must be empty. Returns ERR_CORRUPT for a wrong
// checksum or an unknown RDB version, ERR_INVALID if the payload is not a string, and ERR_TOO_LARGE
// if the string does not fit in `value`.
WARN_UNUSED enum err dump_read(struct slice bytes, struct buf *value);

#endif
