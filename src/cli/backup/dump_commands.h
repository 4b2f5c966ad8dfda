// Commands that work on many keys: export, import and delete --prefix. The file formats are in
// cli/keyfile.
#ifndef BRUSIO_CLI_BACKUP_DUMP_COMMANDS_H
#define BRUSIO_CLI_BACKUP_DUMP_COMMANDS_H

#include "cli/backup/import_users.h"
#include "cli/session/session.h"

enum exit_code export_command(struct session *session);
// Takes over `users`, which has those of a file if --users is given, and is otherwise empty.
enum exit_code import_command(struct session *session, struct import_users users);

// Deletes the keys that start with --prefix. On a terminal it asks for confirmation first.
enum exit_code delete_many(struct session *session);

#endif
