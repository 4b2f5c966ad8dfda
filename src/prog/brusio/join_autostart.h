// Starts a guest peer at login, with a systemd user unit.
#ifndef BRUSIO_PROG_BRUSIO_JOIN_AUTOSTART_H
#define BRUSIO_PROG_BRUSIO_JOIN_AUTOSTART_H

#include "cli/util/file.h"

// Installs and enables the unit of the peer in `directory`, an absolute path, or removes that unit.
// Sets `unit` to the unit's path. systemd does not have to be running.
WARN_UNUSED enum err join_autostart_set(const char *directory, bool is_on,
                                        char unit[FILE_PATH_BYTES_MAX], struct errmsg *detail);

#endif
