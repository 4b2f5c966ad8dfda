// Whether all nodes have the same of an optimistic keyspace.
//
// Whoever wrote a moment ago, at any node, wants to find that in a backup of the cluster.
#ifndef BRUSIO_CLI_BACKUP_AGREEMENT_H
#define BRUSIO_CLI_BACKUP_AGREEMENT_H

#include "cli/session/session.h"

// Waits until all members that keep a copy have the same of the keyspace or channel. False when
// that takes too long, as it does while others write, or when one of them does not answer.
bool agreement_await(struct session *session, const char *keyspace);

#endif
