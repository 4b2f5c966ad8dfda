#include "core/node/sync_times.h"

#include "base/ascending.h"

#include <stdlib.h>
#include <string.h>

void sync_times_sample(struct sync_times *times, uint64_t syncs, uint64_t total_us, uint64_t now_ms)
{
    if (now_ms - times->sampled_ms >= SYNC_TIMES_IDLE_MS)
        times->count = 0;
    if (syncs == times->syncs)
        return;
    uint64_t mean_us = (total_us - times->total_us) / (syncs - times->syncs);
    times->samples_us[times->count++ % SYNC_TIMES_SAMPLES_MAX] = mean_us > 0 ? mean_us : 1;
    times->syncs = syncs;
    times->total_us = total_us;
    times->sampled_ms = now_ms;
}

uint64_t sync_times_median_us(const struct sync_times *times)
{
    uint64_t sorted[SYNC_TIMES_SAMPLES_MAX];
    size_t count = times->count < SYNC_TIMES_SAMPLES_MAX ? times->count : SYNC_TIMES_SAMPLES_MAX;
    if (count < SYNC_TIMES_SAMPLES_MIN)
        return 0;
    memcpy(sorted, times->samples_us, sizeof sorted);
    qsort(sorted, count, sizeof *sorted, ascending_compare);
    return sorted[count / 2];
}
