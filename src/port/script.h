// The interface to the interpreter that runs the Lua scripts of Redis clients.
//
// The engine compiles scripts and libraries of functions, caches them and runs them. It knows
// nothing about keys or commands. A script reaches the data only through the caller's callback, and
// all replies are in RESP.
//
// Invariants
//  1. Every call returns within its budget, whatever the script does.
//  2. A script cannot change anything that a later script can observe. Only the functions of a
//     library share its local variables, for as long as it is cached.
//  3. The cache is only an optimization. `load` and `run` may evict any script when they return.
//  4. The engine never interrupts a callback.
//  5. A call may be suspended in a callback (port/fiber.h) while other calls are made. Its scripts
//     may be missing from the cache until it returns.
#ifndef BRUSIO_PORT_SCRIPT_H
#define BRUSIO_PORT_SCRIPT_H

#include "base/buf.h"
#include "base/progress.h"
#include "base/sha1.h"

#define SCRIPT_BYTES_MAX (1u << 20)
#define SCRIPT_NAME_BYTES_MAX 256 // of a library or a function
#define SCRIPT_MEMORY_BYTES_MAX (128u << 20)
// A step is one instruction of the interpreter, or about as much work in a library function.
#define SCRIPT_STEPS_PER_US 250

// The time that the scripts of one transaction may take together. Without a progress hook, the
// engine estimates the time from the number of steps.
struct script_budget {
    struct progress_hook *progress;
    uint64_t began_us; // by progress_work_us
    uint64_t limit_us;
    uint64_t steps;
    size_t heap_bytes_max; // 0 for SCRIPT_MEMORY_BYTES_MAX
    // Before each progress report, receives by how much the heap has grown. Borrowed; may be NULL.
    size_t *grown_bytes;
};

static inline size_t script_budget_heap_max(const struct script_budget *budget)
{
    return budget->heap_bytes_max != 0 ? budget->heap_bytes_max : SCRIPT_MEMORY_BYTES_MAX;
}

struct script_id {
    uint64_t owner; // the script's owner; different owners never share an interpreter
    struct sha1_hex digest;
    // the script registers functions when it is loaded, and `run` calls one of them
    bool is_library;
};

// The flags of a function, or of a script's first line. Backups hold these numbers. The last three
// named flags concern Redis Cluster and stale replicas, and have no effect.
enum script_flag {
    SCRIPT_NO_WRITES = 1 << 0,
    SCRIPT_ALLOW_OOM = 1 << 1,
    SCRIPT_ALLOW_STALE = 1 << 2,
    SCRIPT_NO_CLUSTER = 1 << 3,
    SCRIPT_ALLOW_CROSS_SLOT_KEYS = 1 << 4,
    SCRIPT_FLAG_END = 1 << 5,
    // It is a function, or starts with "#!lua". It must then have SCRIPT_NO_WRITES to run where
    // writes are not allowed.
    SCRIPT_DECLARES_FLAGS = SCRIPT_FLAG_END
};

// `flag` is one flag below SCRIPT_FLAG_END.
static inline const char *script_flag_name(unsigned flag)
{
    static const char *const names[] = {"no-writes", "allow-oom", "allow-stale", "no-cluster",
                                        "allow-cross-slot-keys"};
    return names[__builtin_ctz(flag)];
}

// Returns why a library or a function cannot have this name, or NULL.
static inline const char *script_check_name(struct slice name)
{
    bool is_word = name.length > 0;
    for (size_t i = 0; i < name.length && is_word; i++) {
        uint8_t byte = name.bytes[i];
        is_word = byte == '_' || (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') ||
                  (byte >= 'A' && byte <= 'Z');
    }
    if (!is_word)
        return "Library names can only contain letters, numbers, or underscores(_) and must be at "
               "least one character long";
    return name.length <= SCRIPT_NAME_BYTES_MAX
               ? NULL
               : "the name of a library or function is too long: the limit is 256 bytes";
}

// A function that a library has registered. The slices are borrowed.
struct script_function {
    struct slice name;
    bool has_description;
    struct slice description;
    unsigned flags; // of enum script_flag
};

typedef void script_function_visit(void *context, const struct script_function *function);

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
    struct slice function; // the function to call, if the script is a library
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
    // Visits the functions of a library that is in the cache.
    void (*list)(void *engine, const struct script_id *id, script_function_visit *visit,
                 void *context);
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
