// The commands about keyspaces: keyspaces, and its subcommands.
#ifndef BRUSIO_CLI_COMMANDS_KEYSPACE_COMMANDS_H
#define BRUSIO_CLI_COMMANDS_KEYSPACE_COMMANDS_H

#include "cli/session/session.h"

command_run keyspaces_command, keyspaces_create_command, keyspaces_change_command,
    keyspaces_regroup_command, keyspaces_resume_command, keyspaces_handover_command,
    keyspaces_delete_command;

#endif
