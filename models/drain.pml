// Planned stops with pending pops (rule 102 of docs/internals/strong).
//
// Each of three nodes is a gateway, and can be asked to stop at any time. A pop and its confirmation
// need two running nodes. Each node sees the others' health reports late. No wait times out.
//
// No pop is pending when its gateway has exited or too few nodes run.
//
// Each mutant removes one clause:
//  - stop-unpermitted: A stop waits for the permission of each running gateway.
//  - permit-always: A gateway that needs the stopping nodes first confirms its pops.
//  - pop-after-permit: That gateway also holds further pops.
//
// Each witness shows that an event is reachable:
//  - all-stopped: All nodes exit.

#define NODES 3
#define ALL_NODES ((1 << NODES) - 1)
#define BIT(node) (1 << (node))
#define IS_QUORUM(nodes) (((nodes) & ((nodes) - 1)) != 0)

byte running = ALL_NODES; // sets of nodes have one bit for each
byte stopping;
byte has_pending_pop;

// What each node has learned from the reports of the others.
byte known_stopping[NODES];
byte permitted_by[NODES];

#ifdef MUTANT_PERMIT_ALWAYS
#define NEEDS_STOPPING(node) false
#else
#define NEEDS_STOPPING(node) (!IS_QUORUM(ALL_NODES & ~known_stopping[node]))
#endif

#ifdef MUTANT_POP_AFTER_PERMIT
#define HOLDS_POPS(node) ((stopping & BIT(node)) != 0)
#else
#define HOLDS_POPS(node) ((stopping & BIT(node)) != 0 || NEEDS_STOPPING(node))
#endif

#ifdef MUTANT_STOP_UNPERMITTED
#define IS_PERMITTED(node) true
#else
#define IS_PERMITTED(node) ((running & ~permitted_by[node]) == BIT(node))
#endif

active [NODES] proctype gateway()
{
end:
    do
    :: atomic { IS_QUORUM(running) && !HOLDS_POPS(_pid) -> has_pending_pop = has_pending_pop | BIT(_pid) }
    :: atomic { IS_QUORUM(running) -> has_pending_pop = has_pending_pop & ~BIT(_pid) }
    :: stopping = stopping | BIT(_pid)
    :: atomic {
        (stopping & ~has_pending_pop & BIT(_pid)) != 0 && IS_PERMITTED(_pid) ->
        running = running & ~BIT(_pid);
        assert(has_pending_pop == 0 || IS_QUORUM(running));
#ifdef WITNESS_ALL_STOPPED
        assert(running != 0);
#endif
        break
    }
    od
}

// A permit stays valid, so its delay is the same as a delay before it is given.
active [NODES * NODES] proctype reports()
{
    byte from = (_pid - NODES) / NODES;
    byte to = _pid % NODES;
end_announce:
    atomic {
        from != to && (stopping & BIT(from)) != 0 ->
        known_stopping[to] = known_stopping[to] | BIT(from)
    }
end_permit:
    atomic {
        !NEEDS_STOPPING(to) || (has_pending_pop & BIT(to)) == 0 ->
        permitted_by[from] = permitted_by[from] | BIT(to)
    }
}
