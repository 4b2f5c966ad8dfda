#include "sim/cluster/notifier_sim.h"

#include "base/check.h"

enum { LATE_COPIES_MAX = 3, NOTICE_LATE_US_MAX = 8 * 1000 * 1000, LATE_HALVINGS_MAX = 8 };

void notifier_sim_crash(struct sim_node *node)
{
    if (host_map(node->host) != NULL) {
        exit_notice_prepare(host_agreement(node->host), &node->notice);
        node->notice.used_notes = node->used_notes;
    }
    sim_node_crash(node);
}

// The notifier is detached before anything can arrive.
static void on_notifier_message(void *context, uint64_t peer, struct slice message)
{
    (void)context;
    (void)peer;
    (void)message;
    CHECK(false);
}

void notifier_sim_send(struct sim_node *node)
{
    const struct exit_notice *notice = &node->notice;
    uint64_t sender = ~notice->store_id;
    struct buf message;
    buf_init(&message, MESSAGE_BYTES_MAX);
    exit_notice_encode(notice, &message);
    cluster_sim_trace(node->cluster, "the exit notice of node %u is sent", node->index + 1);
    struct net net =
        net_sim_attach(node->cluster->net, sender, "notifier:1", on_notifier_message, NULL);
    for (size_t i = 0; i < notice->voter_count; i++) {
        net.ops->route(net.self, notice->voters[i].store_id, notice->voters[i].address);
        net.ops->send_now(net.self, notice->voters[i].store_id, buf_slice(&message));
    }
    net_sim_detach(node->cluster->net, sender);
    buf_release(&message);
}

static void send_late(void *context, void *argument)
{
    (void)argument;
    notifier_sim_send(context);
}

void notifier_sim_crash_at_random(struct sim_node *node)
{
    struct timeline *timeline = node->cluster->timeline;
    struct rng rng;
    rng_init(&rng, node->store_id + node->starts);
    notifier_sim_crash(node);
    if (rng_one_in(&rng, 2))
        return;
    if (!rng_one_in(&rng, 4))
        notifier_sim_send(node);
    for (uint64_t copies = rng_below(&rng, LATE_COPIES_MAX + 1); copies > 0; copies--) {
        uint64_t most_us = (uint64_t)NOTICE_LATE_US_MAX >> rng_below(&rng, LATE_HALVINGS_MAX);
        timeline_add(timeline, timeline_now_us(timeline) + rng_below(&rng, most_us), send_late,
                     node, NULL);
    }
}
