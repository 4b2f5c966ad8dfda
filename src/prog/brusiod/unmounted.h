// Disks that should be there and are not.
//
// Promise: a directory below a place of /etc/fstab where nothing is mounted is told from an empty
// one, so that no new node is made on the disk underneath in the place of the one that is missing.
// Places that are not mounted by themselves (noauto) do not count.
#ifndef BRUSIO_PROG_BRUSIOD_UNMOUNTED_H
#define BRUSIO_PROG_BRUSIOD_UNMOUNTED_H

#include "base/err.h"

// For a directory that exists and holds no node: ERR_UNAVAILABLE, with detail, when its disk is not
// mounted. What cannot be read is taken to be in order.
WARN_UNUSED enum err unmounted_check(const char *directory, struct errmsg *detail);

#endif
