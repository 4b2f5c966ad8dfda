// Reads a key of any type and length inside a REQUEST_RUN, as the entries of a backup
// (model/snapshot_entry.h). `brusio export` uses it. The gateway checks the token's scope.
//
//   request  marker, key (length-prefixed), cursor
//   reply    next cursor (length-prefixed), entry...
//
// A cursor is empty before the first page and after the last one. It is valid only until the key is
// written, so the pages of a collection together show one version of it.
#ifndef BRUSIO_CORE_COMMAND_ENTRY_PAGE_H
#define BRUSIO_CORE_COMMAND_ENTRY_PAGE_H

#include "core/txn/txn.h"

// Returns the REQUEST_RUN. It borrows `value`, which the caller releases.
struct request entry_page_request(uint32_t keyspace, struct slice key, struct slice cursor,
                                  struct buf *value);

bool entry_page_is_request(const struct request *request);
// Writes the reply to `txn->output`. It has no entries if the key is absent. Returns ERR_MISMATCH
// if the key has changed since the first page, and ERR_INVALID if the request is malformed.
enum err entry_page_run(struct txn *txn, const struct request *request);

#endif
