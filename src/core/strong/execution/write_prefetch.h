// Fetches the keys that the commands of a write announce (`expect` in core/txn/txn.h).
//
// A write cannot be suspended. If one of its first keys is not in the page cache, its transaction
// fails with ERR_BUSY before any command has run, so that the request can wait for the fetches. The
// later keys of a pipeline are fetched in parallel while the write goes on.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_WRITE_PREFETCH_H
#define BRUSIO_CORE_STRONG_EXECUTION_WRITE_PREFETCH_H

#include "core/strong/execution/shard_view.h"
#include "core/strong/storage/prefetch.h"

struct write_prefetch {
    struct shard_view view;
    struct txn_source_ops ops;
    struct prefetch *prefetch;
    bool has_expected;
};

// `txn` must be the transaction that shard_view_begin has just returned for `write->view`.
void write_prefetch_attach(struct write_prefetch *write, struct txn *txn,
                           struct prefetch *prefetch);

#endif
