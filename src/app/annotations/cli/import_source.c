#include "app/annotations/cli/import_source.h"

#include "app/annotations/cli/annotation_pages.h"
#include "cli/client/download.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

enum { CHUNK_BYTES = 1 << 20 };

// Reads up to `count` more bytes.
static enum err read_more(struct buf *out, FILE *stream, size_t count, struct errmsg *problem)
{
    size_t length = out->length + count;
    if (length > out->max)
        return errmsg_set(
            problem, ERR_TOO_LARGE,
            "the file is larger than the limit of 1 GiB: split it into smaller files");
    // The buffer's capacity grows to the next power of two, which can be up to twice `length`.
    enum err e = length > out->capacity ? source_check_memory(2 * length, problem) : ERR_OK;
    if (e != ERR_OK)
        return e;
    size_t missing = count - fread(buf_extend(out, count), 1, count, stream);
    out->length -= missing;
    return ferror(stream) ? errmsg_set(problem, ERR_IO, "%s", strerror(errno)) : ERR_OK;
}

static enum err read_stream(struct buf *out, FILE *stream, struct errmsg *problem)
{
    struct stat status;
    enum err e = ERR_OK;
    // Request one byte more than the file's size, so that the first read also finds the end of the
    // file.
    if (fstat(fileno(stream), &status) == 0 && S_ISREG(status.st_mode))
        e = read_more(out, stream, (size_t)status.st_size + 1, problem);
    while (e == ERR_OK && !feof(stream))
        e = read_more(out, stream, CHUNK_BYTES, problem);
    return e;
}

static enum err read_path(struct buf *out, const char *path, struct errmsg *problem)
{
    if (strcmp(path, "-") == 0)
        return read_stream(out, stdin, problem);
    FILE *stream = fopen(path, "rbe");
    if (stream == NULL)
        return errmsg_set(problem, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s", strerror(errno));
    enum err e = read_stream(out, stream, problem);
    fclose(stream);
    return e;
}

enum err import_source_open(struct import_source *source, const char *name, const char *charset,
                            long timeout_ms, struct errmsg *detail)
{
    bool is_url = download_is_address(name);
    *source = (struct import_source){0};
    buf_init(&source->bytes, IMPORT_SOURCE_BYTES_MAX + 1);
    enum err e = is_url
                     ? download(&source->bytes, name, ANNOTATION_PAGES_ACCEPT, timeout_ms, detail)
                     : read_path(&source->bytes, name, detail);
    if (e == ERR_OK)
        e = source_file_open(&source->file, buf_slice(&source->bytes), charset, name, detail);
    if (e == ERR_OK && is_url && format_web_annotations.recognizes(&source->file))
        e = annotation_pages_fetch(&source->file.json, name, timeout_ms, detail);
    return e;
}

void import_source_close(struct import_source *source)
{
    source_file_close(&source->file);
    buf_release(&source->bytes);
}
