// One request writes two slots, and its shard splits before the gateway has the reply (rule 72).
//
// The first attempt reaches the old primary, and perhaps its follower. After the split, each slot
// recovers on its own from the replicas that are up, and may drop the old primary while that is
// down. shard.pml shows that recovery is correct, so it is one step here. A slot's records and its
// part of the receipt are one bit. The first attempt may also be delayed until after the split.
//
// The model checks three invariants:
//  1. If the gateway returns the reply, both slots have committed the write.
//  2. If the gateway sends the commands again, neither slot ever commits the first attempt.
//  3. The outcome is unknown only if the old primary has failed, and a second fault has prevented
//     the split from draining or dropping it.
//
// Lost batches only delay a split, because the drain waits for the follower (rule 34). The failure
// of a third node does not affect it either, because no request splits a shard in a failover,
// and a primary that has released its epoch for one still drains before it confirms a split.
//
// Each mutant removes one clause:
//  - split-undrained: A running primary drains before its shard splits.
//  - split-beside-down: A split removes a down primary from all parts.
//  - run-in-later-epoch: An attempt does not run after its shard has changed.
//  - probe-beside-down: A probe waits until a down replica returns or is removed.
//  - probe-first-only: The gateway asks every part of the shard.
//
// Each witness shows that an event is reachable:
//  - partly-applied: Two faults during the split leave the outcome unknown.

#define PENDING 0
#define APPLIED 1
#define NOT_APPLIED 2
#define UNKNOWN 3

bit is_split, has_run, is_down, has_failed, has_second_fault;
bit at_primary[2], at_follower[2], is_dropped[2], is_committed[2];
byte probed, first, outcome;

#define RECOVERS(s) (at_follower[s] || (at_primary[s] && !is_down && !is_dropped[s]))

#ifdef MUTANT_RUN_IN_LATER_EPOCH
#define MAY_RUN (!has_run && !is_down)
#else
#define MAY_RUN (!has_run && !is_down && !is_split)
#endif

#ifdef MUTANT_PROBE_BESIDE_DOWN
#define IS_WHOLE(s) true
#else
#define IS_WHOLE(s) (!is_down || is_dropped[s])
#endif

#ifdef MUTANT_PROBE_FIRST_ONLY
#define PROBES 1
#else
#define PROBES 2
#endif

inline recover(s) {
    at_follower[s] = RECOVERS(s);
    is_committed[s] = at_follower[s]
}

inline split() {
    is_split = 1;
#ifndef MUTANT_SPLIT_UNDRAINED
    at_follower[0] = at_follower[0] || (has_run && !is_down);
    at_follower[1] = at_follower[0];
#endif
#ifndef MUTANT_SPLIT_BESIDE_DOWN
    is_dropped[0] = is_down;
    is_dropped[1] = is_down;
#endif
    skip
}

inline probe() {
    recover(probed);
    first = (probed == 0 -> is_committed[0] : first);
    outcome = (first != is_committed[probed] -> UNKNOWN :
               (probed + 1 < PROBES -> PENDING : (first -> APPLIED : NOT_APPLIED)));
    probed = 1
}

inline check() {
    assert(outcome != APPLIED || (is_committed[0] && is_committed[1]));
    assert(outcome != NOT_APPLIED || (!is_committed[0] && !is_committed[1]));
    assert(outcome != UNKNOWN || (has_failed && has_second_fault));
#ifdef WITNESS_PARTLY_APPLIED
    assert(outcome != UNKNOWN)
#endif
}

active proctype cluster() {
    do
    :: d_step { MAY_RUN -> has_run = 1; at_primary[0] = 1; at_primary[1] = 1 }
    :: d_step { has_run && !is_split -> at_follower[0] = 1; at_follower[1] = 1 }
    :: d_step { !is_split -> split() }
    :: d_step { !is_split -> is_split = 1; has_second_fault = 1 }
    :: d_step { is_down = !is_down; has_failed = 1 }
    :: d_step { is_split && is_down -> is_dropped[0] = 1 }
    :: d_step { is_split && is_down -> is_dropped[1] = 1 }
    :: d_step { is_split && IS_WHOLE(0) -> recover(0); check() }
    :: d_step { is_split && IS_WHOLE(1) -> recover(1); check() }
    :: d_step { is_split && outcome == PENDING && IS_WHOLE(probed) -> probe(); check() }
    od
}
