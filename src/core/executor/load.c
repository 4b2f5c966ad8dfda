#include "core/executor/load.h"

#include "base/check.h"
#include "core/command/entries.h"

struct request load_request(uint32_t keyspace, struct slice entries)
{
    struct cursor in = cursor_of(entries);
    struct snapshot_entry first;
    CHECK(snapshot_entry_next(&in, &first));
    return (struct request){.kind = REQUEST_LOAD,
                            .keyspace = keyspace,
                            .slot = slot_of_key(first.key),
                            .run.for_primary = true,
                            .value = entries};
}

enum err load_run(struct txn *txn, const struct request *request)
{
    if (txn->setting.is_full)
        return ERR_FULL;
    entries_write(txn, request->value, true);
    return txn_commit(txn);
}
