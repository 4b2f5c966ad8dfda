#include "core/executor/executor.h"

#include "base/check.h"
#include "base/level.h"
#include "core/executor/collection_page.h"
#include "core/executor/conditional.h"
#include "core/executor/entry_page.h"
#include "core/command/families.h"
#include "core/command/field_expiry.h"
#include "core/command/redelivery.h"
#include "core/executor/load.h"
#include "core/executor/pop_search.h"
#include "core/executor/pop_settlement.h"
#include "core/executor/runner.h"
#include "core/tree/garbage.h"
#include "core/tree/head_search.h"
#include "core/tree/orphans.h"
#include "core/tree/relocation.h"
#include "core/tree/staging.h"
#include "core/txn/flush.h"
#include "core/txn/requests.h"

#include <stdlib.h>

// Runs a request whose value is a payload, and writes the reply's value to `txn->output`.
static enum err run_payload(void *context, struct txn *txn, const struct request *request)
{
    switch (request->kind) {
    case REQUEST_LOAD:
        return load_run(txn, request);
    case REQUEST_CONDITIONAL:
        return conditional_run(txn, request);
    case REQUEST_COLLECTION_PAGE:
        return collection_page_run(txn, request);
    case REQUEST_ENTRY_PAGE:
        return entry_page_run(txn, request);
    case REQUEST_POP_SETTLEMENT:
        return pop_settlement_run(txn, request);
    case REQUEST_POP_SEARCH:
        return pop_search_run(txn, request);
    default:
        return runner_run(context, txn, request);
    }
}

static void run_request(void *context, struct txn *txn, const struct request *request,
                        struct reply *reply)
{
    if (request_kinds[request->kind].member == MEMBER_ITEM) {
        requests_run(txn, request, reply);
        return;
    }
    *reply = (struct reply){.error = run_payload(context, txn, request)};
    if (reply->error == ERR_OK)
        reply->value = buf_slice(&txn->output);
}

static void rebuild_task(struct txn *txn, struct slice name)
{
    if (store_key_name(name).bytes[0] == SYSTEM_RELOCATION) {
        head_search_begin(txn, name);
    } else {
        txn_remove(txn, name, slice_of(NULL, 0));
        extent_search_orphans(txn, store_key_slot(name));
    }
}

static void run_task(void *context, struct txn *txn, struct slice name)
{
    struct command_context *commands = context;
    struct record record;
    if (store_key_tracks_pages(name) && txn_stat(txn, name, &record) && record.type == VALUE_LOST)
        rebuild_task(txn, name);
    else if (flush_is_name(name))
        flush_collect(txn);
    else if (pending_pop_is_name(name))
        redelivery_return(txn, name, &commands->redeliveries);
    else if (store_key_name(name).bytes[0] == SYSTEM_GARBAGE)
        (void)garbage_collect(txn, name);
    else if (store_key_name(name).bytes[0] == SYSTEM_RELOCATION)
        relocation_step(txn, name);
    else if (store_key_name(name).bytes[0] == SYSTEM_STAGING)
        staging_discard(txn, name);
    else if (store_key_name(name).bytes[0] == SYSTEM_ORPHANS)
        orphans_step(txn, name);
    else if (store_key_name(name).bytes[0] == SYSTEM_FIELD_TIMER)
        field_expiry_step(txn, name);
    else if (store_key_name(name).bytes[0] == SYSTEM_DONE ||
             store_key_name(name).bytes[0] == SYSTEM_IMPORT)
        txn_remove(txn, name, slice_of(NULL, 0));
    else
        txn_fail(txn, ERR_INVALID);
}

struct executor executor_open(void)
{
    struct command_context *context = memory_zeroed(1, sizeof *context);
    families_add_to(&context->table, command_families);
    return (struct executor){.run = run_request, .run_task = run_task, .context = context};
}

void executor_close(struct executor *executor)
{
    free(executor->context);
    executor->context = NULL;
}

void executor_set_time_limit(const struct executor *executor, const struct cluster_map *map)
{
    struct command_context *context = executor->context;
    context->time_limit_ms = cluster_map_time_limit_ms(map);
    context->scripts.time_limit_ms = context->time_limit_ms;
}

struct command_context *executor_context(const struct executor *executor)
{
    return executor->context;
}

struct scripts *executor_scripts(const struct executor *executor)
{
    struct command_context *context = executor->context;
    return &context->scripts;
}

struct subscribers *executor_subscribers(const struct executor *executor)
{
    struct command_context *context = executor->context;
    return &context->subscribers;
}

const struct redelivery_counts *executor_redeliveries(const struct executor *executor)
{
    const struct command_context *context = executor->context;
    return &context->redeliveries;
}

const char *executor_last_command(const struct executor *executor)
{
    const struct command_context *context = executor->context;
    return context->last_command;
}
