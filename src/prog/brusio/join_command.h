// The command `brusio join`, which accepts an invitation and starts a guest peer.
//
// The peer's directory has the layout of a local cluster with one node (cli/client/cluster_file.h),
// so the other commands find the peer with --dir, and `brusio cluster stop` stops it.
#ifndef BRUSIO_PROG_BRUSIO_JOIN_COMMAND_H
#define BRUSIO_PROG_BRUSIO_JOIN_COMMAND_H

#include "cli/session/session.h"

enum exit_code join_command(struct session *session);

#endif
