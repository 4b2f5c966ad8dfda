// The rules of Redis' access control lists that allow and deny commands, such as "-@dangerous".
//
// Invariants
//  1. A command that the table lacks is allowed only by "+@all", and denied by any "-@category". A
//     later release therefore gives no token a command that its rules would have denied.
//  2. Applying the text of acl_commands_describe gives the same set again.
#ifndef BRUSIO_REDIS_FORMAT_ACL_COMMANDS_H
#define BRUSIO_REDIS_FORMAT_ACL_COMMANDS_H

#include "model/permit.h"

// Applies one rule, such as "+@read", "-keys" or "+config|get", to the denied commands. Commands
// and categories that do not exist here, such as those of modules, change nothing. Returns false,
// and changes nothing, if the rule has another form or restricts an argument, as "+select|0" does.
bool acl_commands_apply(struct command_set *denied, struct slice rule);

// Applies rules that are separated by spaces. Returns false at the first invalid one.
bool acl_commands_apply_all(struct command_set *denied, struct slice rules);

// `name` is in lower case, and a subcommand is named like "config|get".
bool acl_commands_deny(const struct command_set *denied, const char *name);

// Returns whether any command of a category, such as "admin", is allowed.
bool acl_commands_allow_any(const struct command_set *denied, const char *category);

// Appends a short list of rules that results in `denied`.
void acl_commands_describe(struct buf *out, const struct command_set *denied);

#endif
