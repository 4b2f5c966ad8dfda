// The subcommands of FUNCTION that clients may send.
#ifndef BRUSIO_CORE_COMMAND_FUNCTION_COMMANDS_H
#define BRUSIO_CORE_COMMAND_FUNCTION_COMMANDS_H

#include "core/command/command.h"

// A function runs with the permissions of its caller, so a scoped token may not change any.
#define FUNCTION_CHANGES (SCRIPTED | PUBLISHES | UNSCOPED)

// X(subcommand, arity, flags, syntax, summary). The gateway (front/resp) and the executor each
// build their table from these rows.
#define FUNCTION_SUBCOMMANDS(X)                                                                    \
    X(delete, 3, FUNCTION_CHANGES, "library", "Remove a library and its functions")                \
    X(dump, 2, SCRIPTED | UNSCOPED, "", "Serialize all libraries")                                 \
    X(flush, -2, FUNCTION_CHANGES, "[ASYNC|SYNC]", "Remove all libraries")                         \
    X(list, -2, SCRIPTED | UNSCOPED, "[LIBRARYNAME pattern] [WITHCODE]",                           \
      "List the libraries and their functions")                                                    \
    X(load, -3, FUNCTION_CHANGES, "[REPLACE] code", "Store a library for FCALL on all nodes")      \
    X(restore, -3, FUNCTION_CHANGES, "payload [FLUSH|APPEND|REPLACE]",                             \
      "Store the libraries that FUNCTION DUMP returned")                                           \
    X(stats, 2, SCRIPTED, "", "Count the libraries and functions")

#endif
