// How FCALL finds a function that is stored in another keyspace or at another primary.
//
// The primary that runs FCALL asks the gateway (the node that holds the client's connection) for an
// attachment whose name is a *query*. The gateway passes the query to FUNCTION SHOW in the keyspace
// that stores the libraries, and attaches the answer. Every call does this, so it never runs a
// function that was replaced before the call began. The library's code is sent only if the primary
// has not compiled that version yet.
//
//   query:   QUERY_*, function's name
//   answer:  0 | 1, flags, library's version, [code]
#ifndef BRUSIO_CORE_COMMAND_FUNCTION_LOOKUP_H
#define BRUSIO_CORE_COMMAND_FUNCTION_LOOKUP_H

#include "core/command/call.h"
#include "port/script.h"

// No script can start with these bytes.
enum { QUERY_WITHOUT_CODE = 1, QUERY_WITH_CODE = 2 };

// The answer for a function that does not exist.
#define FUNCTION_LOOKUP_ABSENT slice_of("", 1)

static inline bool function_lookup_is_query(struct slice name)
{
    return name.length > 0 &&
           (name.bytes[0] == QUERY_WITHOUT_CODE || name.bytes[0] == QUERY_WITH_CODE);
}

struct found_function {
    unsigned flags; // of enum script_flag
    struct sha1_hex version;
    struct slice code; // valid until the transaction ends; empty unless it was asked for
};

// Finds the function that argument 1 names. Before it returns false, it writes the error reply or
// fails the transaction.
bool function_lookup(struct call *call, bool wants_code, struct found_function *out);

// Implements FUNCTION SHOW, which only gateways send.
void function_lookup_answer(struct call *call);

#endif
