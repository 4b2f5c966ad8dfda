#include "sim/cluster/memory_check.h"

#include "core/strong/strong_state.h"

enum { POLL_US = 100 * 1000, POLLS_MAX = 600 };

void memory_check_bound(const struct sim_node *node)
{
    const struct strong *strong = host_strong(node->host);
    if (strong == NULL)
        return;
    const struct memory_claims *claims = &strong->execution.claims;
    size_t share = host_memory(node->host)->shares[SHARE_OUTPUT];
    if (list_empty(&strong->execution.reads.suspended) &&
        (claims->bytes > 0 || claims->is_priority_taken))
        cluster_sim_violation(node->cluster, "node %u has leaked a claim of %zu bytes",
                              node->index + 1, claims->bytes);
    if (claims->bytes > share && !claims->is_priority_taken)
        cluster_sim_violation(node->cluster,
                              "node %u has granted claims of %zu bytes from a share of %zu",
                              node->index + 1, claims->bytes, share);
}

// Returns the name of a use that is not zero, or NULL. The buffers of recent commits and messages,
// which count as replication, are never emptied.
static const char *find_use(const struct sim_node *node)
{
    const struct strong *strong = node->host != NULL ? host_strong(node->host) : NULL;
    if (strong == NULL)
        return NULL;
    struct memory_account account = *host_measure_memory(node->host);
    account.used[USE_REPLICATION] = strong->storage.tail.bytes +
                                    strong->replication.receipts.bytes +
                                    strong->replication.deferred_bytes;
    for (enum memory_use use = 0; use < USE_COUNT; use++)
        if (account.used[use] > 0)
            return memory_use_names[use];
    return NULL;
}

void memory_check_at_rest(struct cluster_sim *cluster)
{
    for (unsigned i = 0; i < cluster->node_count && cluster->violation == NULL; i++) {
        for (unsigned polls = 0; polls < POLLS_MAX && find_use(&cluster->nodes[i]) != NULL; polls++)
            timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + POLL_US);
        const char *use = find_use(&cluster->nodes[i]);
        if (use != NULL)
            cluster_sim_violation(cluster, "the idle node %u still uses memory for %s", i + 1, use);
    }
}
