// Keeps the password tokens of a single node equal to the users in its configuration of Redis.
//
// Two files in the node's home record which users were applied and which are pending. Only a change
// of the configuration is applied, so a restart keeps the tokens that an operator has changed. The
// token of a user that has left the configuration is revoked.
#ifndef BRUSIO_CLI_CONTAINER_USER_RECORDS_H
#define BRUSIO_CLI_CONTAINER_USER_RECORDS_H

#include "cli/util/file.h"

// A zeroed struct has nothing pending.
struct user_records {
    struct slice users; // borrowed: the lines of redis_users_append
    bool is_pending;
    char applied_path[FILE_PATH_BYTES_MAX];
    char pending_path[FILE_PATH_BYTES_MAX]; // the input for `brusio import --users --replace`
};

// Writes the pending file if the users have changed, or if a new node has any.
WARN_UNUSED enum err user_records_prepare(struct user_records *records, const char *home,
                                          struct slice users, bool is_new_node,
                                          struct errmsg *detail);

// Waits until the node serves, and imports the pending users. Returns false after logging an error.
bool user_records_apply(const struct user_records *records);

#endif
