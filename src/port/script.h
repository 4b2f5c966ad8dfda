// The interface to the interpreter that runs the Lua scripts of Redis clients.
//
// The engine compiles scripts, caches them and runs them. It knows nothing about keys or commands.
// A script reaches the data only through the caller's callback, and all replies are in RESP.
//
// Invariants
//  1. Every call returns within its budget, whatever the script does.
//  2. A script cannot change anything that a later script can observe.
//  3. The cache is only an optimization. `load` and `run` may evict any script when they return.
//  4. The engine never interrupts a callback.
#ifndef BRUSIO_PORT_SCRIPT_H
#define BRUSIO_PORT_SCRIPT_H

#include "base/buf.h"
#include "base/sha1.h"

#define SCRIPT_BYTES_MAX (1u << 20)
#define SCRIPT_MEMORY_BYTES_MAX (128u << 20)
// A step is one instruction of the interpreter, or about as much work in a library function.
#define SCRIPT_STEPS_PER_US 250

// The time that one or more scripts may take together. The engine measures the time, and also
// counts steps, so that the limit holds under a simulated clock too.
struct script_budget {
    uint64_t limit_us;
    uint64_t used_us;
    uint64_t used_steps;
};

struct script_id {
    uint64_t owner; // the script's owner; different owners never share an interpreter
    struct sha1_hex digest;
};

enum script_outcome {
    SCRIPT_DONE,
    SCRIPT_FAILED, // the script does not compile or raised an error; the reply is that error
    // With the following outcomes the reply is incomplete, and the caller must discard it.
    SCRIPT_OUT_OF_TIME,
    SCRIPT_OUT_OF_MEMORY,
    SCRIPT_CANCELED // a callback returned false
};

// A Redis command that a script issues. `words` holds its name and arguments, and is valid only
// during the callback.
struct script_command {
    const struct slice *words;
    size_t count; // the number of words; at least 1
    bool is_resp3;
    bool is_dry_run; // only check permissions: reply 1 if the command is allowed, and 0 if not
};

// The inputs of one script execution. All pointers must stay valid until `run` returns.
struct script_call {
    const struct slice *keys;
    size_t key_count;
    const struct slice *arguments;
    size_t argument_count;
    bool is_resp3; // encode the script's own reply in RESP3 instead of RESP2
    uint64_t seed; // the seed for math.random
    // Executes a Redis command for the script. `reply` must stay valid until the next callback.
    // Returns false to stop the script.
    bool (*execute)(void *context, const struct script_command *command, struct slice *reply);
    void *context;
};

struct script_engine_ops {
    // Returns whether the script is in the cache. If so, sets `flags` to those that it was loaded
    // with.
    bool (*find)(void *engine, const struct script_id *id, unsigned *flags);
    // Compiles a script that is not in the cache yet, and caches it if the result is SCRIPT_DONE.
    enum script_outcome (*load)(void *engine, const struct script_id *id, struct slice source,
                                unsigned flags, struct script_budget *budget, struct buf *reply);
    // Runs a script that is in the cache, and appends its reply.
    enum script_outcome (*run)(void *engine, const struct script_id *id,
                               const struct script_call *call, struct script_budget *budget,
                               struct buf *reply);
    // Empties the cache.
    void (*clear)(void *engine);
};

struct script_engine {
    const struct script_engine_ops *ops;
    void *self;
};

#endif
