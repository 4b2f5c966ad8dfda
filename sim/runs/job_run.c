#include "sim/runs/job_run.h"

#include "base/check.h"
#include "sim/cluster/notifier_sim.h"
#include "sim/workloads/redis_client.h"

#include <stdlib.h>

enum {
    ROUNDS = 4,
    JOBS_MAX = 8192,
    WORKERS_PER_NODE = 3,
    SLOW_WORK_US = 400 * 1000,
    LONG_STEP_US_LEAST = 1500 * 1000,
    LONG_STEP_US_SPREAD = 6 * 1000 * 1000,
    RECONNECT_US = 30 * 1000,
    // A request of a crashed node may still be in transit for this long.
    TRANSIT_US = 10 * 1000
};

static const struct queue_kind {
    const char *create;
    const char *push; // followed by the job
    const char *pop;
} queue_kinds[] = {{"del q", "lpush q", "brpop q 0"},
                   {"del q", "zadd q 1", "bzpopmin q 0"},
                   {"xgroup create q g 0 mkstream", "xadd q * f",
                    "xreadgroup group g w count 1 block 0 streams q >"}};

struct job {
    uint64_t sent_us;
    bool is_acknowledged;
    bool is_delivered;
};

struct worker {
    struct run *run;
    struct redis_client client;
};

struct run {
    struct scripted_run script;
    const struct queue_kind *queue;
    struct worker workers[CLUSTER_SIM_NODES_MAX * WORKERS_PER_NODE];
    struct job jobs[JOBS_MAX];
    unsigned job_count;
    uint64_t work_us_max; // how long a worker takes for a job
    bool has_ended;
};

// --- workers

static void pop(void *context, void *argument);

static void deliver(struct run *run, struct slice reply)
{
    const char *name = memmem(reply.bytes, reply.length, "job-", strlen("job-"));
    CHECK(name != NULL);
    unsigned long number = strtoul(name + strlen("job-"), NULL, 10);
    CHECK(number < run->job_count);
    cluster_sim_trace(&run->script.cluster, "job %lu is delivered", number);
    if (run->jobs[number].is_delivered)
        cluster_sim_violation(&run->script.cluster, "job %lu was delivered twice", number);
    run->jobs[number].is_delivered = true;
}

static void on_popped(void *context, struct cursor replies)
{
    struct worker *worker = context;
    struct scripted_run *script = &worker->run->script;
    struct slice reply = redis_reply_next(&replies);
    enum err error = redis_reply_error(reply);
    if (error == ERR_OK)
        deliver(worker->run, reply);
    else
        cluster_sim_trace(&script->cluster, "a pop at node %u fails: %s",
                          worker->client.node->index + 1, err_name(error));
    uint64_t work_us = 1 + rng_below(&script->rng, worker->run->work_us_max);
    if (!worker->run->has_ended)
        timeline_add(script->cluster.timeline,
                     scripted_run_now_us(script) + (error == ERR_OK ? work_us : RECONNECT_US), pop,
                     worker, NULL);
}

static void pop(void *context, void *argument)
{
    struct worker *worker = context;
    (void)argument;
    redis_client_add(&worker->client, "%s", worker->run->queue->pop);
    redis_client_send(&worker->client);
}

// --- producers

static void on_pushed(void *context, struct cursor replies)
{
    struct job *job = context;
    job->is_acknowledged = redis_reply_error(redis_reply_next(&replies)) == ERR_OK;
}

// Adds jobs for about this long. The workers are idle between the bursts.
static void produce(struct run *run, uint64_t duration_ms)
{
    struct scripted_run *script = &run->script;
    uint64_t end_us = scripted_run_now_us(script) + duration_ms * 1000;
    uint64_t gap_ms_max = rng_one_in(&script->rng, 2) ? 20 : 200;
    while (scripted_run_now_us(script) < end_us) {
        scripted_run_wait(script, 0, gap_ms_max);
        for (uint64_t left = 1 + rng_below(&script->rng, 4); left > 0; left--) {
            CHECK(run->job_count < JOBS_MAX);
            unsigned number = run->job_count++;
            run->jobs[number].sent_us = scripted_run_now_us(script);
            struct redis_client *client = redis_client_temporary(scripted_run_any_node(script),
                                                                 on_pushed, &run->jobs[number]);
            redis_client_add(client, "%s job-%u", run->queue->push, number);
            redis_client_send(client);
        }
    }
    scripted_run_wait(script, 0, 6);
}

// --- the run

