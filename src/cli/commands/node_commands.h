// The commands about nodes and where keys are placed: nodes, fail, recover, strategy, nodes-for,
// lease.
#ifndef BRUSIO_CLI_COMMANDS_NODE_COMMANDS_H
#define BRUSIO_CLI_COMMANDS_NODE_COMMANDS_H

#include "cli/client/node_list.h"
#include "cli/session/session.h"

command_run nodes_command, fail_command, recover_command, strategy_command, nodes_for_command,
    lease_command, time_limit_command, resolve_rollback_command;

// The table of nodes, for people.
void node_commands_print(const struct session *session, const struct node_list *list);

// A line that says so when the node that answered is cut off.
void node_commands_print_cut_off(const struct node_list *list);

// Recovers every node that was failed; prints each. `recovered` counts them. Stops at the first
// error.
WARN_UNUSED enum err node_commands_recover_all(struct session *session, size_t *recovered,
                                               struct errmsg *detail);

#endif
