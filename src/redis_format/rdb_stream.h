// Reads a Redis stream from the RDB format, and converts it to the items of the trees that
// core/tree/stream.h describes. The items satisfy the invariants there, except that duplicate keys
// are not detected.
//
// Redis stores the entries in nodes. A node is a base id and a listpack with these elements:
//
//   header  live entries, deleted entries, number of fields, field..., 0
//   entry   flags, id.ms - base.ms, id.sequence - base.sequence,
//           value... (with RDB_ENTRY_SAME_FIELDS) or number of fields, (field, value)...,
//           number of preceding elements in the entry
#ifndef BRUSIO_REDIS_FORMAT_RDB_STREAM_H
#define BRUSIO_REDIS_FORMAT_RDB_STREAM_H

#include "redis_format/rdb_items.h"

enum { RDB_ENTRY_DELETED = 1, RDB_ENTRY_SAME_FIELDS = 2, RDB_STREAM_ID_BYTES = 16 };

void rdb_stream_read(struct rdb_items *items, uint64_t rdb_type);

#endif
