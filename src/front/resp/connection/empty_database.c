#include "front/resp/connection/empty_database.h"

#include "core/executor/runner.h"
#include "front/resp/connection/remote_view.h"

static enum err scan_nothing(void *source, struct slice first, struct slice end, txn_visit *visit,
                             void *context)
{
    (void)source;
    (void)first;
    (void)end;
    (void)visit;
    (void)context;
    return ERR_OK;
}

static struct reply run_on_empty_view(struct resp *resp, const struct request *request)
{
    struct remote_view view;
    remote_view_init(&view, KEYSPACE_NOT_CREATED);
    remote_view_begin(&view, &resp->txn, &resp->rng, resp_utc_ms(resp));
    struct txn_source_ops ops = *resp->txn.setting.ops;
    ops.scan = scan_nothing;
    resp->txn.setting.ops = &ops;
    resp->txn.setting.may_write = false;
    struct reply reply = {.error = runner_run(&resp->commands, &resp->txn, request)};
    if (reply.error == ERR_OK)
        reply.value = buf_slice(&resp->txn.output);
    remote_view_release(&view);
    return reply;
}

void empty_database_read(struct resp *resp, const struct request *request, host_reply *respond,
                         void *context)
{
    struct reply reply = {.error = ERR_NOT_FOUND};
    // A node that has lost its lease may be partitioned from the cluster, and the database may have
    // been created meanwhile. Return an error instead of claiming that it is empty.
    if (!host_is_serving(resp->host))
        reply.error = ERR_CUT_OFF;
    else if (request->kind == REQUEST_LIST)
        reply = (struct reply){.cursor.slot = SLOTS};
    else if (request->kind == REQUEST_RUN)
        reply = run_on_empty_view(resp, request);
    respond(context, &reply);
}
