// Compiles and runs Lua scripts with the process's script engine. A script that exceeds its time or
// memory limit fails its transaction.
#ifndef BRUSIO_CORE_COMMAND_SCRIPTS_H
#define BRUSIO_CORE_COMMAND_SCRIPTS_H

#include "core/command/call.h"
#include "port/script.h"

// After SCRIPT FLUSH, the node that received the command publishes a message on this pub/sub
// channel. Every node that receives the message empties its cache of compiled scripts.
#define SCRIPTS_FLUSH_CHANNEL "__brusio__:script-flush"

// A zeroed struct has no engine, and refuses all scripts.
struct scripts {
    struct script_engine engine; // borrowed
    // How long after the start of their transaction scripts may run. It is lower than the time
    // limit of transactions only while the cluster version has no BUSY message (rule 57).
    uint32_t time_limit_ms;
    // The name of the attachment that FCALL (function_lookup.h) or a script's INFO has asked for.
    uint8_t query[1 + SCRIPT_NAME_BYTES_MAX];
};

// Empties the engine's cache.
void scripts_forget(struct scripts *scripts);

// Removes the first line from `body`. The line break stays, to keep the line numbers. Returns false
// if there is no line break.
bool scripts_take_first_line(struct slice *body, struct slice *line);
// Removes the next word from a first line. The result is empty at the end of the line.
struct slice scripts_take_word(struct slice *line);

// The next functions write the error reply or fail the transaction before they return false.

// Checks the length of a script or a library.
bool scripts_check_size(struct call *call, struct slice body);

// Checks that this node can run scripts. Sets `id` to the script's cache key: the caller's token
// and `digest`.
bool scripts_admit(struct scripts *scripts, struct call *call, const struct sha1_hex *digest,
                   struct script_id *id);

// Returns whether the script is in the cache of compiled scripts, and if so sets `flags`. Writes no
// reply.
bool scripts_find(const struct scripts *scripts, const struct script_id *id, unsigned *flags);
// Compiles a script that scripts_find did not find.
bool scripts_compile(struct scripts *scripts, struct call *call, const struct script_id *id,
                     struct slice body, unsigned *flags);
// Compiles a library and lets it register its functions, unless it is in the cache. The first line
// of `code` is ignored.
bool scripts_load_library(struct scripts *scripts, struct call *call, const struct script_id *id,
                          struct slice code);
// Runs a compiled script and writes its reply.
void scripts_run(struct scripts *scripts, struct call *call, const struct script_id *id,
                 const struct script_call *script);

// Returns the size limit of the heap of a script that runs in `txn`.
size_t scripts_memory_max(const struct txn *txn);

#endif
