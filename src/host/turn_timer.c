#include "host/turn_timer.h"

#include "core/map/busy_members.h"

enum {
    // A longer time between two reports is not work: the process was suspended or preempted.
    WORK_GAP_MAX_US = 100 * 1000,
    PAUSE_US = 900 * 1000 // for the default lease
};

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

bool turn_timer_report(struct turn_timer *timer, const struct cluster_map *map, uint64_t now_us)
{
    if (timer->began_us == 0)
        timer->began_us = timer->reported_us = now_us;
    uint64_t gap_us = now_us - timer->reported_us;
    timer->reported_us = now_us;
    timer->gap_us = later(timer->gap_us, gap_us);
    timer->progress.work_us += gap_us < WORK_GAP_MAX_US ? gap_us : WORK_GAP_MAX_US;
    uint64_t silent_us = now_us - later(timer->began_us, timer->busy_us);
    if (map == NULL || silent_us < busy_interval_us(map) ||
        now_us - timer->began_us >= busy_turn_max_us(map))
        return false;
    timer->has_paused |= silent_us >= cluster_map_paced_us(map, PAUSE_US);
    timer->busy_us = now_us;
    if (now_us - timer->began_us >= cluster_map_paced_us(map, PAUSE_US))
        timer->past_lease_us = now_us;
    return true;
}

void turn_timer_end_turn(struct turn_timer *timer)
{
    struct long_turns *turns = &timer->long_turns;
    if (timer->busy_us > timer->began_us) {
        turns->count++;
        turns->last_us = timer->reported_us - timer->began_us;
        turns->last_gap_us = timer->gap_us;
        turns->total_us += turns->last_us;
    }
    timer->began_us = timer->gap_us = timer->progress.share_end_us = 0;
}

uint64_t turn_timer_take_busy_us(struct turn_timer *timer)
{
    bool has_paused = timer->has_paused;
    timer->has_paused = false;
    return has_paused ? 0 : timer->busy_us;
}
