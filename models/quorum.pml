// Commits that a majority has synced (rules 82 and 83 of docs/internals/strong).
//
// One shard has three in-sync replicas. A replica's data is a prefix of the shard's writes, which
// shard.pml checks, so one number describes it. A map is a single step, because map.pml checks
// consensus. Any replica can lose power at any time, and return in either durability mode.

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
byte committed;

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
#define IS_SHORTER(n) (logged[n] <= logged[me])
#define HAS_NO_NOTE(n) (!stored[n])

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
#define SUFFICE(set) (COUNT(set) > 1 || ((set) & THOSE(HAS_NO_NOTE)) != 0)
#endif

// A new map ends the shard, and with it the acknowledgments (rule 14).
inline decide(replicas)
{
    in_sync = replicas;
    early[0] = 0; early[1] = 0; early[2] = 0
}

// Rule 83. `me` has the longest prefix among the suspects `set`, and continues alone.
#define MAY_RECOVER(set) (((set) & ~(in_sync & ~admitted)) == 0 && SUFFICE(set) && ALL(set, IS_SHORTER))
inline recover()
{
#ifdef WITNESS_RECOVERED
    assert(ALL(in_sync, IS_COMPLETE));
#endif
    admitted = admitted | BIT(me);
    decide(BIT(me));
    note[me] = 0; stored[me] = 0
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
                admitted = admitted | BIT(me); uses_quorum = uses_quorum & ~BIT(me); decide(in_sync) }
    :: d_step { HAS(admitted, me) -> uses_quorum = uses_quorum | BIT(me) }
    // A shrink, and the promotion of a learner, which has synced every committed write.
    :: d_step { in_sync == 7 && ALL(7 & ~BIT(me), CONFIRMS) -> decide(7 & ~BIT(me)) }
    :: d_step { HAS(admitted & ~in_sync, me) && (admitted & in_sync) != 0 ->
                logged[me] = committed; synced[me] = committed;
                note[me] = 0; stored[me] = 0; is_note_synced[me] = 1; decide(in_sync | BIT(me)) }
    :: d_step { MAY_RECOVER(BIT(me)) -> recover() }
    :: d_step { MAY_RECOVER(BIT(me) | BIT((me + 1) % NODES)) -> recover() }
    :: d_step { MAY_RECOVER(BIT(me) | BIT((me + 2) % NODES)) -> recover() }
    od
}

active proctype primary()
{
    do
    :: d_step { ALL(in_sync, HAS_ACKNOWLEDGED) && COUNT(in_sync & THOSE(HAS_SYNCED)) >= SYNCS_NEEDED ->
                committed++ }
    // Every replica that may serve a read has all committed writes.
    :: assert(ALL(in_sync & admitted, IS_COMPLETE))
    // Any two nodes could resume after a power loss, unless the shard has only one replica.
    :: assert(COUNT(in_sync) == 1 || (SUFFICE(in_sync & 3) && SUFFICE(in_sync & 5) && SUFFICE(in_sync & 6)))
    od
}
