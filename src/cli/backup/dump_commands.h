// Many keys at once: export, import, and delete with a prefix.
//
// The file has one JSON object to a line: {"key":"a","value":"1"}. Bytes that are not UTF-8 stand
// in `key_base64` and `value_base64`.
#ifndef BRUSIO_CLI_BACKUP_DUMP_COMMANDS_H
#define BRUSIO_CLI_BACKUP_DUMP_COMMANDS_H

#include "cli/session/session.h"

enum exit_code export_command(struct session *session);
enum exit_code import_command(struct session *session);

// Deletes the keys that begin with --prefix, after a question on a terminal.
enum exit_code delete_many(struct session *session);

#endif
