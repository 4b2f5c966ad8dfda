// The files in a node's data directory that belong to the guest port.
#ifndef BRUSIO_PROG_BRUSIOD_GUEST_FILES_H
#define BRUSIO_PROG_BRUSIOD_GUEST_FILES_H

#include "adapter/guest/guest_enrollment.h"

// Reads the credentials that `brusio join` has written. `out` points into `bytes`, which must be
// empty.
WARN_UNUSED enum err guest_files_read_credentials(const char *directory, struct buf *bytes,
                                                  struct guest_credentials *out,
                                                  struct errmsg *detail);

// A guest port that the operating system has chosen is stored, so that the address in invitations
// and in other guests' contacts stays valid. Returns 0 if no port is stored.
uint16_t guest_files_read_port(const char *directory);
void guest_files_write_port(const char *directory, uint16_t port);

// Moves the closed stores into a new subdirectory, so that the next start creates empty ones.
WARN_UNUSED enum err guest_files_set_stores_aside(const char *directory, struct errmsg *detail);

#endif
