// Checks the collections of a keyspace against the invariants of core/tree/tree.h and extent.h.
//
// The check reads every record in one transaction. It is meant for tests and the simulator.
#ifndef BRUSIO_SIM_TREE_VERIFY_H
#define BRUSIO_SIM_TREE_VERIFY_H

#include "core/txn/txn.h"

// Checks the structure of each collection, and that each page belongs to exactly one collection or
// one pending deletion. Returns NULL, or a description of the first violation. It writes nothing.
// The transaction must have access to all slots (TXN_ALL_SLOTS).
const char *verify_collections(struct txn *txn);

#endif
