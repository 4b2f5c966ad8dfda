#include "cli/keyfile/rdb_output.h"

#include "redis_format/rdb_checksum.h"

#include <errno.h>
#include <inttypes.h>

enum { OUTPUT_STEP_BYTES = 64 << 10 };

static void seek_output(struct rdb_output *output, off_t offset)
{
    if (output->write_errno == 0 && fseeko(output->file, offset, SEEK_SET) != 0)
        output->write_errno = errno;
}

static void write_output(struct rdb_output *output, struct slice bytes)
{
    if (output->write_errno == 0 &&
        fwrite(bytes.bytes, 1, bytes.length, output->file) != bytes.length)
        output->write_errno = errno;
}

void rdb_output_init(struct rdb_output *output, FILE *file)
{
    *output = (struct rdb_output){.version = RDB_VERSION_REDIS_5, .file = file};
    buf_init(&output->pending, SIZE_MAX);
    seek_output(output, RDB_HEADER_BYTES);
}

void rdb_output_release(struct rdb_output *output)
{
    buf_release(&output->pending);
}

void rdb_output_require(struct rdb_output *output, uint64_t version)
{
    if (output->version < version)
        output->version = version;
}

static void write_pending_records(struct rdb_output *output)
{
    struct slice records = buf_slice(&output->pending);
    output->checksum = rdb_checksum_add(output->checksum, records);
    output->length += records.length;
    write_output(output, records);
    buf_clear(&output->pending);
}

void rdb_output_drain(struct rdb_output *output)
{
    if (output->pending.length >= OUTPUT_STEP_BYTES)
        write_pending_records(output);
}

void rdb_output_copy(struct rdb_output *output, struct spool *spool, uint64_t length)
{
    while (length > 0) {
        struct slice bytes =
            spool_read(spool, length < OUTPUT_STEP_BYTES ? length : OUTPUT_STEP_BYTES);
        if (bytes.length == 0)
            return;
        buf_append_slice(&output->pending, bytes);
        rdb_output_drain(output);
        length -= bytes.length;
    }
}

void rdb_output_finish(struct rdb_output *output)
{
    struct buf header;
    buf_init(&header, SIZE_MAX);
    if (output->version >= RDB_VERSION_VALKEY_9)
        buf_append_format(&header, "VALKEY%03" PRIu64, output->version);
    else
        buf_append_format(&header, "REDIS%04" PRIu64, output->version);
    buf_append_u8(&output->pending, RDB_OPCODE_END);
    write_pending_records(output);
    uint64_t of_header = rdb_checksum_add(0, buf_slice(&header));
    rdb_append_little_endian(&output->pending,
                             rdb_checksum_join(of_header, output->checksum, output->length), 8);
    write_output(output, buf_slice(&output->pending));
    seek_output(output, 0);
    write_output(output, buf_slice(&header));
    buf_release(&header);
}
