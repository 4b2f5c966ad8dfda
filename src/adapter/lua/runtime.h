// Compiles and runs scripts in one sandboxed interpreter, and caches the compiled functions.
#ifndef BRUSIO_ADAPTER_LUA_RUNTIME_H
#define BRUSIO_ADAPTER_LUA_RUNTIME_H

#include "port/script.h"

struct runtime;

// Creates a runtime either for libraries or for scripts. Release it with runtime_free.
struct runtime *runtime_new(bool has_libraries);
void runtime_free(struct runtime *runtime);

// These functions implement struct script_engine_ops (port/script.h) for a single interpreter.
bool runtime_find(const struct runtime *runtime, const struct sha1_hex *digest, unsigned *flags);
enum script_outcome runtime_load(struct runtime *runtime, const struct sha1_hex *digest,
                                 struct slice source, unsigned flags, struct script_budget *budget,
                                 struct buf *reply);
void runtime_list(struct runtime *runtime, const struct sha1_hex *digest,
                  script_function_visit *visit, void *context);
enum script_outcome runtime_run(struct runtime *runtime, const struct sha1_hex *digest,
                                const struct script_call *call, struct script_budget *budget,
                                struct buf *reply);

// Releases the memory that the last script no longer needs. Returns false if the runtime must be
// freed instead: a script was stopped, or the cache leaves too little of `heap_bytes_max`.
bool runtime_recycle(struct runtime *runtime, size_t heap_bytes_max);

size_t runtime_heap_bytes(const struct runtime *runtime);

#endif
