// Translates the JSON body of POST /v1/txn into an encoded if-then-else transaction
// (core/executor/conditional.h).
#ifndef BRUSIO_FRONT_HTTP_KEYS_TXN_BODY_H
#define BRUSIO_FRONT_HTTP_KEYS_TXN_BODY_H

#include "front/entry/access.h"

#include <jansson.h>

// The limit on the length of each of the lists "if", "then" and "else".
#define TXN_LIST_ITEMS_MAX 1000

struct txn_limits {
    const struct access *access;
    uint32_t keyspace;
    bool is_first_wins;
    size_t value_bytes_max;
};

// Encodes the conditions and operations in the JSON body of POST /v1/txn, and appends them to
// `out`. Returns ERR_INVALID or ERR_TOO_LARGE with a message in `problem`, or ERR_FORBIDDEN if a
// key is outside the token's scope.
WARN_UNUSED enum err txn_body_encode(const json_t *body, const struct txn_limits *limits,
                                     struct buf *out, struct errmsg *problem);

#endif
