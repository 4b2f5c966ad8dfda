// Redeems an invitation for the guest peer in a data directory, and stores its credentials.
#ifndef BRUSIO_PROG_BRUSIO_JOIN_ENROLLMENT_H
#define BRUSIO_PROG_BRUSIO_JOIN_ENROLLMENT_H

#include "cli/client/invitation_link.h"

// Redeems the invitation `link` and stores the credentials in `data_directory`. The device's key is
// stored before the invitation is used, so the command can be repeated if the reply is lost. A
// device that has already joined this cluster keeps its key and its user identity, and that user
// gains the invitation's channels. Returns ERR_FOREIGN if the device belongs to another cluster.
WARN_UNUSED enum err join_enroll(const char *data_directory, const struct invitation_link *link,
                                 struct slice name, struct errmsg *detail);

// Sets `*is_local` to whether the guest reaches its cluster only through the loopback interface.
// Returns ERR_NOT_FOUND if the directory holds no guest that has redeemed an invitation.
WARN_UNUSED enum err join_inspect(const char *data_directory, bool *is_local,
                                  struct errmsg *detail);

#endif
