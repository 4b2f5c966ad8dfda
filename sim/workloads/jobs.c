// Producers push jobs, and blocked workers move them to a second list. In the end, an acknowledged
// job is stored exactly once, and a refused one is not stored.
#include "base/check.h"
#include "sim/workloads/workload.h"

struct jobs {
    enum err outcomes[WORKLOAD_ACTS_MAX];
    unsigned count;
};

static void on_job_pushed(const struct pipeline *pipeline, struct cursor replies)
{
    struct jobs *jobs = pipeline->workload->state;
    struct slice reply = redis_reply_next(&replies);
    cluster_sim_trace(pipeline->workload->cluster, "job %u: %.*s", pipeline->items[0],
                      REDIS_REPLY_TEXT(reply));
    jobs->outcomes[pipeline->items[0]] = redis_reply_error(reply);
}

static void jobs_act(struct workload *workload)
{
    struct jobs *jobs = workload->state;
    bool pushes = workload_draw(workload, 2) == 0;
    struct pipeline *pipeline = workload_open_pipeline(workload, pushes ? on_job_pushed : NULL);
    pipeline->items[0] = jobs->count;
    if (pushes)
        redis_client_add(pipeline->client, "lpush {j}new %u", jobs->count++);
    else
        redis_client_add(pipeline->client, "blmove {j}new {j}done right left 2");
    redis_client_send(pipeline->client);
}

static bool count_jobs(struct workload *workload, const char *list, unsigned *found)
{
    struct slice reply = workload_ask(workload, "lrange {j}%s 0 -1", list);
    for (struct cursor in = redis_reply_elements(reply); cursor_left(&in) > 0;) {
        uint64_t job = redis_reply_number(redis_reply_next(&in));
        CHECK(job < WORKLOAD_ACTS_MAX);
        found[job]++;
    }
    return reply.length > 0;
}

static void jobs_check(struct workload *workload)
{
    const struct jobs *jobs = workload->state;
    unsigned found[WORKLOAD_ACTS_MAX] = {0};
    if (!count_jobs(workload, "new", found) || !count_jobs(workload, "done", found))
        return;
    for (unsigned i = 0; i < jobs->count; i++) {
        enum err outcome = jobs->outcomes[i];
        if (outcome == ERR_UNKNOWN ? found[i] > 1 : found[i] != (outcome == ERR_OK))
            cluster_sim_key_loss(workload->cluster, "{j}", "job %u (%s) is stored %u times", i,
                                 err_name(outcome), found[i]);
    }
    (void)workload_ask(workload, "del {j}new {j}done");
}

const struct workload_kind job_workload = {.choice = CHOICE_JOBS,
                                           .state_bytes = sizeof(struct jobs),
                                           .act = jobs_act,
                                           .check = jobs_check};
