// Stores and compares the root token.
#ifndef BRUSIO_FRONT_ENTRY_TOKEN_H
#define BRUSIO_FRONT_ENTRY_TOKEN_H

#include "base/err.h"
#include "base/slice.h"

#define TOKEN_BYTES_MAX 1024

// Compares in constant time: the duration depends only on the length of `given`, so it does not
// reveal how much of a guess was right. `token` must not be empty.
bool token_is(struct slice given, struct slice token);

// Copies a token to `out`. Returns ERR_INVALID and leaves `out` unchanged if the token is empty or
// too long.
WARN_UNUSED enum err token_take(const char *text, uint8_t out[TOKEN_BYTES_MAX], size_t *length,
                                struct errmsg *detail);

#endif
