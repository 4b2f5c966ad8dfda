#include "adapter/os/note_file_os.h"

#include "adapter/os/boot_id.h"
#include "adapter/os/file_os.h"
#include "adapter/os/page_guard.h"
#include "base/check.h"
#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

struct mapped_notes {
    uint8_t boot_id[BOOT_ID_BYTES];
    _Atomic uint32_t state; // twice the length, plus the index of the area
    uint8_t areas[];
};

struct note_file_os {
    char *path;
    struct mapped_notes *mapped;
    size_t capacity;
    bool has_former_notes;
    bool has_failed;
};

static size_t mapped_bytes(size_t capacity)
{
    return sizeof(struct mapped_notes) + 2 * capacity;
}

static bool read_former_notes(void *self, struct slice *out)
{
    const struct note_file_os *file = self;
    if (!file->has_former_notes)
        return false;
    uint32_t state = atomic_load(&file->mapped->state);
    *out = slice_of(file->mapped->areas + state % 2 * file->capacity, state / 2);
    return true;
}

struct note_write {
    const struct note_file_os *file;
    struct slice notes;
    bool replaces;
};

static void copy_notes(void *context)
{
    const struct note_write *update = context;
    struct mapped_notes *mapped = update->file->mapped;
    size_t capacity = update->file->capacity;
    uint32_t state = atomic_load_explicit(&mapped->state, memory_order_relaxed);
    size_t area = update->replaces ? 1 - state % 2 : state % 2;
    size_t length = update->replaces ? 0 : state / 2;
    if (update->notes.length > 0 && update->notes.length <= capacity - length) {
        memcpy(mapped->areas + area * capacity + length, update->notes.bytes, update->notes.length);
        length += update->notes.length;
    }
    atomic_store_explicit(&mapped->state, (uint32_t)(2 * length + area), memory_order_release);
}

// A copy-on-write file system can run out of space although the file is allocated. Notes that can
// no longer be withdrawn must not stay in the file.
static void write_notes(void *self, struct slice notes, bool replaces)
{
    struct note_file_os *file = self;
    if (file->has_failed || page_guard_run(copy_notes, &(struct note_write){file, notes, replaces}))
        return;
    file->has_failed = true;
    (void)unlink(file->path);
    log_line(LOG_WARNING,
             "cannot write %s; until the next restart, only the other members record which popped "
             "elements this node has delivered",
             file->path);
}

static void validate_content(void *self)
{
    struct note_file_os *file = self;
    struct mapped_notes *mapped = file->mapped;
    uint8_t boot_id[BOOT_ID_BYTES];
    file->has_former_notes = boot_id_read(boot_id) &&
                             memcmp(mapped->boot_id, boot_id, sizeof boot_id) == 0 &&
                             atomic_load(&mapped->state) / 2 <= file->capacity;
    if (file->has_former_notes)
        return;
    atomic_store(&mapped->state, 0);
    memcpy(mapped->boot_id, boot_id, sizeof boot_id);
}

static enum err map_file(const char *path, size_t bytes, void **out)
{
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return file_os_error(errno);
    int problem = posix_fallocate(fd, 0, (off_t)bytes);
    if (problem == 0) {
        *out = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        problem = *out == MAP_FAILED ? errno : 0;
    }
    close(fd);
    return problem == 0 ? ERR_OK : file_os_error(problem);
}

enum err note_file_os_open(const char *path, size_t capacity, struct note_file_os **out)
{
    CHECK(capacity < UINT32_MAX / 2);
    void *mapped = NULL;
    enum err error = map_file(path, mapped_bytes(capacity), &mapped);
    if (error != ERR_OK)
        return error;
    struct note_file_os *file = memory_new(sizeof *file);
    *file = (struct note_file_os){.path = strdup(path), .mapped = mapped, .capacity = capacity};
    CHECK(file->path != NULL);
    page_guard_install();
    if (!page_guard_run(validate_content, file)) {
        note_file_os_close(file);
        return ERR_IO;
    }
    *out = file;
    return ERR_OK;
}

void note_file_os_close(struct note_file_os *file)
{
    if (file == NULL)
        return;
    CHECK(munmap(file->mapped, mapped_bytes(file->capacity)) == 0);
    free(file->path);
    free(file);
}

struct note_file note_file_os_port(struct note_file_os *file)
{
    static const struct note_file_ops mapped_ops = {.read = read_former_notes,
                                                    .write = write_notes};
    return (struct note_file){.ops = file != NULL ? &mapped_ops : NULL, .self = file};
}
