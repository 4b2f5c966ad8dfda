// Reads the records of a strong keyspace from the store.
#ifndef BRUSIO_CORE_STRONG_STORAGE_RECORD_STORE_H
#define BRUSIO_CORE_STRONG_STORAGE_RECORD_STORE_H

#include "model/store_key.h"
#include "port/store.h"

// ERR_NOT_FOUND when there is no record, ERR_CORRUPT when its bytes are damaged. `out->value`
// borrows from the store, as store_ops.get says.
WARN_UNUSED enum err record_store_get(const struct store *store, uint32_t keyspace, uint16_t slot,
                                      struct slice key, struct record *out);

// Says that the records of these keys, at most STORE_EXPECTED_MAX, are read next.
void record_store_expect(const struct store *store, uint32_t keyspace, const struct slice *keys,
                         size_t count);

// Called for each record of a scan, in order of keys. Returning false ends it.
typedef bool record_visit(void *context, struct slice key, const struct record *record);

// Visits the records of a slot whose keys are at least `from`. Damaged ones give ERR_CORRUPT, at
// the end.
WARN_UNUSED enum err record_store_scan(const struct store *store, uint32_t keyspace, uint16_t slot,
                                       struct slice from, record_visit *visit, void *context);

#endif
