// Executes the requests of the HTTP API on a transaction view: REQUEST_READ, REQUEST_PUT and
// REQUEST_DELETE. Each request is one transaction.
#ifndef BRUSIO_CORE_TXN_REQUESTS_H
#define BRUSIO_CORE_TXN_REQUESTS_H

#include "core/txn/txn.h"

void requests_run(struct txn *txn, const struct request *request, struct reply *reply);

// Runs a REQUEST_READ in a read-only transaction, which the caller must check and end. The reply's
// value is not copied, and is valid until the source is next used. The transaction fails with
// ERR_BUSY if the value needs a copy.
struct reply requests_read_transient(struct txn *txn, const struct request *request);

#endif
