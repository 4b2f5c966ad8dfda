// The bytes of an RDB file that is being written: its header, its records and its checksum.
//
// The version in the header depends on the records, so the header is written last. The file must
// therefore be seekable.
#ifndef BRUSIO_CLI_KEYFILE_RDB_OUTPUT_H
#define BRUSIO_CLI_KEYFILE_RDB_OUTPUT_H

#include "cli/keyfile/spool.h"
#include "redis_format/rdb.h"

struct rdb_output {
    struct buf pending;    // the caller appends here, and calls rdb_output_drain after each record
    uint64_t version;      // the oldest that can hold the records so far
    bool depends_on_links; // a record needs a server with the same enum listpack_links
    int write_errno;       // of the first failed write, or 0

    FILE *file;        // borrowed
    uint64_t length;   // of the records in the file
    uint64_t checksum; // of the same bytes
};

void rdb_output_init(struct rdb_output *output, FILE *file);
void rdb_output_release(struct rdb_output *output);

// Raises the version of the file to at least `version`.
void rdb_output_require(struct rdb_output *output, uint64_t version);

// Writes `pending` to the file if it has grown large.
void rdb_output_drain(struct rdb_output *output);
// Appends the next `length` bytes of `spool`, or all of them for UINT64_MAX.
void rdb_output_copy(struct rdb_output *output, struct spool *spool, uint64_t length);

// Writes the last record, the checksum and the header.
void rdb_output_finish(struct rdb_output *output);

#endif
