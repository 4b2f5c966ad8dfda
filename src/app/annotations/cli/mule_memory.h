// The sync state: each file's comment and rating (its opinion) in aMule and in the channel at the
// last synchronization. This state is the base of the three-way merge that determines which side
// has changed.
//
// The state is a JSON object that maps a file's identity to {"amule": <opinion>, "note": <opinion>}
// (opinion.h), stored under $XDG_STATE_HOME or ~/.local/state. A lock file ensures that only one
// process uses the state. The state file is replaced atomically.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_MULE_MEMORY_H
#define BRUSIO_APP_ANNOTATIONS_CLI_MULE_MEMORY_H

#include "cli/util/file.h"

#include <jansson.h>

struct mule_memory {
    char path[FILE_PATH_BYTES_MAX];
    int lock;
    json_t *files;
};

// Locks and loads the saved result of the last synchronization for `names`: the aMule address, the
// channel and the author. Returns ERR_LOCKED if another process holds the lock, and ERR_CORRUPT or
// ERR_IO if the file cannot be read. Call mule_memory_release even on failure.
WARN_UNUSED enum err mule_memory_open(struct mule_memory *memory, const char *const names[3],
                                      struct errmsg *detail);
void mule_memory_release(struct mule_memory *memory);

WARN_UNUSED enum err mule_memory_save(const struct mule_memory *memory, struct errmsg *detail);

// Returns the comment and rating that `side` ("amule" or "note") had for a file at the last
// synchronization, or NULL. The result is owned by `memory`.
const json_t *mule_memory_of(const struct mule_memory *memory, const char *identity,
                             const char *side);

void mule_memory_set(struct mule_memory *memory, const char *identity, const json_t *amule,
                     const json_t *note);

#endif
