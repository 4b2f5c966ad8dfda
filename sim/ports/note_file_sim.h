// The port note_file.h in memory.
#ifndef BRUSIO_SIM_PORTS_NOTE_FILE_SIM_H
#define BRUSIO_SIM_PORTS_NOTE_FILE_SIM_H

#include "base/buf.h"
#include "port/note_file.h"

// A zeroed struct is a file that no process has opened.
struct note_file_sim {
    struct buf notes;
    bool was_opened;
    bool has_former_notes;
};

// Opens the file for a new process. The result borrows `file`.
struct note_file note_file_sim_open(struct note_file_sim *file, size_t capacity);
// Frees the notes, as a power loss or a new disk does.
void note_file_sim_lose(struct note_file_sim *file);

#endif
