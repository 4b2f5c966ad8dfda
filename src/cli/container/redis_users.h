// Reads the users that the configuration of a Redis server defines.
#ifndef BRUSIO_CLI_CONTAINER_REDIS_USERS_H
#define BRUSIO_CLI_CONTAINER_REDIS_USERS_H

#include "cli/container/redis_config.h"
#include "redis_format/acl_user.h"

// Reads a directive `user` of `config`, which must have at least the user's name.
void redis_users_parse(const struct redis_config *config, const struct redis_directive *directive,
                       struct acl_user *out);

// Reads `requirepass` as the default user. Returns false if there is no such password, or if a
// directive `user` overrides it.
bool redis_users_parse_password(const struct redis_config *config, struct acl_user *out);

// Appends a line that defines the same user whatever the other directives are. It has hashes in
// place of passwords, and ends with a quoted word.
void redis_users_append(struct buf *out, const struct redis_config *config,
                        const struct redis_directive *directive);

// Returns whether the directive defines a user.
bool redis_users_is_definition(const struct redis_directive *directive);

#endif