static void check_jobs(struct run *run, unsigned first, uint64_t crash_us)
{
    unsigned lost = 0;
    for (unsigned i = first; i < run->job_count; i++) {
        const struct job *job = &run->jobs[i];
        if (job->is_acknowledged && !job->is_delivered &&
            (crash_us == 0 || job->sent_us > crash_us + TRANSIT_US || ++lost > WORKERS_PER_NODE))
            cluster_sim_violation(&run->script.cluster, "job %u was acknowledged and is lost", i);
    }
}

// Makes the primary busy, or a replica if the victim is the primary.
static void delay_others(struct run *run, const struct sim_node *victim)
{
    struct cluster_sim *cluster = &run->script.cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    const struct map_node *primary = cluster_map_node(map, map->keyspaces[0].sets[0].primary);
    struct sim_node *busy = &cluster->nodes[victim->index == 0];
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (cluster->nodes[i].store_id == primary->store_id && i != victim->index)
            busy = &cluster->nodes[i];
    long_step_begin(busy, LONG_STEP_US_LEAST + rng_below(&run->script.rng, LONG_STEP_US_SPREAD));
    produce(run, 200);
}

// Returns the name of the fault.
static const char *run_round(struct run *run)
{
    static const char *const names[] = {"a crash", "a planned stop", "a pause",
                                        "a planned stop during a long step"};
    enum { CRASH, SHUT_DOWN, PAUSE, BUSY_SHUT_DOWN, FAULT_COUNT };
    struct scripted_run *script = &run->script;
    struct sim_node *victim = scripted_run_any_node(script);
    uint64_t fault = rng_below(&script->rng, FAULT_COUNT);
    unsigned first = run->job_count;
    // Slow workers leave jobs in the queue, so their next pops do not block.
    run->work_us_max = fault == BUSY_SHUT_DOWN ? SLOW_WORK_US : 1;
    produce(run, 200);
    if (fault == BUSY_SHUT_DOWN)
        delay_others(run, victim);
    run->work_us_max = 1;
    uint64_t fault_us = scripted_run_now_us(script);
    cluster_sim_trace(&script->cluster, "%s of node %u", names[fault], victim->index + 1);
    if (fault == CRASH)
        notifier_sim_crash_at_random(victim);
    else if (fault != PAUSE)
        sim_node_shut_down(victim);
    else
        sim_node_stop(victim);
    produce(run, 300 + rng_below(&script->rng, 2000));
    scripted_run_wait(script, 0, rng_one_in(&script->rng, 4) ? 10000 : 0);
    if (fault == PAUSE)
        sim_node_continue(victim);
    produce(run, 300);
    for (unsigned i = 0; i < script->cluster.node_count; i++)
        while (long_step_is_running(&script->cluster.nodes[i]))
            scripted_run_wait(script, 100, 100);
    if (victim->ends)
        scripted_run_await_exit(script, victim);
    scripted_run_repair(script);
    scripted_run_wait(script, 3000, 3000);
    check_jobs(run, first, fault == CRASH ? fault_us : 0);
    return names[fault];
}

void job_run(uint64_t seed, bool traces, struct scripted_result *out)
{
    struct run *run = memory_zeroed(1, sizeof *run);
    struct cluster_sim *cluster = &run->script.cluster;
    struct job creation = {0};
    scripted_run_init(&run->script, seed, traces);
    run->script.cluster.has_redis = true;
    scripted_run_form(&run->script, 5);
    run->queue = &queue_kinds[seed % (sizeof queue_kinds / sizeof *queue_kinds)];
    struct redis_client *creator = redis_client_temporary(&cluster->nodes[0], on_pushed, &creation);
    redis_client_add(creator, "%s", run->queue->create);
    redis_client_send(creator);
    run->work_us_max = 1;
    scripted_run_wait(&run->script, 1000, 1000);
    CHECK(creation.is_acknowledged);
    for (unsigned i = 0; i < cluster->node_count * WORKERS_PER_NODE; i++) {
        run->workers[i] = (struct worker){.run = run,
                                          .client = {.node = &cluster->nodes[i / WORKERS_PER_NODE],
                                                     .on_replies = on_popped,
                                                     .context = &run->workers[i]}};
        pop(&run->workers[i], NULL);
    }
    out->fault = "no fault";
    for (unsigned i = 0; i < ROUNDS && cluster->violation == NULL; i++)
        out->fault = run_round(run);
    run->has_ended = true;
    scripted_run_end(&run->script, out);
    free(run);
}
