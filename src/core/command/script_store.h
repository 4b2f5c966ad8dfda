// Stores the bodies of scripts, so that a script that was loaded through one node can run on any
// primary, also after a failover.
//
// The bodies are system records in hash slot SCRIPT_STORE_SLOT of the keyspace `default`. Scripts
// from EVAL and from SCRIPT LOAD are kept in separate pools, each with its own limits. A full pool
// evicts arbitrary scripts. A client that generates endless EVAL scripts therefore cannot displace
// the scripts of SCRIPT LOAD.
#ifndef BRUSIO_CORE_COMMAND_SCRIPT_STORE_H
#define BRUSIO_CORE_COMMAND_SCRIPT_STORE_H

#include "base/sha1.h"
#include "core/txn/txn.h"

#define SCRIPT_STORE_KEYSPACE 0
#define SCRIPT_STORE_SLOT 0

enum script_pool { POOL_LOADED, POOL_EVALUATED, POOL_COUNT };

#define POOL_LOADED_SCRIPTS_MAX 10000
#define POOL_LOADED_BYTES_MAX (32u << 20)
#define POOL_EVALUATED_SCRIPTS_MAX 500
#define POOL_EVALUATED_BYTES_MAX (8u << 20)

// Finds a script by its SHA-1 digest, whether EVAL or SCRIPT LOAD stored it. `body` is valid until
// the transaction ends.
bool script_store_get(struct txn *txn, const struct sha1_hex *digest, struct slice *body);
// Stores a script under its SHA-1 digest. Writes nothing if `pool` already has the script.
void script_store_put(struct txn *txn, enum script_pool pool, const struct sha1_hex *digest,
                      struct slice body);
void script_store_clear(struct txn *txn);

#endif
