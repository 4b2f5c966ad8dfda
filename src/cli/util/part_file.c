#include "cli/util/part_file.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum err part_file_begin(struct part_file *file, const char *path, struct errmsg *detail)
{
    *file = (struct part_file){.stream = stdout};
    if (strcmp(path, "-") == 0)
        return ERR_OK;
    enum err error = file_path(file->part, detail, "%s.part", path);
    if (error != ERR_OK)
        return error;
    file->path = path;
    file->stream = fopen(file->part, "we");
    return file->stream != NULL
               ? ERR_OK
               : errmsg_set(detail, ERR_IO, "cannot write %.300s: %s", file->part, strerror(errno));
}

enum err part_file_end(struct part_file *file, enum err error, struct errmsg *detail)
{
    bool written = fflush(file->stream) == 0;
    if (file->path == NULL)
        return error != ERR_OK || written
                   ? error
                   : errmsg_set(detail, ERR_IO, "cannot write: %s", strerror(errno));
    written = written && fsync(fileno(file->stream)) == 0;
    written = fclose(file->stream) == 0 && written;
    if (error == ERR_OK && (!written || rename(file->part, file->path) != 0))
        error = errmsg_set(detail, ERR_IO, "cannot write %.300s: %s", file->path, strerror(errno));
    if (error != ERR_OK)
        unlink(file->part);
    return error;
}
