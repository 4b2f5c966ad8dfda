// `brusio verify`: scrubs the stores of the nodes, and reports their damage.
#ifndef BRUSIO_CLI_COMMANDS_VERIFY_COMMAND_H
#define BRUSIO_CLI_COMMANDS_VERIFY_COMMAND_H

#include "cli/session/session.h"

enum exit_code verify_command(struct session *session);

#endif
