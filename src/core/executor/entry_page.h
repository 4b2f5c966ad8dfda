// Reads one key of any type and length, page by page, in the entry format of a backup
// (model/snapshot_entry.h). `brusio export` uses it. The query is encoded in a REQUEST_ENTRY_PAGE.
// The node that receives the client's request checks the token's scope.
//
//   request  key (length-prefixed), cursor
//   reply    next cursor (length-prefixed), entry...
//
// A cursor is empty before the first page and after the last one. It is valid only until the key is
// written, so the pages of a collection together show one version of it.
#ifndef BRUSIO_CORE_EXECUTOR_ENTRY_PAGE_H
#define BRUSIO_CORE_EXECUTOR_ENTRY_PAGE_H

#include "core/txn/txn.h"

// Builds the request that reads one page of a key for an export. The query is encoded into `value`,
// which the request borrows and the caller releases.
struct request entry_page_request(uint32_t keyspace, struct slice key, struct slice cursor,
                                  struct buf *value);

// Reads the requested page of a key and writes the reply to `txn->output`. The reply has no entries
// if the key is absent. Returns ERR_MISMATCH if the key has changed since the first page, and
// ERR_INVALID if the request is malformed.
enum err entry_page_run(struct txn *txn, const struct request *request);

#endif
