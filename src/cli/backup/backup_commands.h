// brusio backup, inspect-backup, record-backup, restore and digest.
#ifndef BRUSIO_CLI_BACKUP_BACKUP_COMMANDS_H
#define BRUSIO_CLI_BACKUP_BACKUP_COMMANDS_H

#include "cli/session/session.h"

command_run backup_command;
command_run digest_command;
command_run inspect_backup_command;
command_run record_backup_command;
command_run restore_command;

#endif
