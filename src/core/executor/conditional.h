// Runs a conditional transaction (model/conditional_codec.h) in a strong keyspace.
//
// If a request with an idempotency key runs a put or a delete, its reply is stored in a SYSTEM_DONE
// record for IDEMPOTENCY_REMEMBER_MS, and a retry returns that reply.
#ifndef BRUSIO_CORE_EXECUTOR_CONDITIONAL_H
#define BRUSIO_CORE_EXECUTOR_CONDITIONAL_H

#include "core/txn/txn.h"
#include "model/conditional_codec.h"

// Runs and commits the transaction, and writes the reply to `txn->output`. Returns ERR_EXISTS if
// the idempotency key belongs to a different request.
enum err conditional_run(struct txn *txn, const struct request *request);

#endif
