// Reads a Redis stream from the RDB format, and converts it to the items of the trees that
// core/tree/stream.h describes. The items satisfy the invariants there, except that duplicate keys
// are not detected. It also writes the nodes of a stream.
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

// The default of Redis' stream-node-max-entries.
enum { RDB_STREAM_NODE_ENTRIES = 100 };

void rdb_stream_read(struct rdb_items *items, uint64_t rdb_type);

// A node that is being written. The caller initializes and releases `entries`, may choose `links`,
// and zeroes the rest.
struct rdb_stream_node {
    struct buf entries;
    enum listpack_links links;
    bool depends_on_links; // set by the first entry that has different bytes in the other form
    uint64_t count;
    uint64_t base_ms;
    uint64_t base_sequence;
};

// Adds an entry with a greater ID than the others. `words` has its length-prefixed fields and
// values.
void rdb_stream_node_add(struct rdb_stream_node *node, uint64_t ms, uint64_t sequence,
                         struct slice words);
// Appends a node that has entries to `out`, and empties it.
void rdb_stream_node_write(struct rdb_stream_node *node, struct buf *out);

#endif
