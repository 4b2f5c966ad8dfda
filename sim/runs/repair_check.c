#include "sim/runs/repair_check.h"

#include "sim/runs/replica_checks.h"

enum { WRITE_GAP_US = 25 * 1000, LINK_US = WRITE_GAP_US, POLL_US = 1000 * 1000, POLLS_MAX = 30 };
// Slow disks and a small memory account would otherwise leave a backlog for the later checks.
enum { WRITES_WAITING_MAX = 64 };

struct background_writer {
    struct cluster_sim *cluster;
    uint64_t event;
};

static void on_background_write(void *context, const struct reply *reply)
{
    struct cluster_sim *cluster = context;
    (void)reply;
    cluster->background_writes--;
}

static void write_again(void *context, void *argument)
{
    struct background_writer *writer = context;
    struct timeline *timeline = writer->cluster->timeline;
    const struct request request = {
        .kind = REQUEST_PUT, .key = slice_of_text("repair"), .item.ttl_ms = 100};
    if (writer->cluster->background_writes < WRITES_WAITING_MAX) {
        writer->cluster->background_writes++;
        cluster_sim_request(writer->cluster->nodes, &request, on_background_write, writer->cluster);
    }
    writer->event = timeline_add(timeline, timeline_now_us(timeline) + WRITE_GAP_US, write_again,
                                 writer, argument);
}

static void delay_all_links(const struct cluster_sim *cluster, uint64_t extra_us)
{
    for (unsigned i = 0; i < cluster->node_count; i++)
        faults_delay_links(&cluster->nodes[i], extra_us);
}

void repair_check_run(const struct faults *faults)
{
    struct cluster_sim *cluster = faults->cluster;
    struct background_writer writer = {.cluster = cluster};
    unsigned slot;
    write_again(&writer, NULL);
    delay_all_links(cluster, LINK_US);
    replica_checks_scrub(cluster);
    for (unsigned i = 0; i < POLLS_MAX && faults_find_unrepaired(faults, &slot) != NULL; i++)
        timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + POLL_US);
    const struct sim_node *node = faults_find_unrepaired(faults, &slot);
    if (node != NULL)
        cluster_sim_loss(cluster,
                         "a record that had an intact copy is unreadable: node %u, slot %u",
                         node->index + 1, slot);
    delay_all_links(cluster, 0);
    timeline_cancel(cluster->timeline, writer.event);
}
