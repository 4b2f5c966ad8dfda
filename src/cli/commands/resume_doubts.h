// The part of `brusio keyspaces resume` for values in doubt: those that an outdated peer has, and
// that a damaged node may either have lost or have deleted.
#ifndef BRUSIO_CLI_COMMANDS_RESUME_DOUBTS_H
#define BRUSIO_CLI_COMMANDS_RESUME_DOUBTS_H

#include "cli/session/session.h"

// Prints the first values in doubt, and transfers their listing to `doubts`. That stays NULL if
// there are none.
WARN_UNUSED enum err resume_doubts_show(struct session *session, json_t **doubts,
                                        struct errmsg *detail);

// Fails unless the command line says what to do with the values, and names only keys in doubt.
WARN_UNUSED enum err resume_doubts_check(const struct session *session, const json_t *doubts,
                                         struct errmsg *detail);

// Restores the values that the command line selects, and discards the others.
WARN_UNUSED enum err resume_doubts_resolve(struct session *session, struct errmsg *detail);

#endif
