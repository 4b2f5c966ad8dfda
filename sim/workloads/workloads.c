#include "sim/workloads/workloads.h"

#include "base/check.h"
#include "sim/workloads/bursts.h"
#include "sim/cluster/environment.h"

#include <stdlib.h>

enum { WORKLOADS_REPLY_BYTES_MAX = 1 << 20, ROUND_ACTS_MAX = 120 };

static const struct workload_kind *const kinds[] = {&counter_workload,
                                                    &job_workload,
                                                    &rename_workload,
                                                    &expiry_workload,
                                                    &pipeline_workload,
                                                    &worker_workload,
                                                    &lifetime_workload,
                                                    &listing_workload,
                                                    &backup_workload,
                                                    &restore_workload,
                                                    &crowd_workload,
                                                    &sentinel_workload,
                                                    &pubsub_workload,
                                                    &retry_workload,
                                                    &seat_workload,
                                                    &bystander_workload,
                                                    &group_workload,
                                                    &edit_workload,
                                                    NULL};

static void on_step(void *context, const struct sim_node *node)
{
    struct workloads *workloads = context;
    for (struct workload *each = workloads->all; each < workloads->all + workloads->count; each++)
        if (each->kind->on_step != NULL)
            each->kind->on_step(each, node);
}

static void on_map(void *context, const struct cluster_map *next)
{
    struct workloads *workloads = context;
    for (struct workload *each = workloads->all; each < workloads->all + workloads->count; each++)
        if (each->kind->on_map != NULL)
            each->kind->on_map(each, next);
}

void workloads_open(struct workloads *workloads, struct cluster_sim *cluster,
                    const struct choices *choices, uint64_t seed)
{
    cluster->observer = (struct cluster_observer){on_step, on_map, workloads};
    for (size_t i = 0; kinds[i] != NULL; i++) {
        if (choices->of[kinds[i]->choice] == 0)
            continue;
        struct workload *workload = &workloads->all[workloads->count++];
        *workload = (struct workload){.kind = kinds[i], .cluster = cluster};
        if (kinds[i]->state_bytes > 0)
            workload->state = memory_zeroed(1, kinds[i]->state_bytes);
        rng_init(&workload->rng, choice_seed(kinds[i]->choice, seed));
        list_init(&workload->timers);
        buf_init(&workload->reply, WORKLOADS_REPLY_BYTES_MAX);
    }
}

void workloads_release(struct workloads *workloads)
{
    for (unsigned i = 0; i < workloads->count; i++) {
        workload_release_timers(&workloads->all[i]);
        if (workloads->all[i].kind->release != NULL)
            workloads->all[i].kind->release(&workloads->all[i]);
        free(workloads->all[i].state);
        buf_release(&workloads->all[i].reply);
    }
}

void workloads_prepare(struct workloads *workloads)
{
    for (struct workload *each = workloads->all; each < workloads->all + workloads->count; each++)
        if (each->kind->prepare != NULL)
            each->kind->prepare(each);
}

static void workloads_act(struct workload *workload, unsigned item)
{
    (void)item;
    CHECK(workload->acts++ < WORKLOAD_ACTS_MAX);
    workload->kind->act(workload);
}

void workloads_schedule(struct workloads *workloads, unsigned steps, uint64_t span_ms)
{
    for (struct workload *each = workloads->all; each < workloads->all + workloads->count; each++)
        for (unsigned step = 0; step < steps; step++)
            workload_after(each, workload_draw(each, span_ms * 1000), workloads_act, 0);
}

// Half of the operations are spread over the round, and most others begin just before a fault.
void workloads_start(struct workloads *workloads, const struct fault_plan *plan, unsigned round,
                     unsigned steps)
{
    for (unsigned i = 0; i < workloads->count; i++) {
        struct workload *workload = &workloads->all[i];
        for (unsigned step = 0; step < steps && step < ROUND_ACTS_MAX; step++) {
            uint64_t after_us = step % 2 == 0 ? rng_below(&workload->rng, plan->round_us[round] + 1)
                                              : bursts_draw_start_us(&workload->rng, plan, round);
            workload_after(workload, after_us, workloads_act, 0);
        }
    }
}

bool workloads_are_idle(const struct workloads *workloads)
{
    for (unsigned i = 0; i < workloads->count; i++)
        if (workloads->all[i].pending > 0)
            return false;
    return true;
}

bool workloads_are_advancing(const struct workloads *workloads)
{
    for (unsigned i = 0; i < workloads->count; i++)
        if (workload_is_advancing(&workloads->all[i]))
            return true;
    return false;
}

void workloads_review(struct workloads *workloads)
{
    for (struct workload *each = workloads->all; each < workloads->all + workloads->count; each++)
        if (each->kind->review != NULL && each->cluster->violation == NULL)
            each->kind->review(each);
}

// The command of a client that has hung up can still be on its way to the primary.
static void await_abandoned_commands(struct workload *workload)
{
    enum { POLL_US = 20 * 1000, POLLS_MAX = 250 };
    struct cluster_sim *cluster = workload->cluster;
    unsigned polls = 0;
    for (const struct sim_node *node = cluster->nodes; node < cluster->nodes + cluster->node_count;
         node++)
        while (node->host != NULL && !host_is_idle(node->host) && polls++ < POLLS_MAX)
            workload_wait(workload, environment_scaled_us(cluster, POLL_US));
}

void workloads_check(struct workloads *workloads)
{
    if (workloads->count > 0)
        await_abandoned_commands(workloads->all);
    workloads_review(workloads);
    for (unsigned i = 0; i < workloads->count; i++)
        if (workloads->all[i].kind->check != NULL)
            workloads->all[i].kind->check(&workloads->all[i]);
    // Scripts are stored too.
    if (workloads->count > 0)
        (void)workload_ask(workloads->all, "script flush");
}

void workloads_conclude(struct workloads *workloads)
{
    for (struct workload *each = workloads->all; each < workloads->all + workloads->count; each++)
        if (each->kind->conclude != NULL && each->cluster->violation == NULL)
            each->kind->conclude(each);
}

uint64_t workloads_operations(const struct workloads *workloads)
{
    uint64_t operations = 0;
    for (unsigned i = 0; i < workloads->count; i++)
        operations += workloads->all[i].operations;
    return operations;
}
