// Commits that a majority has synced (rules 82, 83 and 93 of docs/internals/strong).
//
// One shard has three in-sync replicas. A replica's data is a prefix of the shard's writes, which
// shard.pml checks, so one number describes it. A map is a single step, because map.pml checks
// consensus. Any replica can lose power at any time, and return in either durability mode.
//
// Each mutant removes one clause:
//  - minority-commits: A majority syncs a batch before it commits.
//  - unsynced-note: The lag note is synced before an early acknowledgment.
//  - unsynced-shrink: The remaining replicas sync before a shrink.
//  - one-prefix: A recovery compares more prefixes than the lag limit.
//  - keep-shorter: Only complete replicas stay in sync.
//  - forget-lag: The map keeps the lag limit of a copy that is set aside.
//
// Each witness shows that an event is reachable:
//  - recovered: A recovery succeeds although one replica has lost the write.
//  - aside: A recovery uses a copy that was set aside.

#define NODES 3
#define WRITES 1

#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) >> (n)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))
#define THOSE(test) ((test(0)) | (test(1)) << 1 | (test(2)) << 2)
#define ALL(set, test) (((set) & ~THOSE(test)) == 0)

byte in_sync = 7;
byte uses_quorum = 7;
byte admitted = 7; // the running processes that the map records
byte aside;        // admitted replicas whose copies wait for a comparison (rule 93)
bit aside_lag;     // the lag limit that the map keeps for them
bit has_dropped;   // such a copy was dropped, which an absent replica cannot confirm
byte committed;
hidden byte proven;

byte logged[NODES];
byte synced[NODES];
byte early[NODES]; // the last write that the replica has acknowledged before its sync
bit note[NODES];   // the lag note in the WAL
bit stored[NODES]; // the lag note on the disk
bit is_note_synced[NODES] = 1;

#define LAG (COUNT(in_sync) == 3 && (in_sync & ~uses_quorum) == 0)

#define HAS_SYNCED(n) (synced[n] > committed)
#define HAS_ACKNOWLEDGED(n) (synced[n] > committed || early[n] > committed)
#define IS_COMPLETE(n) (logged[n] >= committed)
#define LISTED (in_sync | aside)

#ifdef MUTANT_FORGET_LAG
#define HAS_NO_LAG(n) (!stored[n])
#else
#define HAS_NO_LAG(n) (HAS(aside, n) -> !aside_lag : !stored[n])
#endif

#ifdef MUTANT_MINORITY_COMMITS
#define SYNCS_NEEDED (COUNT(in_sync) - 2 * LAG)
#else
#define SYNCS_NEEDED (COUNT(in_sync) - LAG)
#endif

#ifdef MUTANT_UNSYNCED_NOTE
#define MAY_ACKNOWLEDGE(n) note[n]
#else
#define MAY_ACKNOWLEDGE(n) (note[n] && is_note_synced[n])
#endif

#ifdef MUTANT_UNSYNCED_SHRINK
#define CONFIRMS(n) HAS(admitted, n)
#else
#define CONFIRMS(n) (HAS(admitted, n) && !note[n] && is_note_synced[n])
#endif

#ifdef MUTANT_ONE_PREFIX
#define SUFFICE(set) ((set) != 0)
#else
#define SUFFICE(set) (COUNT(set) > 1 || ((set) & THOSE(HAS_NO_LAG)) != 0)
#endif

// The replicas of `set` whose prefixes replica `n` contains.
#define WITHIN(set, n) ((set) & ((logged[0] <= logged[n]) | (logged[1] <= logged[n]) << 1 | (logged[2] <= logged[n]) << 2))
#ifdef MUTANT_KEEP_SHORTER
#define IS_PROVEN(set, n) HAS(set, n)
#else
#define IS_PROVEN(set, n) (HAS(set, n) && SUFFICE(WITHIN(set, n)))
#endif

// A new map ends the shard, and with it the acknowledgments (rule 14).
inline decide(replicas)
{
    in_sync = replicas;
    early[0] = 0; early[1] = 0; early[2] = 0
}

