#include "store/wal/log_file.h"

#include "base/check.h"

#include <stdlib.h>

enum err log_file_open(const struct files *files, const char *name, bool create,
                       struct log_file *out)
{
    *out = (struct log_file){.files = *files};
    enum err error = files->ops->open(files->self, name, create, &out->file);
    if (error == ERR_OK)
        error = files->ops->length(files->self, out->file, &out->length);
    if (error != ERR_OK)
        log_file_close(out);
    return error;
}

void log_file_close(struct log_file *log)
{
    if (log->file != NULL)
        log->files.ops->close(log->files.self, log->file);
    log->file = NULL;
}

enum err log_file_read(const struct log_file *log, uint8_t **out, size_t *out_length)
{
    *out = NULL;
    *out_length = 0;
    if (log->length > LOG_FILE_BYTES_MAX)
        return ERR_CORRUPT;
    size_t length = (size_t)log->length;
    uint8_t *bytes = memory_new(length);
    enum err error = log->files.ops->read(log->files.self, log->file, 0, bytes, length);
    if (error != ERR_OK) {
        free(bytes);
        return error;
    }
    *out = bytes;
    *out_length = length;
    return ERR_OK;
}

enum err log_file_reserve(struct log_file *log, uint64_t length)
{
    if (length <= log->length)
        return ERR_OK;
    enum err error = log->files.ops->reserve(log->files.self, log->file, length);
    if (error == ERR_OK)
        log->length = length;
    else if (error == ERR_FULL) // return the part that was allocated
        (void)!log->files.ops->cut(log->files.self, log->file, log->length);
    return error;
}

// Replay ignores the records that the store beneath has, so the cut need not be synced. A file that
// cannot be cut just stays long.
void log_file_rewind(struct log_file *log, uint64_t length_max)
{
    log->end = 0;
    if (log->length > length_max &&
        log->files.ops->cut(log->files.self, log->file, length_max) == ERR_OK)
        log->length = length_max;
}

// What is left of the last page behind a record, if that is the first to be written there: what
// stands in it is of a former round, and need not be read for the rest of it.
static size_t rest_of_page(const struct log_file *log, uint64_t end)
{
    uint64_t page = (end - 1) / FILE_PAGE_BYTES * FILE_PAGE_BYTES;
    uint64_t page_end = page + FILE_PAGE_BYTES < log->length ? page + FILE_PAGE_BYTES : log->length;
    return log->end <= page ? (size_t)(page_end - end) : 0;
}

// Writes a long record in steps, between which the node can report that it is alive.
static enum err write_record(const struct log_file *log, struct slice head, struct rope_view ops,
                             size_t zeros, struct progress_hook *progress)
{
    enum { STEP_BYTES = 4 << 20 };
    uint64_t offset = log->end;
    while (ops.length > STEP_BYTES) {
        enum err error = log->files.ops->write(log->files.self, log->file, offset, head,
                                               rope_view_take(&ops, STEP_BYTES), 0);
        if (error != ERR_OK)
            return error;
        offset += head.length + STEP_BYTES;
        head.length = 0;
        progress_report(progress);
    }
    return log->files.ops->write(log->files.self, log->file, offset, head, ops, zeros);
}

enum err log_file_append(struct log_file *log, const struct log_head *head, struct rope_view ops,
                         struct progress_hook *progress)
{
    uint64_t written = log->end + sizeof *head + ops.length;
    uint64_t end = log_record_align(written);
    enum err error = log_file_reserve(log, end);
    if (error == ERR_OK)
        error = write_record(log, slice_of(head, sizeof *head), ops, rest_of_page(log, written),
                             progress);
    if (error != ERR_OK)
        return error;
    log->end = end;
    log->last = head->sequence;
    return ERR_OK;
}
