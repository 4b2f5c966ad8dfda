// Decides whether a client may run a command. Every command passes through permission_check,
// whether it runs alone, joins a batch or is queued by MULTI.
//
// Channels are checked where they are used (topics.h), and the commands that a script issues are
// checked where it runs (command_is_allowed).
#ifndef BRUSIO_FRONT_RESP_DISPATCH_PERMISSION_H
#define BRUSIO_FRONT_RESP_DISPATCH_PERMISSION_H

#include "front/resp/connection/client.h"

enum permission {
    PERMITTED,
    REFUSED_SUBSCRIBER, // the client is in RESP2 subscriber mode
    REFUSED_PORT,       // the Sentinel port does not have the command
    REFUSED_HTTP,       // the command needs a lasting connection
    REFUSED_RULES,      // the command rules of a password token deny it
    REFUSED_ROLE,
    REFUSED_FLUSH,
    REFUSED_SCRIPTS,
    REFUSED_SCOPE,
    REFUSED_VERSION, // a member may run a release that lacks the command
    REFUSED_MOVED
};

// Looks up the client's current command. Replies with an error and returns NULL if it is unknown or
// needs a login.
const struct command *permission_find_command(struct client *client);

// Checks the client's current command, without any effect.
enum permission permission_check(const struct client *client, const struct command *command);

// Replies with the error for a refusal, and logs a lack of permission.
void permission_refuse(struct client *client, const struct command *command,
                       enum permission refusal);

#endif
