// Writes a stream with its consumer groups in the RDB encoding of Redis 7.0
// (redis_format/rdb_stream.h).
#ifndef BRUSIO_CORE_COMMAND_DUMP_STREAM_H
#define BRUSIO_CORE_COMMAND_DUMP_STREAM_H

#include "core/txn/txn.h"

// Appends the type byte and the value of the stream at `key`.
void dump_stream(struct txn *txn, struct slice key, struct buf *out);

#endif
