#include "adapter/os/file_note.h"

#include "adapter/os/file_os.h"
#include "base/check.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

enum err file_note_read(const struct files *files, const char *name, struct buf *out)
{
    struct file *file;
    uint64_t length = 0;
    enum err error = files->ops->open(files->self, name, false, &file);
    if (error != ERR_OK)
        return error;
    error = files->ops->length(files->self, file, &length);
    if (error == ERR_OK && length > 0) {
        uint8_t *bytes = buf_extend(out, (size_t)length);
        error = bytes == NULL ? ERR_TOO_LARGE
                              : files->ops->read(files->self, file, 0, bytes, (size_t)length);
    }
    files->ops->close(files->self, file);
    return error;
}

static enum err open_draft(const struct files *files, const char *name,
                           char draft[FILE_NAME_BYTES_MAX], struct file **out)
{
    int length = snprintf(draft, FILE_NAME_BYTES_MAX, "%s.new", name);
    CHECK(length > 0 && length < FILE_NAME_BYTES_MAX);
    return files->ops->open(files->self, draft, true, out);
}

void file_note_reserve(const struct files *files, const char *name)
{
    char draft[FILE_NAME_BYTES_MAX];
    struct file *file;
    if (open_draft(files, name, draft, &file) != ERR_OK)
        return;
    (void)!files->ops->reserve(files->self, file, FILE_PAGE_BYTES);
    files->ops->close(files->self, file);
}

enum err file_note_replace(const struct files *files, const char *name, struct slice content)
{
    char draft[FILE_NAME_BYTES_MAX];
    struct file *file;
    enum err error = open_draft(files, name, draft, &file);
    if (error != ERR_OK)
        return error;
    // Cutting first would give up the space that file_note_reserve has allocated.
    error = files->ops->write(files->self, file, 0, content, (struct rope_view){0}, 0);
    if (error == ERR_OK)
        error = files->ops->cut(files->self, file, content.length);
    if (error == ERR_OK)
        error = files->ops->sync(files->self, file);
    files->ops->close(files->self, file);
    if (error == ERR_OK)
        error = files->ops->rename(files->self, draft, name);
    return error == ERR_OK ? files->ops->sync_names(files->self) : error;
}

enum err file_note_remove(const struct files *files, const char *name)
{
    enum err error = files->ops->remove(files->self, name);
    return error == ERR_OK ? files->ops->sync_names(files->self) : error;
}

static enum err open_note_directory(const char *directory, struct file_os *out)
{
    *out = (struct file_os){.directory_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (out->directory_fd >= 0)
        return ERR_OK;
    return errno == ENOENT ? ERR_NOT_FOUND : file_os_error(errno);
}

enum err file_note_read_in(const char *directory, const char *name, struct buf *out)
{
    struct file_os os;
    enum err error = open_note_directory(directory, &os);
    if (error != ERR_OK)
        return error;
    struct files files = file_os_port(&os);
    error = file_note_read(&files, name, out);
    close(os.directory_fd);
    return error;
}

enum err file_note_replace_in(const char *directory, const char *name, struct slice content)
{
    struct file_os os;
    enum err error = open_note_directory(directory, &os);
    if (error != ERR_OK)
        return error;
    struct files files = file_os_port(&os);
    error = file_note_replace(&files, name, content);
    close(os.directory_fd);
    return error;
}
