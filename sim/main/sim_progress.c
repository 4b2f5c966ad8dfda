#include "sim/main/sim_progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

enum { INTERVAL_S = 10 };

void sim_progress_count(uint64_t first, uint64_t last)
{
    static uint64_t finished;
    static time_t reported_s;
    time_t now_s = time(NULL);
    if (finished++ == 0)
        reported_s = now_s;
    if (now_s - reported_s < INTERVAL_S || finished > last - first)
        return;
    reported_s = now_s;
    fflush(stdout);
    fprintf(stderr, "progress: %" PRIu64 " of %" PRIu64 " seeds\n", finished, last - first + 1);
}
