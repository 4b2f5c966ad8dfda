#include "prog/brusiod/sync_watch.h"

enum { SAMPLE_INTERVAL_MS = 500 };

static void report_in_step(void *median_us, const struct node_parts *parts)
{
    parts->status->sync_us = *(const uint64_t *)median_us;
}

void sync_watch_poll(struct sync_watch *watch, struct host *host, const struct store_logged *store,
                     uint64_t now_ms)
{
    if (now_ms < watch->sample_ms)
        return;
    watch->sample_ms = now_ms + SAMPLE_INTERVAL_MS;
    struct log_syncer_counters counters = store_logged_syncs(store);
    sync_times_sample(&watch->times, counters.syncs, counters.sync_ns / 1000, now_ms);
    uint64_t median_us = sync_times_median_us(&watch->times);
    if (median_us != watch->reported_us && host_call(host, report_in_step, &median_us))
        watch->reported_us = median_us;
}
