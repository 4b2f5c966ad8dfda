#include "core/command/executor.h"

#include "core/txn/flush.h"
#include "core/txn/requests.h"

static void run(void *context, struct txn *txn, const struct request *request, struct reply *reply)
{
    (void)context;
    if (request->kind == REQUEST_RUN)
        *reply = (struct reply){.error = ERR_INVALID};
    else
        requests_run(txn, request, reply);
}

static void run_task(void *context, struct txn *txn, struct slice name)
{
    (void)context;
    if (flush_is_name(name))
        flush_collect(txn);
    else
        txn_fail(txn, ERR_INVALID);
}

struct executor executor_open(void)
{
    return (struct executor){.run = run, .run_task = run_task};
}

void executor_close(struct executor *executor)
{
    executor->context = NULL;
}
