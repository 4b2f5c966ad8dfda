// Storage for a gateway's delivery notes that outlasts its process, but not a restart of its
// machine (rule 103).
#ifndef BRUSIO_PORT_NOTE_FILE_H
#define BRUSIO_PORT_NOTE_FILE_H

#include "base/slice.h"

struct note_file_ops {
    // Returns whether the previous process has left its notes. They are borrowed until `write`.
    bool (*read)(void *file, struct slice *out);
    // Adds to the notes or replaces them, atomically and without waiting for a disk. Notes that
    // exceed the file's capacity are not added.
    void (*write)(void *file, struct slice notes, bool replaces);
};

struct note_file {
    const struct note_file_ops *ops; // NULL if there is no file
    void *self;
};

#endif
