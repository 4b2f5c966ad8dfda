// The encoding in which a gateway forwards a request to a replica of a strong keyspace.
//
//   request  wire number, keyspace, consistency, then one of:
//   item     key, condition and flags, expected version, idempotency key, whether there is one,
//            first epoch, two zero bytes, [number], [expiry, TTL, two zero bytes], value
//   list     prefix, cursor, limit, [type]
//   run      slot, for primary, wait, wait since, number, first epoch, [prefix], [marker], value
//
// Several kinds share the wire number of REQUEST_RUN, and a marker tells them apart. So does a
// read, put or delete of a long key (store_key.h). The zero bytes held retired fields.
#ifndef BRUSIO_MODEL_REQUEST_CODEC_H
#define BRUSIO_MODEL_REQUEST_CODEC_H

#include "model/request.h"

// The request must be valid and forwardable.
void request_encode(struct buf *out, const struct request *request);
// Decodes a valid, forwardable request. Safe on any bytes. `out` points into `bytes`.
WARN_UNUSED enum err request_decode(struct slice bytes, struct request *out);

#endif
