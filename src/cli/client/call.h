// Runs Redis commands through POST /v1/call.
#ifndef BRUSIO_CLI_CLIENT_CALL_H
#define BRUSIO_CLI_CLIENT_CALL_H

#include "cli/client/client.h"

enum call_flag {
    CALL_JSON = 1 << 0,       // only for call_send
    CALL_IDEMPOTENT = 1 << 1, // may be repeated at another node
};

// Sends commands in RESP. The body of `answer` gets their replies, in RESP or as a JSON document.
WARN_UNUSED enum err call_send(struct client *client, const char *keyspace, struct slice commands,
                               unsigned flags, struct answer *answer, struct errmsg *detail);

// Sends one command in RESP, and converts an error reply to its code, or else to ERR_INVALID.
WARN_UNUSED enum err call_run(struct client *client, const char *keyspace, struct slice command,
                              unsigned flags, struct errmsg *detail);

// Like call_run, for an idempotent command that is given as words. Replaces the contents of `out`
// with the text of the reply, unless it is NULL.
WARN_UNUSED enum err call_ask(struct client *client, const char *keyspace,
                              const struct slice *words, size_t count, struct buf *out,
                              struct errmsg *detail);

// Returns the code for the text of an error reply, and copies the text to `detail`.
enum err call_error_of(struct slice text, struct errmsg *detail);

#endif
