// Carries a read, put or delete of a long key (model/store_key.h) inside a REQUEST_RUN, because
// those requests take only keys of 1 to KEY_BYTES_MAX bytes. The inner request may have a TTL, an
// idempotency key, and a condition on the key's existence or version. The reply is that of the
// inner request. The gateway checks the token's scope.
#ifndef BRUSIO_CORE_COMMAND_LONG_KEY_H
#define BRUSIO_CORE_COMMAND_LONG_KEY_H

#include "model/request.h"

// Returns the REQUEST_RUN. It borrows `value`, which the caller releases.
struct request long_key_wrap(const struct request *inner, struct buf *value);

// Returns false if the REQUEST_RUN holds anything else. `inner` borrows from `request`.
bool long_key_unwrap(const struct request *request, struct request *inner);

#endif
