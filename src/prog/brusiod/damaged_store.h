// Runs the replacement of a damaged data store (host/replacement.h) on the file system.
//
// A damaged voter store needs a new identity (rebuild.h).
#ifndef BRUSIO_PROG_BRUSIOD_DAMAGED_STORE_H
#define BRUSIO_PROG_BRUSIOD_DAMAGED_STORE_H

#include "host/replacement.h"
#include "prog/brusiod/daemon_options.h"

// Tells a store whose metadata is damaged from one that is empty, perhaps for lack of a mount.
bool damaged_store_has_bad_metadata(const struct store *data);

// Replaces the data store of a stopped member. Fails without changing it if the disk has too little
// space or, without --force, if the last copy of a slot may be outdated.
WARN_UNUSED enum err damaged_store_replace(const struct daemon_options *options,
                                           struct errmsg *detail);

// If the node has no stores yet, creates a data store with the optimistic keyspaces of `source`.
WARN_UNUSED enum err damaged_store_carry_optimistic(const struct daemon_options *options,
                                                    const char *source, struct errmsg *detail);

// Calls replacement_resume for the data directory. `out` borrows its path.
WARN_UNUSED enum err damaged_store_resume(const struct daemon_options *options,
                                          struct replacement *out, struct errmsg *detail);

#endif
