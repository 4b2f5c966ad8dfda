// The file `delivery-notes` in the data directory (port/note_file.h).
#ifndef BRUSIO_PROG_BRUSIOD_DELIVERY_FILE_H
#define BRUSIO_PROG_BRUSIOD_DELIVERY_FILE_H

#include "adapter/os/note_file_os.h"
#include "prog/brusiod/daemon_options.h"

// Returns NULL if the node has no Redis clients. It also does so after logging a failure, because a
// node must be able to start on a full disk. The caller closes the result with note_file_os_close.
struct note_file_os *delivery_file_open(const struct daemon_options *options);

#endif
