// Prints what a change of the cluster means for clients, in the words of /v1/cluster/plan, which
// the web page shows too.
//
// These functions print nothing with --json, or if the node makes no prediction. The change itself
// then reports any error.
#ifndef BRUSIO_CLI_COMMANDS_CONSEQUENCES_H
#define BRUSIO_CLI_COMMANDS_CONSEQUENCES_H

#include "cli/session/session.h"

// `change` is "fail" or "remove".
void consequences_print_for_node(struct session *session, const char *change, uint64_t id);

// Describes the strategy "consistent", with the session's --replication-factor.
void consequences_print_for_sharding(struct session *session, const char *keyspace);

#endif
