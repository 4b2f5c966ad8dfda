// Named tokens in the form that /v1/tokens lists and accepts.
#ifndef BRUSIO_CLI_CLIENT_TOKEN_JSON_H
#define BRUSIO_CLI_CLIENT_TOKEN_JSON_H

#include "model/permit.h"

#include <jansson.h>

// The caller owns the results of these two functions.
json_t *token_json_hash(const struct sha256 *sum);
// Returns a password token for all keyspaces as the server lists it with its hashes, but without
// its creation time.
json_t *token_json_of_user(const struct permit *permit);

// Appends a summary of a password token's rights, such as "role write, prefix 'shop:'".
void token_json_describe(struct buf *out, const json_t *token);

#endif
