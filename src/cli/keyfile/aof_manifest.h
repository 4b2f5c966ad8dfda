// Parses the manifest of an append-only file of Redis 7 and later, or of Valkey. Each of its lines
// describes a base file, an incremental file, or a history file that a rewrite has replaced:
//
//   file appendonly.aof.1.base.rdb seq 1 type b
//
// The parser is safe on any bytes.
#ifndef BRUSIO_CLI_KEYFILE_AOF_MANIFEST_H
#define BRUSIO_CLI_KEYFILE_AOF_MANIFEST_H

#include "base/buf.h"

// Appends the length-prefixed names of the files to replay, in order. There is at least one, and
// none has a slash or a NUL. Returns ERR_INVALID with the number of the line in `detail`.
WARN_UNUSED enum err aof_manifest_parse(struct slice text, struct buf *names,
                                        struct errmsg *detail);

#endif
