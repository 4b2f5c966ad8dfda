#include "sim/workloads/workload.h"

#include "base/check.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { POLL_US = 1000, RETRY_US = 200 * 1000, ASK_US_MAX = 10 * 1000 * 1000 };

struct sim_node *workload_any_node(struct workload *workload)
{
    return &workload->cluster->nodes[workload_draw(workload, workload->cluster->node_count)];
}

static void finish_pipeline(void *context, struct cursor replies)
{
    struct pipeline *pipeline = context;
    if (pipeline->on_replies != NULL)
        pipeline->on_replies(pipeline, replies);
    pipeline->workload->pending--;
    pipeline->workload->operations++;
    free(pipeline);
}

struct pipeline *workload_open_pipeline(struct workload *workload,
                                        void (*on_replies)(const struct pipeline *, struct cursor))
{
    struct pipeline *pipeline = memory_new(sizeof *pipeline);
    *pipeline = (struct pipeline){
        .workload = workload,
        .client = redis_client_temporary(workload_any_node(workload), finish_pipeline, pipeline),
        .on_replies = on_replies,
        .sent_us = workload_now_us(workload)};
    workload->pending++;
    return pipeline;
}

static void keep_reply(const struct pipeline *pipeline, struct cursor replies)
{
    buf_append_slice(&pipeline->workload->reply, redis_reply_next(&replies));
}

struct slice workload_ask(struct workload *workload, const char *format, ...)
{
    struct cluster_sim *cluster = workload->cluster;
    uint64_t end_us = workload_now_us(workload) + ASK_US_MAX;
    char command[128];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(command, sizeof command, format, arguments);
    va_end(arguments);
    while (cluster->violation == NULL && workload_now_us(workload) < end_us) {
        struct redis_client *client = workload_open_pipeline(workload, keep_reply)->client;
        buf_clear(&workload->reply);
        redis_client_add(client, "%s", command);
        redis_client_send(client);
        while (workload->pending > 0 && workload_now_us(workload) < end_us)
            timeline_run_until(cluster->timeline, workload_now_us(workload) + POLL_US);
        enum err error = redis_reply_error(buf_slice(&workload->reply));
        if (error == ERR_OK)
            return buf_slice(&workload->reply);
        // The check of the disks has already judged each unreadable record.
        if (error == ERR_CORRUPT && cluster->ledger.was_used[EXCUSE_LAST_COPY])
            return slice_of(NULL, 0);
        timeline_run_until(cluster->timeline, workload_now_us(workload) + RETRY_US);
    }
    cluster_sim_violation(cluster, "\"%s\" keeps failing: %.*s", command,
                          REDIS_REPLY_TEXT(buf_slice(&workload->reply)));
    return slice_of(NULL, 0);
}
