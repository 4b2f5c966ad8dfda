#include "front/resp/admin/redis_metrics.h"

#include "base/exposition.h"
#include "front/resp/keys/batch.h"
#include "front/resp/stats/stats.h"

struct sample {
    uint64_t connected;
    uint64_t blocked;
    uint64_t held_bytes;
    uint64_t hits;
    uint64_t misses;
    struct incidents incidents;
};

static struct sample take_sample(const struct resp *resp)
{
    struct sample sample = {.connected = resp->client_count,
                            .held_bytes = resp->held_bytes,
                            .hits = resp->stats->hits,
                            .misses = resp->stats->misses,
                            .incidents = resp->incidents};
    for (const struct list *link = resp->clients.next; link != &resp->clients; link = link->next)
        sample.blocked += batch_is_blocked(LIST_ITEM(link, const struct client, link)->batch);
    return sample;
}

void redis_metrics_append(const struct resp *resp, struct buf *out)
{
    struct sample sample = take_sample(resp);
    exposition_add(out, "brusio_redis_connected_clients", EXPOSITION_GAUGE,
                   "Open Redis connections.", (double)sample.connected);
    exposition_add(out, "brusio_redis_blocked_clients", EXPOSITION_GAUGE,
                   "Redis clients that wait in a blocking command.", (double)sample.blocked);
    exposition_add(out, "brusio_redis_client_memory_bytes", EXPOSITION_GAUGE,
                   "Memory for the commands and replies of Redis clients.",
                   (double)sample.held_bytes);
    exposition_add(out, "brusio_redis_keyspace_hits_total", EXPOSITION_COUNTER,
                   "Lookups by Redis commands that found their key.", (double)sample.hits);
    exposition_add(out, "brusio_redis_keyspace_misses_total", EXPOSITION_COUNTER,
                   "Lookups by Redis commands that found no key.", (double)sample.misses);
    exposition_add(out, "brusio_redis_stopped_total", EXPOSITION_COUNTER,
                   "Total commands and scripts of this node's clients that exceeded their "
                   "time or memory limit.",
                   (double)sample.incidents.stopped_count);
    exposition_add(
        out, "brusio_redis_disconnections_total", EXPOSITION_COUNTER,
        "Total Redis clients that this node has disconnected for a reason that it logged.",
        (double)sample.incidents.disconnected_count);
}
