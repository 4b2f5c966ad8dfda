#include "sim/ports/note_file_sim.h"

static bool read_simulated_notes(void *self, struct slice *out)
{
    const struct note_file_sim *file = self;
    *out = buf_slice(&file->notes);
    return file->has_former_notes;
}

static void write_simulated_notes(void *self, struct slice notes, bool replaces)
{
    struct note_file_sim *file = self;
    if (replaces)
        buf_clear(&file->notes);
    if (notes.length <= file->notes.max - file->notes.length)
        buf_append_slice(&file->notes, notes);
}

struct note_file note_file_sim_open(struct note_file_sim *file, size_t capacity)
{
    static const struct note_file_ops simulated_ops = {.read = read_simulated_notes,
                                                       .write = write_simulated_notes};
    if (!file->was_opened)
        buf_init(&file->notes, capacity);
    file->has_former_notes = file->was_opened;
    file->was_opened = true;
    return (struct note_file){.ops = &simulated_ops, .self = file};
}

void note_file_sim_lose(struct note_file_sim *file)
{
    buf_release(&file->notes);
    *file = (struct note_file_sim){0};
}
