// The two passes of `brusio import` over the commands of an append-only file.
//
// The first pass refuses whatever it can know to be impossible, so that such a file changes
// nothing. The second applies the commands like those of a running server (follower.h).
#ifndef BRUSIO_CLI_BACKUP_IMPORT_REPLAY_H
#define BRUSIO_CLI_BACKUP_IMPORT_REPLAY_H

#include "cli/backup/follower.h"
#include "cli/keyfile/append_only.h"

// Marks the databases that the commands change as wanted, and counts those commands. With
// --keyspace, sets a negative `only` to the first such database.
WARN_UNUSED enum err import_replay_check(struct append_only *log, struct session *session,
                                         struct import_databases *databases, int64_t *only,
                                         uint64_t *count, struct errmsg *detail);

// `follower` must have begun.
WARN_UNUSED enum err import_replay_apply(const struct append_only *log, struct follower *follower,
                                         struct errmsg *detail);

// Counts the keys in the keyspaces of all imported databases.
WARN_UNUSED enum err import_replay_count_keys(const struct follower *follower, uint64_t *keys,
                                              struct errmsg *detail);

#endif
