// What an aMule and a channel said of each file when they were last brought in step: without it,
// nobody could tell who changed something since.
//
// As JSON, by the file's identity: {"amule": <opinion>, "note": <opinion>} (opinion.h). It is kept
// in a file of the user's state directory ($XDG_STATE_HOME, or ~/.local/state).
//
// Promise: one process at a time has it. The file is replaced whole or not at all.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_MULE_MEMORY_H
#define BRUSIO_APP_ANNOTATIONS_CLI_MULE_MEMORY_H

#include "cli/util/file.h"

#include <jansson.h>

struct mule_memory {
    char path[FILE_PATH_BYTES_MAX];
    int lock;
    json_t *files;
};

// `names` is what it is about: an aMule, a channel, an author. ERR_LOCKED when another process has
// it, ERR_CORRUPT, ERR_IO. To be released in any case.
WARN_UNUSED enum err mule_memory_open(struct mule_memory *memory, const char *const names[3],
                                      struct errmsg *detail);
void mule_memory_release(struct mule_memory *memory);

WARN_UNUSED enum err mule_memory_save(const struct mule_memory *memory, struct errmsg *detail);

// What `side` ("amule" or "note") said of a file; NULL for nothing.
const json_t *mule_memory_of(const struct mule_memory *memory, const char *identity,
                             const char *side);

void mule_memory_set(struct mule_memory *memory, const char *identity, const json_t *amule,
                     const json_t *note);

#endif
