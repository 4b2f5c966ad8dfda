// Executes the requests of the HTTP API on a transaction view: REQUEST_READ, REQUEST_PUT and
// REQUEST_DELETE. Each request is one transaction.
#ifndef BRUSIO_CORE_TXN_REQUESTS_H
#define BRUSIO_CORE_TXN_REQUESTS_H

#include "core/txn/txn.h"

void requests_run(struct txn *txn, const struct request *request, struct reply *reply);

#endif
