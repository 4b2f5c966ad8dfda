// Stores the libraries of FUNCTION LOAD, and an index from each function's name to its library.
//
// Both are system records in the slot and keyspace of the stored scripts (script_store.h). Unlike
// scripts, libraries are never evicted, and backups include them.
//
// Invariants
//  1. The index has exactly the functions of the stored libraries.
//  2. No two functions have names that differ only in case.
#ifndef BRUSIO_CORE_COMMAND_FUNCTION_STORE_H
#define BRUSIO_CORE_COMMAND_FUNCTION_STORE_H

#include "core/txn/txn.h"
#include "port/script.h"

// The limits of all libraries together. They let one transaction list or replace everything.
#define LIBRARIES_BYTES_MAX (8u << 20)
#define LIBRARIES_FUNCTIONS_MAX 32768u

// The slices are borrowed.
struct library {
    struct slice name;
    struct slice code;
    struct slice functions; // as written by library_append_function
};

void library_append_function(struct buf *functions, const struct script_function *function);
// Decodes the next function. Returns false at the end, or if the input is malformed.
bool library_next_function(struct cursor *in, struct script_function *out);
size_t library_count_functions(const struct library *library);
// Decodes the value of a library's record. Returns false if it is malformed.
bool library_decode(struct slice name, struct slice value, struct library *out);

// Returns the cache key of a library's code that was stored with the version `stamp`. A library
// that is loaded again therefore starts with fresh variables, even if its code is the same.
struct sha1_hex library_version(const struct sha1_hex *code_digest, struct stamp stamp);

struct stored_function {
    unsigned flags;          // of enum script_flag
    struct sha1_hex version; // of its library
    struct slice library;    // valid until the transaction ends
};

// Finds a function by its name in any case.
bool function_store_find(struct txn *txn, struct slice name, struct stored_function *out);
// `out` is valid until the library is written or the transaction ends.
bool function_store_get(struct txn *txn, struct slice name, struct library *out);
// Visits all libraries in the order of their names. `visit` must not use the transaction.
typedef void library_visit(void *context, const struct library *library);
void function_store_visit(struct txn *txn, library_visit *visit, void *context);

// Adds or replaces a library. Returns ERR_EXISTS, and sets `taken` to the function's name, if
// another library has one of its functions. Returns ERR_TOO_LARGE beyond the limits above. Changes
// nothing after an error.
WARN_UNUSED enum err function_store_put(struct txn *txn, const struct library *library,
                                        struct slice *taken);
// Returns whether the library existed.
bool function_store_remove(struct txn *txn, struct slice name);
void function_store_clear(struct txn *txn);

// Stores the library in a backup entry of the type SNAPSHOT_LIBRARY. Fails the transaction with
// ERR_INVALID for a malformed entry, or with the error of function_store_put.
void function_store_restore(struct txn *txn, struct slice key, struct slice value);

#endif
