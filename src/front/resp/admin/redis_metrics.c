#include "front/resp/admin/redis_metrics.h"

#include "base/exposition.h"
#include "core/executor/executor.h"
#include "front/resp/stats/stats.h"

static void append_redeliveries(const struct resp *resp, struct buf *out)
{
    const struct strong *strong = host_strong(resp->host);
    struct redelivery_counts counts = {0};
    if (strong != NULL)
        counts = *executor_redeliveries(strong_executor(strong));
    exposition_add(out, "brusio_redis_returned_elements_total", EXPOSITION_COUNTER,
                   "Total popped elements that this primary has put back, because their delivery "
                   "was not confirmed.",
                   (double)counts.returned);
    exposition_add(out, "brusio_redis_dropped_elements_total", EXPOSITION_COUNTER,
                   "Total popped elements that this primary could not put back, because their key "
                   "had another type.",
                   (double)counts.dropped);
    exposition_add(out, "brusio_redis_damaged_pops_total", EXPOSITION_COUNTER,
                   "Total pending pops whose elements this primary could not put back, because "
                   "no replica had an intact copy.",
                   (double)counts.damaged_pops);
}

void redis_metrics_append(const struct resp *resp, struct buf *out)
{
    exposition_add(out, "brusio_redis_connected_clients", EXPOSITION_GAUGE,
                   "Open Redis connections.", (double)resp->client_count);
    exposition_add(out, "brusio_redis_max_clients", EXPOSITION_GAUGE,
                   "The limit on Redis connections.", (double)resp->clients_max);
    exposition_add(out, "brusio_redis_rejected_connections_total", EXPOSITION_COUNTER,
                   "Total Redis connections that were refused for a lack of room.",
                   (double)resp->refused_count);
    exposition_add(out, "brusio_redis_blocked_clients", EXPOSITION_GAUGE,
                   "Redis clients that wait in a blocking command.", (double)resp->blocked_count);
    exposition_add(out, "brusio_redis_client_memory_bytes", EXPOSITION_GAUGE,
                   "Memory for the commands and replies of Redis clients.",
                   (double)(resp->held_bytes + resp->memory->used[USE_PUSHES]));
    exposition_add(out, "brusio_redis_keyspace_hits_total", EXPOSITION_COUNTER,
                   "Lookups by Redis commands that found their key.", (double)resp->stats->hits);
    exposition_add(out, "brusio_redis_keyspace_misses_total", EXPOSITION_COUNTER,
                   "Lookups by Redis commands that found no key.", (double)resp->stats->misses);
    exposition_add(out, "brusio_redis_stopped_total", EXPOSITION_COUNTER,
                   "Total commands and scripts of this node's clients that exceeded their "
                   "time or memory limit.",
                   (double)resp->incidents.stopped_count);
    exposition_add(
        out, "brusio_redis_disconnections_total", EXPOSITION_COUNTER,
        "Total Redis clients that this node has disconnected for a reason that it logged.",
        (double)resp->incidents.disconnected_count);
    append_redeliveries(resp, out);
}
