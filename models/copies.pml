// The loss and return of the copies of one record (rules 74 and 75 of docs/internals/strong).
//
// One node is the primary, and the other is a replica that leaves and returns. A record is its
// version. Writes are synced at once, because the model is about data that is older than the sync
// interval. Only catch-up and restoration leave a copy unsynced. The primary's disk can rot once,
// and all nodes can lose power at any time. The nodes can exchange their roles.
//
// Only the rot itself may destroy the last synced copy of the current version, and no in-sync replica
// serves another version.
//
// Each mutant removes one clause:
//  - promote-unsynced: A learner syncs its copy before its promotion (rule 74).
//  - sweep-unchecked, sweep-unsynced: A former replica waits until the primary's copy is readable
//    and synced (rule 74).
//  - overwrite-copy: A placeholder moves a readable record aside (rule 75).
//  - restore-any: Only a copy that matches the fingerprint is restored (rule 75).

#define WRITES 3
#define ABSENT 0
#define ROTTEN 8
#define PLACEHOLDER 9
#define IS_READABLE(record) (record != ABSENT && record < ROTTEN)

#define P primary
#define O (1 - primary)

mtype = { in_sync, away, learner, former };

bit primary;
mtype role = in_sync; // of the other node
byte current = 1;     // which is also the fingerprint of a placeholder
byte record[2] = 1;
byte kept[2];
byte synced_record[2] = 1;
byte synced_kept[2];
bool has_rotted, is_excused, may_sweep;

#define HAS_COPY(n) (synced_record[n] == current || synced_kept[n] == current)
#define IS_SYNCED(n) (synced_record[n] == record[n] && synced_kept[n] == kept[n])
#define COPY_OF(n) (record[n] == PLACEHOLDER -> kept[n] : record[n])
#define IS_STALE(n) (record[n] != current && record[n] < ROTTEN)
#define FOLLOWS (role == in_sync || role == learner)

#ifdef MUTANT_PROMOTE_UNSYNCED
#define MAY_PROMOTE true
#else
#define MAY_PROMOTE IS_SYNCED(O)
#endif
#if defined(MUTANT_SWEEP_UNCHECKED)
#define IS_SUCCESSOR_SOUND IS_SYNCED(P)
#elif defined(MUTANT_SWEEP_UNSYNCED)
#define IS_SUCCESSOR_SOUND IS_READABLE(record[P])
#else
#define IS_SUCCESSOR_SOUND (IS_READABLE(record[P]) && IS_SYNCED(P))
#endif
#ifdef MUTANT_RESTORE_ANY
#define IS_PROVEN(copy) IS_READABLE(copy)
#else
#define IS_PROVEN(copy) (copy == current)
#endif
#ifdef MUTANT_OVERWRITE_COPY
#define KEEPS_COPY false
#else
#define KEEPS_COPY true
#endif

inline sync(n) {
    synced_record[n] = record[n];
    synced_kept[n] = kept[n]
}

inline store(n, value) {
    if
    :: value != PLACEHOLDER -> record[n] = value; kept[n] = ABSENT
    :: else ->
       kept[n] = (IS_READABLE(record[n]) && KEEPS_COPY -> record[n] : kept[n]);
       record[n] = PLACEHOLDER
    fi
}

inline restore(from) {
    record[P] = COPY_OF(from);
    kept[P] = ABSENT;
    if
    :: FOLLOWS -> store(O, record[P])
    :: else
    fi;
#ifdef WITNESS_RECOVERED
    assert(role != in_sync || synced_kept[O] != current)
#endif
}

active proctype cluster()
{
end:
    do
    :: atomic {
           current < WRITES -> current++; is_excused = false; store(P, current); sync(P);
           if
           :: FOLLOWS -> store(O, current); sync(O)
           :: else
           fi
       }
    :: atomic { sync(0) }
    :: atomic { sync(1) }
    :: atomic {
           !has_rotted -> has_rotted = true; record[P] = ROTTEN; sync(P);
           is_excused = !HAS_COPY(O) || may_sweep || record[O] == ABSENT // its deletion was allowed
       }
    :: atomic { // a power loss
           record[0] = synced_record[0]; kept[0] = synced_kept[0];
           record[1] = synced_record[1]; kept[1] = synced_kept[1];
           may_sweep = false
       }
    :: atomic { record[P] == ROTTEN -> store(P, PLACEHOLDER) }
    :: atomic { role == in_sync -> primary = O }
    :: atomic { role = away; may_sweep = false }
    :: atomic { role = former }
    :: atomic { !FOLLOWS -> role = learner; may_sweep = false }
    :: atomic { role == learner && record[P] != ROTTEN -> store(O, record[P]) }
    :: atomic { role == learner && record[O] == record[P] && MAY_PROMOTE -> role = in_sync }
    :: atomic { role == former && IS_SUCCESSOR_SOUND -> may_sweep = true }
    :: atomic { may_sweep -> store(O, ABSENT) }
    :: atomic { record[P] == PLACEHOLDER && IS_PROVEN(COPY_OF(P)) -> restore(P) }
    :: atomic { record[P] == PLACEHOLDER && role != away && IS_PROVEN(COPY_OF(O)) -> restore(O) }
    :: atomic {
           assert(HAS_COPY(0) || HAS_COPY(1) || is_excused);
           assert(!IS_STALE(P) && (role != in_sync || !IS_STALE(O)))
       }
    od
}
