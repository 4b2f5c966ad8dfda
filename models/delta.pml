// Deltas of one page, on a follower and in its WAL (rules 69 and 70 of docs/internals/strong).
//
// A page is its version, and the primary's batch n writes version n. The delta of that batch turns
// version n - 1 into n. Applied to another version, it yields garbage, which the checksum reveals,
// or by coincidence version n.
//
// Each mutant removes one clause:
//  - unchecked-delta: A follower refuses a delta whose result has the wrong checksum (rule 69).
//  - unchecked-replay: A replay skips such a delta (rule 70).
//  - log-first-delta: The first change after a flush is logged whole (rule 70).

#define WRITES 4
#define GARBAGE 9

#ifdef MUTANT_UNCHECKED_DELTA
#define IS_ACCEPTED true
#else
#define IS_ACCEPTED (result != GARBAGE)
#endif
#ifdef MUTANT_UNCHECKED_REPLAY
#define IS_REPLAYED true
#else
#define IS_REPLAYED (result != GARBAGE)
#endif
#ifdef MUTANT_LOG_FIRST_DELTA
#define MAY_LOG_DELTA true
#else
#define MAY_LOG_DELTA (memtable != 0)
#endif

byte applied = 1;
byte memtable;       // 0 if the page is not in it
byte stored = 1;     // the version in LMDB
byte checkpoint = 1; // the replay begins after this batch
bool is_delta[WRITES + 1];
byte result, replayed;

#define NEWEST (memtable != 0 -> memtable : stored)

inline apply_delta(version) {
    if
    :: NEWEST != GARBAGE -> result = version
    :: NEWEST != version - 1 -> result = GARBAGE
    fi
}

// A delta that is refused is followed by the whole page.
inline receive() {
    applied++;
    apply_delta(applied);
    is_delta[applied] = IS_ACCEPTED && MAY_LOG_DELTA;
    memtable = (IS_ACCEPTED -> result : applied);
    assert(memtable == applied)
}

inline replay() {
    memtable = 0;
    for (replayed : checkpoint + 1 .. applied) {
        if
        :: is_delta[replayed] -> apply_delta(replayed)
        :: else -> result = replayed
        fi;
        memtable = (IS_REPLAYED -> result : memtable);
#ifdef WITNESS_SKIPPED
        assert(IS_REPLAYED);
#endif
    };
    assert(checkpoint == applied || NEWEST == applied)
}

active proctype follower()
{
end:
    do
    :: atomic { applied < WRITES -> receive() }
    :: atomic { memtable != 0 -> stored = memtable } // a flush that has not ended
    :: atomic { memtable != 0 -> stored = memtable; memtable = 0; checkpoint = applied }
#ifdef DAMAGE
    :: stored = GARBAGE
#else
    // The checkpoint of merged memtable shards is that of the one that was flushed first.
    :: atomic { checkpoint > 1 -> checkpoint-- }
#endif
    :: atomic { replay() }
    od
}
