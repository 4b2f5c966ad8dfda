// The commands for conflicts, and for the outcomes of writes in a first-wins keyspace.
#ifndef BRUSIO_CLI_COMMANDS_OUTCOME_COMMANDS_H
#define BRUSIO_CLI_COMMANDS_OUTCOME_COMMANDS_H

#include "cli/session/session.h"

enum exit_code outcome_command(struct session *session);
enum exit_code dismiss_command(struct session *session);
enum exit_code conflicts_command(struct session *session);

// Fails if --wait was given for a keyspace whose writes have no outcome.
WARN_UNUSED enum err outcome_check_wait(struct session *session, struct errmsg *detail);
// Gets a write's outcome, after waiting as --wait says. `*write` must be NULL, and the caller owns
// it afterwards.
WARN_UNUSED enum err outcome_wait(struct session *session, struct slice key, const char *version,
                                  json_t **write, struct errmsg *detail);
enum exit_code outcome_exit_code(const json_t *write);
// Prints the outcome of a write to the key `session->words[0]`, after waiting as --wait says.
enum exit_code outcome_report(struct session *session, const char *version);

#endif
