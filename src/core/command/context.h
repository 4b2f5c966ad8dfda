// The state that the command layer keeps in each process. It is not replicated, so the result of a
// command must not depend on it.
#ifndef BRUSIO_CORE_COMMAND_CONTEXT_H
#define BRUSIO_CORE_COMMAND_CONTEXT_H

#include "core/command/command.h"
#include "core/command/scripts.h"

struct command_context {
    struct command_table table;
    struct scripts scripts;
    uint32_t time_limit_ms; // of one transaction (rule 57); 0 for none
};

#endif
