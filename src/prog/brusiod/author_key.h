// The key by which the users of this node sign what they write into signed keyspaces.
//
// Promise: it is made on first use, from the system's randomness, and stays the same: who loses the
// file is another author from then on. Nobody but the node's own user may read it.
#ifndef BRUSIO_PROG_BRUSIOD_AUTHOR_KEY_H
#define BRUSIO_PROG_BRUSIOD_AUTHOR_KEY_H

#include "base/err.h"
#include "base/signing.h"

// Reads DIRECTORY/author.key, or makes it, durably. ERR_IO, ERR_CORRUPT (it has not the length of a
// key), with detail.
WARN_UNUSED enum err author_key_open(const char *directory, struct signing_secret *out,
                                     struct errmsg *detail);

struct cluster_map;
struct registry;

// Replaces `key` and its file if a restore has brought the key of the backup's node. A member calls
// it in every iteration of the event loop. `*checked_epoch` starts at 0, and `map` may be NULL.
void author_key_follow_restore(const char *directory, const struct cluster_map *map,
                               struct registry *registry, uint64_t *checked_epoch,
                               struct signing_secret *key);

#endif
