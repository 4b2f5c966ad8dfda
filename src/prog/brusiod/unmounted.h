// Detects a data directory whose disk is not mounted.
//
// Such a directory looks empty, and brusiod would create a new node on the file system underneath.
// The check compares /etc/fstab with the current mounts, and ignores `noauto` entries.
#ifndef BRUSIO_PROG_BRUSIOD_UNMOUNTED_H
#define BRUSIO_PROG_BRUSIOD_UNMOUNTED_H

#include "base/err.h"

// Checks an existing data directory that contains no node data. Returns ERR_UNAVAILABLE if it is
// below a mount point that is not mounted. Returns ERR_OK if the mount tables cannot be read.
WARN_UNUSED enum err unmounted_check(const char *directory, struct errmsg *detail);

#endif
