// DUMP and RESTORE of values of any type, in the format of Redis (redis_format/rdb.h).
//
// Redis 5 and later can restore the output of dump_write, except that a stream needs Redis 7, and a
// hash whose fields have TTLs needs Redis 7.4.
#ifndef BRUSIO_CORE_COMMAND_DUMP_H
#define BRUSIO_CORE_COMMAND_DUMP_H

#include "core/txn/keys.h"

// The limit on the elements of a restored value, which bounds how long RESTORE blocks the node.
#define DUMP_ELEMENTS_MAX (1u << 20)

// Writes the payload of a key that exists into `out`, which must be empty. Fails the transaction
// with ERR_TOO_LARGE if it does not fit.
void dump_write(struct txn *txn, const struct key *key, struct buf *out);

// Replaces `key` with the value in a payload, which may be any bytes. Returns ERR_CORRUPT for a
// wrong checksum or version, ERR_INVALID for a malformed or unsupported value, and ERR_TOO_LARGE if
// it exceeds a limit; nothing has then been written. A duplicate member fails the transaction.
WARN_UNUSED enum err dump_restore(struct txn *txn, struct key *key, struct slice payload,
                                  uint64_t expiry_ms);
// Returns the error of dump_restore, but writes nothing.
WARN_UNUSED enum err dump_check(struct txn *txn, struct key *key, struct slice payload);

#endif
