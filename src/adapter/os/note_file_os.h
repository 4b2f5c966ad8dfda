// The port note_file.h, on a memory-mapped file that is never synced.
//
//   file:  boot ID, state (4 bytes), two areas of `capacity` bytes
//
// The state names the current area and the length of its notes. A write copies its notes first, and
// then changes the state with one store. The content of an earlier boot is ignored, because the
// kernel may have written back only an outdated part of it.
#ifndef BRUSIO_ADAPTER_OS_NOTE_FILE_OS_H
#define BRUSIO_ADAPTER_OS_NOTE_FILE_OS_H

#include "base/err.h"
#include "port/note_file.h"

struct note_file_os;

// Opens or creates the file. The caller closes it with note_file_os_close. Returns ERR_FULL or
// ERR_IO.
WARN_UNUSED enum err note_file_os_open(const char *path, size_t capacity,
                                       struct note_file_os **out);
// Accepts NULL.
void note_file_os_close(struct note_file_os *file);

// The result borrows `file`, which may be NULL.
struct note_file note_file_os_port(struct note_file_os *file);

#endif
