#include "core/strong/execution/write_prefetch.h"

// The store learns that its fetches are needless only when the write has ended. A long script would
// start millions of them until then.
enum { FETCHES_MAX = 1024 };

static void prefetch_expect(void *source, const struct slice *keys, size_t count)
{
    struct write_prefetch *write = LIST_ITEM(source, struct write_prefetch, view);
    // Only the first announcement precedes all commands, so only it may fail the transaction.
    if (write->prefetch->pending < FETCHES_MAX &&
        prefetch_keys(write->prefetch, write->view.shard->keyspace, keys, count) &&
        !write->has_expected)
        txn_fail(&write->view.execution->txn, ERR_BUSY);
    write->has_expected = true;
}

void write_prefetch_attach(struct write_prefetch *write, struct txn *txn, struct prefetch *prefetch)
{
    if (!store_may_miss(prefetch->tail->store))
        return;
    write->ops = *txn->setting.ops;
    write->ops.expect = prefetch_expect;
    write->prefetch = prefetch;
    write->has_expected = false;
    txn->setting.ops = &write->ops;
}
