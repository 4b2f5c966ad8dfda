// Starts a compaction of this node's store, and reports its progress.
#include "front/http/server/handlers.h"
#include "json/members.h"

static const char *failure_text(enum err error)
{
    if (error == ERR_FULL)
        return "there is too little free space for a copy of the data; free some disk space or "
               "delete keys, and try again";
    if (error == ERR_CORRUPT)
        return "the store is damaged; restart the node once with --rebuild";
    return "a file of the store cannot be read or written; check the node's disk";
}

static void compaction_respond(struct exchange *exchange, bool starts)
{
    static const char *const states[] = {[COMPACTION_IDLE] = "idle",
                                         [COMPACTION_RUNNING] = "running",
                                         [COMPACTION_DONE] = "done",
                                         [COMPACTION_FAILED] = "failed"};
    const struct compactor *compactor = &exchange->front->compactor;
    if (compactor->start == NULL) {
        exchange_fail(exchange, 409, "illegal", "this node has no store that can be compacted");
        return;
    }
    if (starts)
        compactor->start(compactor->self);
    struct compaction_status status = compactor->status(compactor->self);
    json_t *answer = exchange_success();
    members_put(answer, "state", json_string(states[status.state]));
    members_put_number(answer, "disk_bytes", status.disk_bytes);
    members_put_number(answer, "used_bytes", status.used_bytes);
    members_put_number(answer, "entries_left", status.entries_left);
    if (status.state == COMPACTION_FAILED)
        members_put(answer, "message", json_string(failure_text(status.error)));
    exchange_answer(exchange, starts ? 202 : 200, answer);
}

void handle_compaction(struct exchange *exchange)
{
    compaction_respond(exchange, false);
}

void handle_compaction_start(struct exchange *exchange)
{
    compaction_respond(exchange, true);
}
