// The fast path of reads, which needs neither a transaction nor a message.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_FAST_READ_H
#define BRUSIO_CORE_STRONG_EXECUTION_FAST_READ_H

#include "core/strong/execution/execution.h"

// Implements strong_read_now.
bool fast_read(const struct execution *execution, const struct request *request,
               struct reply *reply);

// Returns a watermark that every later delete of the key exceeds (rule 47).
uint64_t fast_read_watermark(const struct execution *execution, uint32_t keyspace,
                             struct slice key);

#endif
