// The state that the command layer keeps in each process. It is not replicated, so only the counts
// of subscribers may affect the result of a command.
#ifndef BRUSIO_CORE_COMMAND_CONTEXT_H
#define BRUSIO_CORE_COMMAND_CONTEXT_H

#include "core/command/command.h"
#include "core/command/pop_cancellation.h"
#include "core/command/scripts.h"
#include "core/command/subscribers.h"

// The elements of pending pops that have timed out on this node.
struct redelivery_counts {
    uint64_t returned;
    uint64_t dropped;      // because their key had another type
    uint64_t damaged_pops; // whose number of elements is unknown
};

#define KNOWN_ESTIMATES 1024u

// A recent result of PFCOUNT.
struct known_estimate {
    uint64_t hash; // of the encoded counter
    uint64_t estimate;
};

struct command_context {
    struct command_table table;
    struct scripts scripts;
    struct subscribers subscribers;
    struct redelivery_counts redeliveries;
    struct pop_cancellation pop_cancellation;
    struct known_estimate estimates[KNOWN_ESTIMATES];
    uint32_t time_limit_ms;   // of one transaction (rule 57); 0 for none
    const char *last_command; // see executor_last_command
};

#endif
