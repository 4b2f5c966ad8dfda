#include "cli/keyfile/spool.h"

#include "cli/util/file.h"

#include <errno.h>

enum { SPOOL_MEMORY_BYTES = 1 << 20 };

void spool_init(struct spool *spool)
{
    *spool = (struct spool){0};
    buf_init(&spool->tail, SIZE_MAX);
}

static void discard_spooled(struct spool *spool)
{
    if (spool->is_reading)
        input_release(&spool->input);
    if (spool->file != NULL)
        fclose(spool->file);
    spool->is_reading = false;
    spool->file = NULL;
    buf_clear(&spool->tail);
}

void spool_release(struct spool *spool)
{
    discard_spooled(spool);
    buf_release(&spool->tail);
}

static void fail_spool(struct spool *spool)
{
    spool->error = errmsg_set(&spool->problem, ERR_IO,
                              "cannot write a temporary file in $TMPDIR: %s", strerror(errno));
}

static void move_tail_to_file(struct spool *spool)
{
    const struct buf *tail = &spool->tail;
    if (spool->error == ERR_OK && spool->file == NULL)
        spool->error = file_open_temporary(&spool->file, &spool->problem);
    if (spool->error == ERR_OK && tail->length > 0 &&
        fwrite(tail->bytes, 1, tail->length, spool->file) != tail->length)
        fail_spool(spool);
    buf_clear(&spool->tail);
}

void spool_spill(struct spool *spool)
{
    if (spool->tail.length >= SPOOL_MEMORY_BYTES)
        move_tail_to_file(spool);
}

static void rewind_spool(struct spool *spool)
{
    spool->is_reading = true;
    input_init_slice(&spool->input, buf_slice(&spool->tail));
    if (spool->file == NULL)
        return;
    move_tail_to_file(spool);
    if (spool->error == ERR_OK && fseeko(spool->file, 0, SEEK_SET) != 0)
        fail_spool(spool);
    input_init(&spool->input, spool->file);
}

struct slice spool_read(struct spool *spool, size_t length)
{
    if (!spool->is_reading)
        rewind_spool(spool);
    if (spool->error != ERR_OK)
        return slice_of(NULL, 0);
    struct slice bytes = input_peek(&spool->input, length);
    if (bytes.length > length)
        bytes.length = length;
    input_skip(&spool->input, bytes.length);
    if (spool->input.error != ERR_OK)
        spool->error = errmsg_set(&spool->problem, ERR_IO, "%s", spool->input.problem.text);
    return bytes;
}

bool spool_read_record(struct spool *spool, void *record, size_t length)
{
    struct slice bytes = spool_read(spool, length);
    if (bytes.length == 0 || bytes.length < length)
        return false;
    memcpy(record, bytes.bytes, length);
    return true;
}

enum err spool_reset(struct spool *spool, struct errmsg *detail)
{
    discard_spooled(spool);
    if (spool->error != ERR_OK)
        *detail = spool->problem;
    return spool->error;
}
