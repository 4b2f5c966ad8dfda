// The entry point of `brusio import`, which first reads the users of an ACL file or a redis.conf.
#ifndef BRUSIO_PROG_BRUSIO_IMPORT_ENTRY_H
#define BRUSIO_PROG_BRUSIO_IMPORT_ENTRY_H

#include "cli/session/session.h"

enum exit_code import_entry_command(struct session *session);

#endif
