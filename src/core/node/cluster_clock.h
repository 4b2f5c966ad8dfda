// The cluster time, by which members set and check TTLs, and create stream IDs (rule 54).
//
// A node reads the wall clocks of the electors, which are the voters, and takes their median. It
// stores the result as an offset from its monotonic clock. An elector without a recent reading
// counts as agreeing with the previous result, so the cluster time keeps running at the monotonic
// rate when the clocks that remain disagree.
//
// Invariants
//  1. The cluster time moves relative to the monotonic clock only if a majority of all electors has
//     moved past it. A minority of wrong clocks cannot move it in either direction.
//  2. A process has no previous result when it starts. It takes the result of another node, or else
//     keeps the interval that the readings allow: keys expire by its start, and TTLs count from its
//     end.
//  3. If the local clock agrees with a majority to within the error of the readings, the cluster
//     time is exactly the local clock.
#ifndef BRUSIO_CORE_NODE_CLUSTER_CLOCK_H
#define BRUSIO_CORE_NODE_CLUSTER_CLOCK_H

#include "core/gossip/clocks.h"
#include "core/map/agreement.h"
#include "model/cluster_time.h"

// The bounds of a clock's offset from this node's monotonic clock.
struct clock_offset {
    int64_t low_ms;
    int64_t high_ms;
};

struct clock_reading {
    struct clock_offset offset;
    uint64_t asked_us; // 0 if the clock has not been read
};

struct cluster_clock {
    const struct agreement *agreement;
    // The local wall clock. Readings are also recorded here, for the warnings about clock skew.
    struct clocks *clocks;
    struct clock_reading readings[NODES_MAX + 1];
    struct clock_offset estimate;
    int64_t own_ms; // the local clock's offset, as it was used for `estimate`
    uint64_t ask_us;
};

// Both arguments are borrowed.
void cluster_clock_init(struct cluster_clock *clock, const struct agreement *agreement,
                        struct clocks *clocks);

// Call this after each clocks_tell, so that a step of the local clock is noticed at once. It also
// passes the cluster time to the optimistic keyspaces.
void cluster_clock_observe(struct cluster_clock *clock, uint64_t now_us);

// Both functions ask the electors for their clocks if that is due, and update the estimate.
void cluster_clock_tick(struct cluster_clock *clock, struct effects *effects);
void cluster_clock_on_map(struct cluster_clock *clock, struct effects *effects);

// Takes a CLOCK_ASK or a CLOCK of any epoch.
void cluster_clock_on_message(struct cluster_clock *clock, struct effects *effects, uint64_t peer,
                              const struct message *message);

// Returns the local clock, corrected as for optimistic keyspaces, on a roaming peer and while
// members run a release that does not report its clock.
struct cluster_time cluster_clock_read(const struct cluster_clock *clock, uint64_t now_us);

#endif
