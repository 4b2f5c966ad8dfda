#include "host/request_stats.h"

const double request_stats_bounds_s[REQUEST_STATS_BOUNDS] = {
    0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5};

void request_stats_count(struct request_stats *stats, enum request_kind kind, enum err outcome,
                         uint64_t took_us)
{
    size_t bound = 0;
    if (request_kinds[kind].label == NULL)
        kind = REQUEST_RUN;
    while (bound < REQUEST_STATS_BOUNDS && (double)took_us > request_stats_bounds_s[bound] * 1e6)
        bound++;
    stats->outcomes[kind][outcome]++;
    stats->within[kind][bound]++;
    stats->total_us[kind] += took_us;
}
