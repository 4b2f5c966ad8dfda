// Measures how long a phase of Paxos takes, and keeps a voter from preempting another proposer
// that is making progress (rule 5).
//
// A phase is one round trip and one sync of the voter store, so it can take from a millisecond to
// seconds. A proposer that preempted its rival after a fixed time would never let a ballot finish
// on slow disks. This module affects only liveness.
#ifndef BRUSIO_CORE_MAP_ROUND_TIMER_H
#define BRUSIO_CORE_MAP_ROUND_TIMER_H

#include "core/fitness/contacts.h"
#include "core/map/ballot.h"

struct round_timer {
    uint64_t sync_us; // of this node's last vote
    uint64_t trip_us; // of its last lease request
    // The longest unfinished phase of this instance. It reveals disks slower than this node's.
    uint64_t preempted_us;
    struct ballot rival;  // the highest ballot of another proposer in this instance
    uint64_t progress_us; // when that ballot last advanced
};

uint64_t round_timer_phase_us(const struct round_timer *timer);

// Returns the round trip to a quorum of voters, but at most a lease period, because a longer
// measurement included a pause.
uint64_t round_timer_trip_us(const struct round_timer *timer, const struct cluster_map *map);

void round_timer_begin_instance(struct round_timer *timer);

// Records that another proposer has begun a phase, or that this node has answered one.
void round_timer_on_progress(struct round_timer *timer, const struct ballot *ballot,
                             uint64_t now_us);

// Records that a rival has ended this node's phase after `elapsed_us`.
void round_timer_on_preempted(struct round_timer *timer, const struct cluster_map *map,
                              uint64_t elapsed_us);

// Returns until when this node starts no ballot. `owes_answer` says that the rival is waiting for
// this node's disk.
uint64_t round_timer_yield_until_us(const struct round_timer *timer, const struct cluster_map *map,
                                    const struct contacts *contacts, bool owes_answer);

#endif