inline admit(set)
{
    admitted = admitted | (set);
    note[0] = note[0] && !HAS(set, 0); stored[0] = stored[0] && !HAS(set, 0);
    note[1] = note[1] && !HAS(set, 1); stored[1] = stored[1] && !HAS(set, 1);
    note[2] = note[2] && !HAS(set, 2); stored[2] = stored[2] && !HAS(set, 2)
}

// Rule 83. The replicas of `set` that provably have every committed write continue. The others
// leave the in-sync set, unless one of them is admitted and all of `set` may stay.
#define MAY_RECOVER(set) (((set) & ~(in_sync & ~admitted | aside)) == 0 && SUFFICE(set))
inline recover(set)
{
#ifdef WITNESS_RECOVERED
    assert(ALL(in_sync, IS_COMPLETE));
#endif
#ifdef WITNESS_ASIDE
    assert(((set) & aside) == 0);
#endif
    proven = IS_PROVEN(set, 0) | IS_PROVEN(set, 1) << 1 | IS_PROVEN(set, 2) << 2;
    proven = ((in_sync & admitted) != 0 && proven == (set) -> in_sync : proven);
    decide(proven);
    aside = 0; aside_lag = 0;
    admit(set)
}

active [NODES] proctype replica()
{
    byte me = _pid;
    do
    :: d_step { HAS(admitted & in_sync, me) && logged[me] < WRITES -> logged[me]++ }
    :: d_step { synced[me] = logged[me]; stored[me] = note[me]; is_note_synced[me] = 1 }
    :: d_step { HAS(admitted, me) && (note[me] || LAG) -> note[me] = !note[me]; is_note_synced[me] = 0 }
    :: d_step { HAS(admitted, me) && MAY_ACKNOWLEDGE(me) -> early[me] = logged[me] }
    // A power loss. An acknowledgment that is in transit still counts.
    :: d_step { admitted = admitted & ~BIT(me); logged[me] = synced[me]; note[me] = stored[me];
                is_note_synced[me] = 1 }
    // A process without a note, or outside the in-sync set, is admitted as it is.
    :: d_step { !HAS(admitted, me) && (!stored[me] || !HAS(in_sync, me)) ->
                if
                :: HAS(in_sync, me) && aside != 0 -> aside = 0; aside_lag = 0; has_dropped = 1
                :: else
                fi;
                admitted = admitted | BIT(me); uses_quorum = uses_quorum & ~BIT(me); decide(in_sync) }
    :: d_step { HAS(admitted, me) -> uses_quorum = uses_quorum | BIT(me) }
    // A shrink, and the promotion of a learner, which has synced every committed write.
    :: d_step { in_sync == 7 && ALL(7 & ~BIT(me), CONFIRMS) -> decide(7 & ~BIT(me)) }
    :: d_step { HAS(admitted & ~in_sync, me) && (admitted & in_sync) != 0 ->
                logged[me] = committed; synced[me] = committed;
                note[me] = 0; stored[me] = 0; is_note_synced[me] = 1; decide(in_sync | BIT(me)) }
    :: d_step { MAY_RECOVER(BIT(me)) -> recover(BIT(me)) }
    :: d_step { MAY_RECOVER(7 & ~BIT(me)) -> recover(7 & ~BIT(me)) }
    :: d_step { MAY_RECOVER(7) -> recover(7) }
    // Rule 93. The suspect serves other shards, and replaces its note.
    :: d_step { (in_sync & admitted) == 0 && HAS(in_sync, me) && in_sync != BIT(me) ->
                aside = aside | BIT(me); aside_lag = aside_lag || stored[me];
                decide(in_sync & ~BIT(me)); admit(BIT(me)) }
    od
}

active proctype primary()
{
    do
    // A shard with a copy that is set aside has no live in-sync replica, and so no primary.
    :: d_step { aside == 0 && ALL(in_sync, HAS_ACKNOWLEDGED) &&
                COUNT(in_sync & THOSE(HAS_SYNCED)) >= SYNCS_NEEDED -> committed++ }
    // Every replica that may serve a read has all committed writes.
    :: assert(ALL(in_sync & admitted, IS_COMPLETE))
    // Any two nodes could resume after a power loss, unless the shard has only one replica.
    :: assert(COUNT(LISTED) == 1 || has_dropped ||
              (SUFFICE(LISTED & 3) && SUFFICE(LISTED & 5) && SUFFICE(LISTED & 6)))
    od
}
