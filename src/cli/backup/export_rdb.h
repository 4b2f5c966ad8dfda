// `brusio export dump.rdb`, which writes Brusio's databases as a snapshot that Redis loads.
//
// It reads the keyspaces as a backup does (contents.h). Keyspaces and databases correspond as in an
// import (import_databases.h).
#ifndef BRUSIO_CLI_BACKUP_EXPORT_RDB_H
#define BRUSIO_CLI_BACKUP_EXPORT_RDB_H

#include "cli/session/session.h"

enum exit_code export_rdb(struct session *session);

#endif
