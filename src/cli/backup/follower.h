// Applies the replication stream or the append-only file of a Redis server to the keyspaces of its
// databases.
//
// The commands of one database keep their order. The source's transactions may be split, so the
// copy is consistent only once it has caught up. Pub/sub messages are not copied.
#ifndef BRUSIO_CLI_BACKUP_FOLLOWER_H
#define BRUSIO_CLI_BACKUP_FOLLOWER_H

#include "cli/backup/follow_target.h"
#include "cli/backup/import_databases.h"
#include "cli/backup/import_functions.h"
#include "cli/backup/source_command.h"
#include "cli/client/redis_replica.h"

// The caller sets the first five members, which are borrowed, and zeroes the rest.
struct follower {
    struct session *session;
    struct import_databases *databases;
    struct import_functions *functions;
    struct key_report *report;
    struct redis_replica *replica; // only for follower_step

    struct follow_target *targets[RDB_DATABASES_MAX]; // owned; NULL until a database is used
    unsigned database_end; // one past the highest database that has a target
    uint64_t selected;     // the database to which the next command applies
    struct buf pending;    // the start of a command that has not arrived completely
    uint64_t position;     // the bytes of the stream that were applied
    uint64_t commands;
    uint64_t writes; // the commands that an expiry at the source cannot explain
};

// Prepares the keyspaces for the snapshot, and empties those that are to be replaced. The caller
// calls follower_end, also after an error.
WARN_UNUSED enum err follower_begin(struct follower *follower, struct errmsg *detail);
// See follow_target_end.
WARN_UNUSED enum err follower_end(struct follower *follower, bool is_complete,
                                  struct errmsg *detail);

// Queues the next command for its keyspace, and applies a queue that is full.
WARN_UNUSED enum err follower_take(struct follower *follower, const struct source_command *command,
                                   struct errmsg *detail);

// Calls follow_target_apply for all keyspaces.
WARN_UNUSED enum err follower_apply(struct follower *follower, struct errmsg *detail);

// Applies the next part of the stream, if one has arrived. See redis_replica_read for ERR_MISMATCH.
WARN_UNUSED enum err follower_step(struct follower *follower, struct errmsg *detail);

#endif
