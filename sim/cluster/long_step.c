#include "sim/cluster/long_step.h"

#include "base/check.h"
#include "sim/cluster/cluster_sim.h"

#include <inttypes.h>

enum { REPORT_GAP_US_MAX = 60 * 1000 };

void long_steps_plan(struct sim_node *node, unsigned count, uint64_t least_us, uint64_t most_us)
{
    node->long_steps.left = count;
    node->long_steps.least_us = least_us;
    node->long_steps.most_us = most_us;
}

static void report(void *context, void *argument)
{
    struct sim_node *node = context;
    struct cluster_sim *cluster = node->cluster;
    struct long_steps *steps = &node->long_steps;
    uint64_t now_us = timeline_now_us(cluster->timeline);
    (void)argument;
    progress_report(host_progress(node->host));
    if (now_us < steps->end_us) {
        uint64_t next_us = now_us + 1 + rng_below(&cluster->rng, REPORT_GAP_US_MAX);
        steps->event = timeline_add(cluster->timeline, next_us, report, node, NULL);
        return;
    }
    steps->event = TIMELINE_NO_EVENT;
    // The rest of a turn can handle what was already queued when the step began.
    if (rng_one_in(&cluster->rng, 2))
        host_turn_end(node->host);
    sim_node_continue(node);
}

void long_step_begin(struct sim_node *node, uint64_t duration_us)
{
    CHECK(node->state == SIM_NODE_RUNS && duration_us > 0);
    cluster_sim_trace(node->cluster, "node %u is busy for %" PRIu64 " ms", node->index + 1,
                      duration_us / 1000);
    node->state = SIM_NODE_STOPPED;
    uint64_t now_us = timeline_now_us(node->cluster->timeline);
    node->long_steps.end_us = now_us + duration_us;
    node->long_steps.event = timeline_add(node->cluster->timeline, now_us, report, node, NULL);
}

void long_step_after_event(struct sim_node *node)
{
    struct long_steps *steps = &node->long_steps;
    if (steps->left == 0 || node->state != SIM_NODE_RUNS)
        return;
    // The requests' share of a turn starts with its first request.
    const struct progress_hook *progress = host_progress(node->host);
    if (progress->share_end_us <= progress->work_us)
        return;
    steps->left--;
    long_step_begin(node, steps->least_us +
                              rng_below(&node->cluster->rng, steps->most_us - steps->least_us + 1));
}

bool long_step_is_running(const struct sim_node *node)
{
    return node->long_steps.event != TIMELINE_NO_EVENT;
}

void long_steps_cancel(struct sim_node *node)
{
    timeline_cancel(node->cluster->timeline, node->long_steps.event);
    node->long_steps = (struct long_steps){.event = TIMELINE_NO_EVENT};
}
