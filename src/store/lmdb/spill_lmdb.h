// Implements port/spill.h with LMDB, in files that are unlinked as soon as they are open.
#ifndef BRUSIO_STORE_LMDB_SPILL_LMDB_H
#define BRUSIO_STORE_LMDB_SPILL_LMDB_H

#include "port/spill.h"

extern const struct spill_ops spill_lmdb_ops;

#endif
