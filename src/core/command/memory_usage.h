// MEMORY USAGE. The Redis protocol server lists it among its own subcommands of MEMORY.
#ifndef BRUSIO_CORE_COMMAND_MEMORY_USAGE_H
#define BRUSIO_CORE_COMMAND_MEMORY_USAGE_H

#include "core/command/command.h"

void memory_usage(struct call *call);

// Expands to the command table entry.
#define MEMORY_USAGE_SUBCOMMAND                                                                    \
    {                                                                                              \
        "memory|usage", memory_usage, -3, READS | PORTABLE | INSPECTS, {2, 2, 1},                  \
            .syntax = "key [SAMPLES count]",                                                       \
            .summary = "Return the size of a key and its value in bytes"                           \
    }

#endif
