// Tells the store which records of a strong keyspace are read next.
#ifndef BRUSIO_CORE_STRONG_STORAGE_RECORD_STORE_H
#define BRUSIO_CORE_STRONG_STORAGE_RECORD_STORE_H

#include "model/store_key.h"
#include "port/store.h"

// Says that the records of these keys, at most STORE_EXPECTED_MAX, are read next.
void record_store_expect(const struct store *store, uint32_t keyspace, const struct slice *keys,
                         size_t count);

#endif
