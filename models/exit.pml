// Exit notices (rule 65 of docs/internals/strong).
//
// One member runs the processes 1 to PROCESSES in turn, and map e admits process e. Three voters
// grant its leases. An admission is a single step, because map.pml checks consensus. The model ends
// when a quorum has accepted a map that marks the member as down. No process may serve after that.
//
// A notice can arrive at any time after its process has died, any number of times, or never. A voter
// uses a map before it has synced it, so a restart can take the voter back to an older map.
//
// Each mutant removes one clause:
//  - notice-on-reset: Only the death of a process causes a notice.
//  - any-incarnation: A notice applies only to the process that the voter's map records.
//  - keep-notice: A map that records another process ends the effect of a notice.
//  - forget-grants: A notice leaves the expiry time of the voter's grants unchanged.
//
// Each witness shows that an event is reachable:
//  - early-failover: The deciding voter does not wait for its grant to expire.

#define PROCESSES 3

#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) >> (n)) & 1)
#define IS_QUORUM(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) >= 2)

byte running = 1; // all earlier processes have died
byte newest = 1;  // the newest decided map
byte leases;      // the voters whose grants to the running process are valid by its own clock

byte epoch[3] = 1;
byte synced[3] = 1;
bool granted[3];  // by the voter's clock, some process may hold its grant
bool exited[3];   // the voter has a notice for the process that its map records
byte accepted[3]; // the epoch in which the voter has accepted to mark the member as down

#define VOTE(v) ((accepted[v] == newest) << v)
#define IS_DOWN IS_QUORUM(VOTE(0) | VOTE(1) | VOTE(2))

#if defined(MUTANT_NOTICE_ON_RESET)
#define HAS_NOTICE(v) true
#elif defined(MUTANT_ANY_INCARNATION)
#define HAS_NOTICE(v) (running > 1)
#else
#define HAS_NOTICE(v) (running > epoch[v])
#endif

active [3] proctype voter()
{
    byte v = _pid;
    do
    // Rule 7. A request of a dead process may arrive late.
    :: d_step {
        accepted[v] != epoch[v] && !exited[v] ->
        granted[v] = true;
        leases = leases | (running == epoch[v] -> BIT(v) : 0)
    }
    // Rule 6.
    :: d_step { granted[v] -> granted[v] = false; leases = leases & ~BIT(v) }
    :: d_step {
        HAS_NOTICE(v) ->
#ifdef MUTANT_FORGET_GRANTS
        granted[v] = false;
#endif
        exited[v] = true
    }
    // Rule 8.
    :: d_step {
        !granted[v] || exited[v] ->
        accepted[v] = epoch[v];
        synced[v] = epoch[v];
#ifdef WITNESS_EARLY_FAILOVER
        assert(!IS_DOWN || !granted[0] || !granted[1] || !granted[2] || !exited[v])
#endif
    }
    :: d_step {
        epoch[v] < newest ->
#ifndef MUTANT_KEEP_NOTICE
        exited[v] = false;
#endif
        epoch[v]++
    }
    // A restart (rule 10).
    :: d_step { epoch[v] = synced[v]; granted[v] = true; exited[v] = false }
    od
}

active proctype member()
{
    do
    :: d_step { running < PROCESSES -> running++; leases = 0 }
    :: d_step { newest < running && !IS_DOWN -> newest++ }
    :: assert(!IS_DOWN || !IS_QUORUM(leases))
    od
}
