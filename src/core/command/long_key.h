// Plain read, put and delete requests accept only keys of 1 to KEY_BYTES_MAX bytes. For any other
// key (a "long key", model/store_key.h), the request is wrapped in a REQUEST_RUN. The inner request
// may have a TTL, an idempotency key, and a condition on the key's existence or version. The reply
// is that of the inner request. The node that receives the client's request checks the token's
// scope.
#ifndef BRUSIO_CORE_COMMAND_LONG_KEY_H
#define BRUSIO_CORE_COMMAND_LONG_KEY_H

#include "model/request.h"

// Wraps a read, put or delete of a long key in a REQUEST_RUN. The result borrows `value`, which the
// caller releases.
struct request long_key_wrap(const struct request *inner, struct buf *value);

// Extracts the request that long_key_wrap wrapped. Returns false if `request` holds anything else.
// `inner` points into `request`.
bool long_key_unwrap(const struct request *request, struct request *inner);

#endif
