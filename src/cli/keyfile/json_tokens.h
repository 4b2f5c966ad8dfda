// Reads JSON from a stream one token or value at a time.
//
// Jansson cannot do this: it builds a whole document in memory and does not keep the text of a
// number, so 1.10 or a 20-digit identifier would change.
//
// The reader is safe on any bytes and takes linear time. It returns only well-formed values, but
// does not validate UTF-8.
#ifndef BRUSIO_CLI_KEYFILE_JSON_TOKENS_H
#define BRUSIO_CLI_KEYFILE_JSON_TOKENS_H

#include "base/input.h"

// Enough for the largest value with every byte written as a six-byte escape.
#define JSON_TOKENS_VALUE_BYTES_MAX ((size_t)49 << 20)

enum { JSON_TOKENS_END = -1 };

struct json_tokens {
    struct input *input; // not owned
    uint64_t line;       // the line number of the next unread byte
};

// Skips whitespace and returns the next byte without consuming it, or JSON_TOKENS_END.
int json_tokens_peek(struct json_tokens *tokens);

// Skips whitespace, and consumes the next byte if it is `byte`.
bool json_tokens_take(struct json_tokens *tokens, char byte);

// Consumes the next value and appends it to `out`. A string is unquoted and unescaped; any other
// value is copied verbatim. Returns ERR_INVALID if the value is malformed, and ERR_TOO_LARGE if it
// exceeds JSON_TOKENS_VALUE_BYTES_MAX or does not fit in `out`.
WARN_UNUSED enum err json_tokens_value(struct json_tokens *tokens, struct buf *out,
                                       struct errmsg *problem);

#endif
