// A keyspace that receives one database of a running Redis server, through the IMPORT commands
// (core/command/import_commands.c).
//
// These functions repeat their requests during a failover or an outage of up to five minutes. The
// server applies each of the source's commands once, and in order.
#ifndef BRUSIO_CLI_BACKUP_FOLLOW_TARGET_H
#define BRUSIO_CLI_BACKUP_FOLLOW_TARGET_H

#include "cli/client/client.h"

struct follow_target {
    const char *keyspace; // borrowed
    uint64_t id;
    uint64_t position;   // the number of commands that were applied
    uint64_t renewed_ms; // when the server last heard of the import
    struct buf queued;   // commands in RESP
    size_t queued_count;
};

// Suspends expiry in the keyspace, and ends any other import into it. The caller ends the target,
// also after an error.
WARN_UNUSED enum err follow_target_begin(struct follow_target *target, struct client *client,
                                         const char *keyspace, struct errmsg *detail);
// Resumes expiry, and releases the target. If the copy is complete, first checks that nothing has
// interrupted the import. Otherwise it tries only once.
WARN_UNUSED enum err follow_target_end(struct follow_target *target, struct client *client,
                                       bool is_complete, struct errmsg *detail);

// Writes entries of the snapshot. Several threads may call it, as long as no command is queued.
WARN_UNUSED enum err follow_target_load(const struct follow_target *target, struct client *client,
                                        struct slice entries, struct errmsg *detail);

void follow_target_queue(struct follow_target *target, struct slice command);
void follow_target_queue_flush(struct follow_target *target);

// Applies the queued commands, up to one that fails, which `detail` then names. It must be called
// every few minutes even without commands, or else the server ends the import.
WARN_UNUSED enum err follow_target_apply(struct follow_target *target, struct client *client,
                                         struct errmsg *detail);

// Sets `detail` to say that a command, which is given in RESP, cannot be applied. Returns `error`.
enum err follow_refuse_command(struct slice command, enum err error, const char *reason,
                               struct errmsg *detail);

// Returns true, after a pause, if a request that was first tried at `since_ms` should be repeated.
bool follow_retries(enum err error, uint64_t since_ms);

#endif
