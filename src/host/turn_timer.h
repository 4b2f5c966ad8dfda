// Times the turns of the event loop, and decides when a long turn sends BUSY (rule 56).
#ifndef BRUSIO_HOST_TURN_TIMER_H
#define BRUSIO_HOST_TURN_TIMER_H

#include "base/progress.h"
#include "model/cluster_map.h"

// Describes the turns that have sent BUSY.
struct long_turns {
    uint64_t count;
    uint64_t total_us;
    uint64_t last_us;     // the length of the last one
    uint64_t last_gap_us; // its longest time without a progress report
};

struct turn_timer {
    struct progress_hook progress;
    uint64_t began_us;      // of the current turn; 0 until its first report
    uint64_t reported_us;   // the time of the last report
    uint64_t gap_us;        // the current turn's longest time between two reports
    uint64_t busy_us;       // when BUSY was last due
    uint64_t past_lease_us; // when BUSY was last due in a turn that had outlasted the lease
    bool has_paused;        // since turn_timer_take_busy_us, a gap was about as long as the lease
    struct long_turns long_turns;
};

// Records a progress report, and returns whether BUSY must be sent now. `map` is NULL unless this
// node is a member of a cluster whose version has BUSY.
bool turn_timer_report(struct turn_timer *timer, const struct cluster_map *map, uint64_t now_us);

// Ends the turn at the time of the last report.
void turn_timer_end_turn(struct turn_timer *timer);

// Returns when BUSY was last sent, or 0 if the process has paused since the last call.
uint64_t turn_timer_take_busy_us(struct turn_timer *timer);

#endif
