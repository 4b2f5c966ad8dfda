#include "core/map/round_timer.h"

enum {
    // The rival may need a phase for the other voters, and one for the confirmations (rule 36).
    PATIENCE_PHASES = 3,
    PATIENCE_US_MIN = 30 * 1000, // covers a resent message
    PREEMPTED_LEASES_MAX = 2     // a phase without a quorum says nothing about the disks
};

uint64_t round_timer_phase_us(const struct round_timer *timer)
{
    uint64_t own_us = timer->sync_us + timer->trip_us;
    return own_us > timer->preempted_us ? own_us : timer->preempted_us;
}

uint64_t round_timer_trip_us(const struct round_timer *timer, const struct cluster_map *map)
{
    uint64_t lease_us = UINT64_C(1000) * map->lease_ms;
    return timer->trip_us < lease_us ? timer->trip_us : lease_us;
}

void round_timer_begin_instance(struct round_timer *timer)
{
    *timer = (struct round_timer){.sync_us = timer->sync_us, .trip_us = timer->trip_us};
}

void round_timer_on_progress(struct round_timer *timer, const struct ballot *ballot,
                             uint64_t now_us)
{
    // A lower ballot has been superseded, so its progress is no reason to wait.
    if (ballot_compare(ballot, &timer->rival) < 0)
        return;
    timer->rival = *ballot;
    timer->progress_us = now_us;
}

void round_timer_on_preempted(struct round_timer *timer, const struct cluster_map *map,
                              uint64_t elapsed_us)
{
    uint64_t most_us = PREEMPTED_LEASES_MAX * UINT64_C(1000) * map->lease_ms;
    if (elapsed_us > most_us)
        elapsed_us = most_us;
    if (elapsed_us > timer->preempted_us)
        timer->preempted_us = elapsed_us;
}

uint64_t round_timer_yield_until_us(const struct round_timer *timer, const struct cluster_map *map,
                                    const struct contacts *contacts, bool owes_answer)
{
    const struct map_node *rival = cluster_map_node_of_store(map, timer->rival.store_id);
    if (rival == NULL || contacts->of[rival->id].incarnation > timer->rival.incarnation)
        return 0; // the rival has left or restarted, so its ballot will never finish
    uint64_t silent_us = contacts->of[rival->id].no_sign_since_us + UINT64_C(1000) * map->lease_ms;
    uint64_t stalled_us =
        timer->progress_us + PATIENCE_US_MIN + PATIENCE_PHASES * round_timer_phase_us(timer);
    // A rival that waits for this node's own disk has not stalled, however long that takes.
    return owes_answer || silent_us < stalled_us ? silent_us : stalled_us;
}
