#include "core/executor/pop_search.h"

#include "core/txn/pending_pop.h"
#include "model/slot_list.h"

struct request pop_search_request(uint32_t keyspace, struct slice slots)
{
    return (struct request){.kind = REQUEST_POP_SEARCH,
                            .keyspace = keyspace,
                            .slot = slot_list_get(slots, 0),
                            .run.slots = slots};
}

enum err pop_search_run(struct txn *txn, const struct request *request)
{
    for (size_t i = 0; i < slot_list_count(request->run.slots) && txn_work(txn); i++) {
        txn->setting.slot = slot_list_get(request->run.slots, i);
        if (!pending_pops_exist(txn))
            buf_append_u16_be(&txn->output, txn->setting.slot);
    }
    return txn_commit(txn);
}
