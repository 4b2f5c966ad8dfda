#include "cli/backup/backup_file.h"

#include "base/hash.h"

#include <errno.h>
#include <string.h>

static const char magic[] = "brusio backup 3\n";

enum { MAGIC_BYTES = sizeof magic - 1, FORMAT_AT = MAGIC_BYTES - 2, HEAD_BYTES = 5, SUM_BYTES = 8 };

void backup_file_init(struct backup_file *file, FILE *stream)
{
    *file = (struct backup_file){.stream = stream};
    buf_init(&file->block, BACKUP_BLOCK_BYTES_MAX);
}

void backup_file_release(struct backup_file *file)
{
    buf_release(&file->block);
}

static void add_to_sum(struct backup_file *file, struct slice bytes)
{
    file->sum = hash64(bytes, file->sum);
}

// --- writing

static enum err put(struct backup_file *file, struct slice bytes, struct errmsg *detail)
{
    if (bytes.length > 0 && fwrite(bytes.bytes, 1, bytes.length, file->stream) != bytes.length)
        return errmsg_set(detail, ERR_IO, "cannot write the backup: %s", strerror(errno));
    file->position += bytes.length;
    return ERR_OK;
}

enum err backup_file_begin(struct backup_file *file, struct errmsg *detail)
{
    return put(file, slice_of(magic, MAGIC_BYTES), detail);
}

enum err backup_file_write(struct backup_file *file, enum backup_block kind, struct slice bytes,
                           struct errmsg *detail)
{
    struct buf frame;
    if (bytes.length > BACKUP_BLOCK_BYTES_MAX)
        return errmsg_set(detail, ERR_TOO_LARGE, "cannot write the backup: a block exceeds %zu MiB",
                          BACKUP_BLOCK_BYTES_MAX >> 20);
    buf_init(&frame, HEAD_BYTES + SUM_BYTES);
    buf_append_u8(&frame, (uint8_t)kind);
    buf_append_u32_be(&frame, (uint32_t)bytes.length);
    add_to_sum(file, buf_slice(&frame));
    add_to_sum(file, bytes);
    enum err error = put(file, buf_slice(&frame), detail);
    if (error == ERR_OK)
        error = put(file, bytes, detail);
    buf_clear(&frame);
    buf_append_u64_be(&frame, file->sum);
    if (error == ERR_OK)
        error = put(file, buf_slice(&frame), detail);
    buf_release(&frame);
    return error;
}

enum err backup_file_write_json(struct backup_file *file, enum backup_block kind, json_t *object,
                                struct errmsg *detail)
{
    size_t length = json_dumpb(object, NULL, 0, JSON_COMPACT);
    buf_clear(&file->block);
    uint8_t *text = buf_extend(&file->block, length);
    enum err error = ERR_OK;
    if (text == NULL)
        error = errmsg_set(detail, ERR_TOO_LARGE,
                           "the keyspace settings are too large for one backup; back up one "
                           "keyspace at a time with --keyspace");
    else
        json_dumpb(object, (char *)text, length, JSON_COMPACT);
    json_decref(object);
    return error != ERR_OK ? error : backup_file_write(file, kind, buf_slice(&file->block), detail);
}

// --- reading

// Reads exactly `length` bytes.
static enum err read_exactly(struct backup_file *file, void *to, size_t length,
                             struct errmsg *detail)
{
    size_t got = length > 0 ? fread(to, 1, length, file->stream) : 0;
    file->position += got;
    if (got == length)
        return ERR_OK;
    if (ferror(file->stream))
        return errmsg_set(detail, ERR_IO, "cannot read the backup: %s", strerror(errno));
    return errmsg_set(detail, ERR_CORRUPT, "the backup is truncated after %llu bytes",
                      (unsigned long long)file->position);
}

enum err backup_file_open(struct backup_file *file, struct errmsg *detail)
{
    char text[MAGIC_BYTES];
    size_t got = fread(text, 1, MAGIC_BYTES, file->stream);
    file->position = got;
    if (got == 0 && !ferror(file->stream))
        return errmsg_set(detail, ERR_INVALID, "the file is empty");
    if (got < MAGIC_BYTES || memcmp(text, magic, FORMAT_AT) != 0)
        return errmsg_set(
            detail, ERR_INVALID,
            "the file is not a backup; if 'brusio export' wrote it, use 'brusio import'");
    file->format = (unsigned)(text[FORMAT_AT] - '0');
    if (text[FORMAT_AT] < '1' || text[FORMAT_AT] > magic[FORMAT_AT] || text[FORMAT_AT + 1] != '\n')
        return errmsg_set(detail, ERR_VERSION,
                          "a newer release wrote this backup; restore it with that release");
    return ERR_OK;
}

static enum err read_end(struct backup_file *file, struct errmsg *detail)
{
    return fgetc(file->stream) == EOF
               ? ERR_OK
               : errmsg_set(detail, ERR_CORRUPT,
                            "unexpected data after the end of the backup, at byte %llu",
                            (unsigned long long)file->position);
}

enum err backup_file_read(struct backup_file *file, struct errmsg *detail)
{
    uint8_t head[HEAD_BYTES];
    uint8_t sum[SUM_BYTES];
    uint64_t begun = file->position;
    enum err error = read_exactly(file, head, sizeof head, detail);
    if (error != ERR_OK)
        return error;
    struct cursor in = cursor_of(slice_of(head, sizeof head));
    file->kind = (enum backup_block)cursor_u8(&in);
    size_t length = cursor_u32_be(&in);
    buf_clear(&file->block);
    uint8_t *bytes = buf_extend(&file->block, length);
    if (bytes != NULL) {
        error = read_exactly(file, bytes, length, detail);
        if (error == ERR_OK)
            error = read_exactly(file, sum, sizeof sum, detail);
        if (error != ERR_OK)
            return error;
        add_to_sum(file, slice_of(head, sizeof head));
        add_to_sum(file, buf_slice(&file->block));
        in = cursor_of(slice_of(sum, sizeof sum));
        if (cursor_u64_be(&in) == file->sum)
            return file->kind == BACKUP_END ? read_end(file, detail) : ERR_OK;
    }
    return errmsg_set(detail, ERR_CORRUPT, "the backup is damaged between bytes %llu and %llu",
                      (unsigned long long)begun,
                      (unsigned long long)(bytes != NULL ? file->position : begun + HEAD_BYTES));
}
