// Takes over the users of Redis as password tokens (redis_format/acl_user.h).
//
// Invariants
//  1. Each difference between a user and its token is a warning that the caller must accept first.
//  2. Only --replace changes or revokes an existing token, and never one with a random secret.
//  3. A token that the source does not mention stays.
#ifndef BRUSIO_CLI_BACKUP_IMPORT_USERS_H
#define BRUSIO_CLI_BACKUP_IMPORT_USERS_H

#include "cli/keyfile/key_report.h"
#include "cli/session/session.h"
#include "redis_format/acl_user.h"

enum user_step { USER_SKIP, USER_KEEP, USER_CREATE, USER_REPLACE, USER_REVOKE };

struct imported_user {
    struct acl_user acl;
    // The default user of a server, or the one that the import uses. Several servers may have it
    // with different passwords, so its token is not required.
    bool is_incidental;
    enum user_step step; // set by import_users_plan
};

// A zeroed struct has no users.
struct import_users {
    struct imported_user *items; // owned
    size_t count;
};

void import_users_release(struct import_users *users);

// Adds a user, or replaces the one with the same name. The result is borrowed until the next call.
struct imported_user *import_users_add(struct import_users *users, const struct acl_user *user);

// Adds the users of the server at `url`. Warns if it refuses to list them.
WARN_UNUSED enum err import_users_fetch(struct import_users *users, const char *url,
                                        struct key_report *report, struct errmsg *detail);

// Warns of the named users, which an import of a single database leaves out, and forgets all.
void import_users_omit(struct import_users *users, struct key_report *report);

// Compares the users with the cluster's tokens, chooses their steps, and warns of differences.
WARN_UNUSED enum err import_users_plan(struct import_users *users, struct session *session,
                                       struct key_report *report, struct errmsg *detail);

// Takes the planned steps.
WARN_UNUSED enum err import_users_apply(const struct import_users *users, struct client *client,
                                        struct errmsg *detail);

// These describe the tokens that the users have after the steps. The first returns their number,
// and the caller owns the second's array.
size_t import_users_print(const struct import_users *users);
json_t *import_users_json(const struct import_users *users);

#endif
