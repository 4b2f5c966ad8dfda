#include "sim/runs/repair_check.h"

#include "sim/runs/replica_checks.h"

enum {
    WRITE_GAP_US = 25 * 1000,
    ANSWER_US = 3 * WRITE_GAP_US,
    POLL_US = 1000 * 1000,
    POLLS_MAX = 30
};

struct background_writer {
    struct cluster_sim *cluster;
    uint64_t event;
};

static void ignore_reply(void *context, const struct reply *reply)
{
    (void)context;
    (void)reply;
}

static void write_again(void *context, void *argument)
{
    struct background_writer *writer = context;
    struct timeline *timeline = writer->cluster->timeline;
    const struct request request = {
        .kind = REQUEST_PUT, .key = slice_of_text("repair"), .item.ttl_ms = 100};
    cluster_sim_request(writer->cluster->nodes, &request, ignore_reply, NULL);
    writer->event = timeline_add(timeline, timeline_now_us(timeline) + WRITE_GAP_US, write_again,
                                 writer, argument);
}

static uint64_t delay_records(void *context, struct slice bytes)
{
    struct message message;
    (void)context;
    return message_decode(bytes, &message) == ERR_OK && message.kind == MESSAGE_RANGE_RECORDS
               ? ANSWER_US
               : 0;
}

void repair_check_run(const struct faults *faults)
{
    struct cluster_sim *cluster = faults->cluster;
    struct background_writer writer = {.cluster = cluster};
    unsigned slot;
    write_again(&writer, NULL);
    net_sim_set_hold(cluster->net, delay_records, NULL);
    replica_checks_scrub(cluster);
    for (unsigned i = 0; i < POLLS_MAX && faults_find_unrepaired(faults, &slot) != NULL; i++)
        timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + POLL_US);
    const struct sim_node *node = faults_find_unrepaired(faults, &slot);
    if (node != NULL)
        cluster_sim_loss(cluster,
                         "a record that had an intact copy is unreadable: node %u, slot %u",
                         node->index + 1, slot);
    net_sim_set_hold(cluster->net, NULL, NULL);
    timeline_cancel(cluster->timeline, writer.event);
}
