// The files in a node's data directory that belong to the guest port.
#ifndef BRUSIO_GUEST_SERVICE_GUEST_FILES_H
#define BRUSIO_GUEST_SERVICE_GUEST_FILES_H

#include "adapter/guest_port/guest_enrollment.h"

// Reads the credentials that `brusio join` has written. `out` points into `bytes`, which must be
// empty.
WARN_UNUSED enum err guest_files_read_credentials(const char *directory, struct buf *bytes,
                                                  struct guest_credentials *out,
                                                  struct errmsg *detail);

// These functions read and save the guest listener's port number, unless it is
// configured. Reusing that port after a restart keeps the addresses in invitations and on other
// guests valid. guest_files_read_port returns 0 if no port is saved.
uint16_t guest_files_read_port(const char *directory);
void guest_files_write_port(const char *directory, uint16_t port);

// Durably creates a file whose existence is its only content. A failure is logged.
void guest_files_write_marker(const char *directory, const char *name);

// The start of the name of a subdirectory with stores from before a restore.
#define GUEST_FORMER_PREFIX "before-restore-"

// Moves the node's data stores, which must be closed, into a new subdirectory. The next start then
// creates empty stores.
WARN_UNUSED enum err guest_files_set_stores_aside(const char *directory, struct errmsg *detail);

#endif
