#include "host/request_stats.h"

const double request_stats_bounds_s[REQUEST_STATS_BOUNDS] = {
    0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5};

static size_t bucket_of(uint64_t took_us)
{
    size_t bound = 0;
    while (bound < REQUEST_STATS_BOUNDS && (double)took_us > request_stats_bounds_s[bound] * 1e6)
        bound++;
    return bound;
}

void request_stats_count(struct request_stats *stats, enum request_kind kind, enum err outcome,
                         uint64_t took_us)
{
    if (request_kinds[kind].label == NULL)
        kind = REQUEST_RUN;
    stats->outcomes[kind][outcome]++;
    stats->within[kind][bucket_of(took_us)]++;
    stats->total_us[kind] += took_us;
}

enum operation_class request_class(const struct request *request)
{
    if (request_is_write(request))
        return CLASS_WRITE;
    bool reads_keys = request_is_forwardable(request) ? request->kind != REQUEST_FEED
                                                      : request->kind == REQUEST_SCAN;
    return reads_keys ? CLASS_READ : CLASS_OTHER;
}

void request_stats_count_operation(struct request_stats *stats, enum operation_class class,
                                   enum err outcome, uint64_t took_us)
{
    struct operation_stats *operations = &stats->operations[class];
    if (outcome == ERR_OK || outcome == ERR_NOT_FOUND || outcome == ERR_MISMATCH)
        operations->succeeded++;
    else
        operations->failed++;
    operations->within[bucket_of(took_us)]++;
    operations->total_us += took_us;
}
