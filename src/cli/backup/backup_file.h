// The backup file format.
//
//     "brusio backup 3\n"
//     blocks: kind (1 byte), length (4 bytes), payload, checksum (8 bytes)
//
// Numbers are big-endian. The blocks come in this order:
//
//     'C'  the cluster's settings as a JSON object (cluster_settings.h); absent in format 1
//     'K'  one per keyspace or channel: its settings as a JSON object (contents.h)
//     'E'  snapshot entries, whose `keyspace` is the index of a 'K' block
//     'R'  from format 3 on, one per optimistic replica: a JSON object with its name (replicas.h)
//     'B'  a part of the bundle of the preceding 'R'
//     'Z'  a JSON array with the number of keys and the digest of each keyspace
//
// Format 2 also added collections and long keys.
//
// Guarantees
//  1. A block's checksum covers all blocks up to it, so a changed, missing, repeated or reordered
//     block is detected. A truncated file is detected because it has no 'Z' block.
//  2. The reader accepts any input safely and holds one block in memory.
#ifndef BRUSIO_CLI_BACKUP_BACKUP_FILE_H
#define BRUSIO_CLI_BACKUP_BACKUP_FILE_H

#include "base/buf.h"

#include <jansson.h>
#include <stdio.h>

enum backup_block {
    BACKUP_CLUSTER = 'C',
    BACKUP_KEYSPACE = 'K',
    BACKUP_ENTRIES = 'E',
    BACKUP_REPLICA = 'R',
    BACKUP_BUNDLE = 'B',
    BACKUP_END = 'Z'
};

#define BACKUP_BLOCK_BYTES ((size_t)1 << 20)
// The size limit of a block. The block with the cluster's settings is the largest, because it
// includes about 200 bytes for each registered person.
#define BACKUP_BLOCK_BYTES_MAX ((size_t)64 << 20)

struct backup_file {
    FILE *stream;    // not owned: the caller closes the stream
    unsigned format; // the format version, set by backup_file_open
    uint64_t sum;    // the checksum of all blocks so far
    uint64_t position;
    enum backup_block kind; // the kind of the last block read
    struct buf block;       // the payload of the last block read
};

void backup_file_init(struct backup_file *file, FILE *stream);
void backup_file_release(struct backup_file *file);

// The three functions below return ERR_IO if the stream cannot be written.
WARN_UNUSED enum err backup_file_begin(struct backup_file *file, struct errmsg *detail);
WARN_UNUSED enum err backup_file_write(struct backup_file *file, enum backup_block kind,
                                       struct slice bytes, struct errmsg *detail);
// Writes `object` as one block, and releases the caller's reference to `object`.
WARN_UNUSED enum err backup_file_write_json(struct backup_file *file, enum backup_block kind,
                                            json_t *object, struct errmsg *detail);

// Reads the backup file's header. Returns ERR_INVALID if the file is not a backup, and ERR_VERSION
// if its format is newer than this program supports.
WARN_UNUSED enum err backup_file_open(struct backup_file *file, struct errmsg *detail);
// Reads the backup file's next block. Returns ERR_CORRUPT if the file is damaged, is truncated, or
// has data after the BACKUP_END block.
WARN_UNUSED enum err backup_file_read(struct backup_file *file, struct errmsg *detail);

#endif
