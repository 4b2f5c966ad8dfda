// Reads an RDB file, the snapshot of a Redis 6 to 8 or Valkey server, as a series of entries.
//
// The `keyspace` of an entry is its Redis database number. A collection becomes consecutive
// entries, each with a chunk of its elements as the value (model/chunk.h). Every key is passed to
// the reader's visitor or counted in a warning. If a collection has an oversized element, the
// visitor may get its first chunks, but never its last one.
//
// The reader is safe on any bytes, and its memory does not grow with the size of the file.
#ifndef BRUSIO_CLI_KEYFILE_RDB_FILE_H
#define BRUSIO_CLI_KEYFILE_RDB_FILE_H

#include "cli/keyfile/key_reader.h"

// Database numbers must be below this limit.
#define RDB_DATABASES_MAX 1024u

// Returns true if the input starts like an RDB file. Consumes nothing.
bool rdb_file_is_next(struct input *input);

// Reads an input that rdb_file_is_next has accepted, and that consists of `count` snapshots, such
// as one for each shard of a Redis Cluster. On an error, sets `reader->problem`. A snapshot's
// checksum is verified only after its last entry has been visited. The commands of an append-only
// file may follow the snapshots, and are left unread.
WARN_UNUSED enum err rdb_file_read(struct key_reader *reader, size_t count);

#endif
