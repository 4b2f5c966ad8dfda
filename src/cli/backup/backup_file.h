// The file that 'brusio backup' writes: keyspaces, their settings, keys and values, with checksums.
//
//     "brusio backup 1\n"
//     blocks: kind (a byte), length (4 bytes), so many bytes, checksum (8 bytes)
//
// First a block for each keyspace, a JSON object; then blocks of snapshot entries (their `keyspace`
// is the place of that block); then one that ends the file, a JSON object with the number of keys
// and the digest of each keyspace. Numbers are big-endian.
//
// Promise
//  1. The checksum of a block is of all blocks up to it: none can be altered, missing, twice or at
//     another place without notice, and a file that was cut does not end.
//  2. Reading is total over any bytes, and takes memory for one block.
#ifndef BRUSIO_CLI_BACKUP_BACKUP_FILE_H
#define BRUSIO_CLI_BACKUP_BACKUP_FILE_H

#include "base/buf.h"

#include <jansson.h>
#include <stdio.h>

enum backup_block { BACKUP_KEYSPACE = 'K', BACKUP_ENTRIES = 'E', BACKUP_END = 'Z' };

#define BACKUP_BLOCK_BYTES ((size_t)1 << 20)
#define BACKUP_BLOCK_BYTES_MAX (BACKUP_BLOCK_BYTES + (10u << 20))

struct backup_file {
    FILE *stream; // borrowed
    uint64_t sum; // of all that was read or written
    uint64_t position;
    enum backup_block kind; // that was read last
    struct buf block;       // and its bytes
};

void backup_file_init(struct backup_file *file, FILE *stream);
void backup_file_release(struct backup_file *file);

// Each gives ERR_IO when the stream takes no more.
WARN_UNUSED enum err backup_file_begin(struct backup_file *file, struct errmsg *detail);
WARN_UNUSED enum err backup_file_write(struct backup_file *file, enum backup_block kind,
                                       struct slice bytes, struct errmsg *detail);
// Takes `object`.
WARN_UNUSED enum err backup_file_write_json(struct backup_file *file, enum backup_block kind,
                                            json_t *object, struct errmsg *detail);

// From the stream's beginning on. ERR_INVALID: it is no backup; ERR_VERSION: a newer program wrote
// it.
WARN_UNUSED enum err backup_file_open(struct backup_file *file, struct errmsg *detail);
// Reads the next block. ERR_CORRUPT: the file is damaged, or was cut; after BACKUP_END, that it
// goes on.
WARN_UNUSED enum err backup_file_read(struct backup_file *file, struct errmsg *detail);

#endif
