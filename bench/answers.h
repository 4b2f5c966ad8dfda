// Minimal reply parsers for the load generator. They find the end of a reply and whether it is an
// error.
#ifndef BRUSIO_BENCH_ANSWERS_H
#define BRUSIO_BENCH_ANSWERS_H

#include "base/err.h"
#include "base/slice.h"

struct answer {
    size_t bytes;
    bool refuses;
    struct slice body;
};

// Parses the reply at the start of `bytes`. Returns ERR_RETRY if it is incomplete, and ERR_INVALID
// if it is malformed.
typedef enum err answer_read(struct slice bytes, struct answer *out);

// Parses an HTTP response that has a Content-Length or no body.
answer_read answer_read_http;

// Parses any RESP2 reply. The body of an array is that of its last element.
answer_read answer_read_resp;

#endif
