#include "sim/workloads/snapshot_client.h"

#include "base/check.h"

// A backup has no time limit, so its cost is bounded. The harshest cache needs about half of this.
enum { READS_PER_RECORD_MAX = 16, SPARE_RECORDS = 32 };

bool snapshot_client_begin(struct snapshot_client *client, struct sim_node *node)
{
    const uint32_t keyspace = 0;
    uint64_t id;
    if (node->state != SIM_NODE_RUNS || !host_is_serving(node->host))
        return false;
    if (host_snapshot_begin(node->host, &keyspace, 1, 0, &id) == ERR_OK) {
        cluster_sim_trace(node->cluster, "a backup begins at node %u", node->index + 1);
        *client = (struct snapshot_client){.node = node,
                                           .starts = node->starts,
                                           .id = id,
                                           .records = store_sim_pairs(node->data, STORE_RECORDS)};
        snapshot_model_init(&client->model, host_snapshot(node->host, id),
                            store_sim_visible(node->data, STORE_RECORDS),
                            node->cluster->page_entries_max);
    }
    sim_node_after_call(node);
    return client->node != NULL;
}

bool snapshot_client_covers(const struct snapshot_client *client, const char *key)
{
    return snapshot_covers(host_snapshot(client->node->host, client->id), 0,
                           slot_of_key(slice_of_text(key)));
}

bool snapshot_client_may_fail(struct cluster_sim *cluster)
{
    for (unsigned slot = 0; slot < SLOTS; slot++)
        if (ledger_excuses_damage(&cluster->ledger, slot))
            return true;
    return false;
}

static enum err read_snapshot_page(struct snapshot_client *client, snapshot_visit *visit,
                                   void *context)
{
    struct host *host = client->node->host;
    struct buf page;
    bool is_last = false;
    buf_init(&page, SNAPSHOT_ANSWER_BYTES_MAX);
    uint64_t earlier_reads = store_sim_reads(client->node->data);
    enum err error = host_snapshot_read(host, client->id, client->pages + 1, true, &page, &is_last);
    client->reads += store_sim_reads(client->node->data) - earlier_reads;
    if (client->reads > READS_PER_RECORD_MAX * (client->records + SPARE_RECORDS))
        cluster_sim_violation(client->node->cluster,
                              "a backup of node %u needs too many reads for %zu records",
                              client->node->index + 1, client->records);
    if (error == ERR_OK) {
        struct cursor in = cursor_of(buf_slice(&page));
        for (struct snapshot_entry entry; snapshot_entry_next(&in, &entry);) {
            snapshot_model_take(&client->model, &entry);
            visit(context, &entry);
        }
        CHECK(!in.failed);
        client->pages++;
        error = is_last ? ERR_OK : ERR_BUSY;
    }
    buf_release(&page);
    unsigned slot;
    if (error == ERR_OK && snapshot_model_find_difference(&client->model, &slot))
        cluster_sim_violation(client->node->cluster,
                              "a snapshot of node %u differs from what slot %u held when it began",
                              client->node->index + 1, slot);
    if (error != ERR_BUSY) {
        cluster_sim_trace(client->node->cluster, "the backup ends: %s", err_name(error));
        host_snapshot_end(host, client->id);
    }
    sim_node_after_call(client->node);
    return error;
}

enum err snapshot_client_read(struct snapshot_client *client, snapshot_visit *visit, void *context)
{
    const struct sim_node *node = client->node;
    enum err error = ERR_NETWORK;
    if (node->state != SIM_NODE_DEAD && node->starts == client->starts)
        error =
            node->state == SIM_NODE_STOPPED ? ERR_BUSY : read_snapshot_page(client, visit, context);
    if (error != ERR_BUSY)
        client->node = NULL;
    return error;
}
