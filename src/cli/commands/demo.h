// A demonstration that observes: data stays available while a node fails and comes back, in both
// strategies.
//
// Promise: everything printed was seen, not supposed. The exit code is 0 only when all of it was as
// promised. It uses a temporary keyspace. At the end, even after Ctrl-C or an error, the node is
// recovered and the keyspace is deleted; a cleanup step that fails is reported.
#ifndef BRUSIO_CLI_COMMANDS_DEMO_H
#define BRUSIO_CLI_COMMANDS_DEMO_H

#include "cli/session/session.h"

command_run demo_command;

#endif
