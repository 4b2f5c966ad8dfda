#include "core/command/executor.h"

#include "base/check.h"
#include "core/command/collection_page.h"
#include "core/command/conditional.h"
#include "core/command/entry_page.h"
#include "core/command/families.h"
#include "core/command/load.h"
#include "core/command/long_key.h"
#include "core/command/runner.h"
#include "core/tree/garbage.h"
#include "core/tree/relocation.h"
#include "core/tree/staging.h"
#include "core/txn/flush.h"
#include "core/txn/requests.h"

#include <stdlib.h>

// Executes a REQUEST_RUN, whose value holds a backup entry, a conditional transaction, a collection
// query or Redis commands. The reply is written to `txn->output`.
static enum err run_value(void *context, struct txn *txn, const struct request *request)
{
    if (load_is_request(request))
        return load_run(txn, request);
    if (conditional_is_request(request))
        return conditional_run(txn, request);
    if (collection_page_is_request(request))
        return collection_page_run(txn, request);
    if (entry_page_is_request(request))
        return entry_page_run(txn, request);
    return runner_run(context, txn, request->value);
}

static void run(void *context, struct txn *txn, const struct request *request, struct reply *reply)
{
    if (request->kind != REQUEST_RUN) {
        requests_run(txn, request, reply);
        return;
    }
    struct request inner;
    if (long_key_unwrap(request, &inner)) {
        requests_run(txn, &inner, reply);
        return;
    }
    *reply = (struct reply){.error = run_value(context, txn, request)};
    if (reply->error == ERR_OK)
        reply->value = buf_slice(&txn->output);
}

static void run_task(void *context, struct txn *txn, struct slice name)
{
    (void)context;
    if (flush_is_name(name))
        flush_collect(txn);
    else if (store_key_name(name).bytes[0] == SYSTEM_GARBAGE)
        (void)garbage_collect(txn, name);
    else if (store_key_name(name).bytes[0] == SYSTEM_RELOCATION)
        relocation_step(txn, name);
    else if (store_key_name(name).bytes[0] == SYSTEM_STAGING)
        staging_discard(txn, name);
    else if (store_key_name(name).bytes[0] == SYSTEM_DONE)
        txn_remove(txn, name, slice_of(NULL, 0));
    else
        txn_fail(txn, ERR_INVALID);
}

struct executor executor_open(void)
{
    struct command_context *context = memory_zeroed(1, sizeof *context);
    families_add_to(&context->table, command_families);
    return (struct executor){.run = run, .run_task = run_task, .context = context};
}

void executor_close(struct executor *executor)
{
    free(executor->context);
    executor->context = NULL;
}

struct scripts *executor_scripts(const struct executor *executor)
{
    struct command_context *context = executor->context;
    return &context->scripts;
}
