// The commands `tokens list`, `tokens create` and `tokens revoke`.
#ifndef BRUSIO_CLI_COMMANDS_TOKEN_COMMANDS_H
#define BRUSIO_CLI_COMMANDS_TOKEN_COMMANDS_H

#include "cli/session/session.h"

command_run tokens_list_command, tokens_create_command, tokens_revoke_command;

#endif
