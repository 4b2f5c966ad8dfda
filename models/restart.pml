// A rollback that no node has recorded (rule 32 of docs/internals/strong).
//
// Node 0 replicates one write to the nodes 1 and 2. All three are killed at any time, and any one
// returns with a disk from before the write. Any in-sync node then takes over. No node may serve
// reads without the write if it was acknowledged. If the rollback check detects the rollback, the
// node may restart again before its admission, and then get no answer from the nodes that know.
//
// Each mutant removes one clause:
//  - serve-at-once: A restarted node serves reads only after it has batch 1 of a takeover.
//  - follower-at-once: That also applies to followers.
//  - commit-unmarked: The store batch that records a commit also saves the watermarks.
//  - save-rollback: A node that learns of its missing write saves that fact.
//
// Each witness shows that an event is reachable:
//  - undetected: The saved watermarks alone miss the rollback.

#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) >> (n)) & 1)

// These sets of nodes are on disk.
byte stored;   // they have the write
byte tail;     // they do not know that it is committed
byte heard[3]; // by node: it has saved their watermarks from after the write

bool acknowledged;
byte in_sync = 7;
byte primary;
bool resends;   // batch 1 of the takeover has the write
byte has_batch; // the nodes that have that batch

#if defined(MUTANT_SERVE_AT_ONCE)
#define MAY_SERVE(n) true
#elif defined(MUTANT_FOLLOWER_AT_ONCE)
#define MAY_SERVE(n) ((n) != primary || HAS(has_batch, n))
#else
#define MAY_SERVE(n) HAS(has_batch, n)
#endif

inline choose(n)
{
    if
    :: HAS(in_sync, 0) -> n = 0
    :: HAS(in_sync, 1) -> n = 1
    :: HAS(in_sync, 2) -> n = 2
    fi
}

inline replicate(n)
{
    if
    :: !HAS(stored, n) -> stored = stored | BIT(n); tail = tail | BIT(n)
    :: stored == 7 -> acknowledged = true
    :: acknowledged ->
#ifndef MUTANT_COMMIT_UNMARKED
        heard[n] = (n == 0 -> 6 : 1);
#endif
        tail = tail & ~BIT(n)
    :: else
    fi
}

init
{
    byte node;
    bool is_suspect;
    bool has_saved_rollback;

    do
    :: choose(node); replicate(node)
    :: break
    od;

    choose(node);
    stored = stored & ~BIT(node);
    tail = tail & ~BIT(node);
    heard[node] = 0;
    is_suspect = HAS(heard[0] | heard[1] | heard[2], node);
#ifndef MUTANT_SAVE_ROLLBACK
    has_saved_rollback = is_suspect;
#endif
    if
    :: is_suspect = has_saved_rollback // the node restarts again
    :: skip
    fi;
    in_sync = in_sync & ~(is_suspect -> BIT(node) : 0);
    choose(primary);
    resends = (tail & in_sync) != 0;
#ifdef WITNESS_UNDETECTED
    assert(!(acknowledged && in_sync == 7));
#endif

    do
    :: choose(node);
        assert(!acknowledged || !MAY_SERVE(node) || HAS(stored, node));
        if
        :: node == primary || HAS(has_batch, primary) ->
            has_batch = has_batch | BIT(node);
            stored = stored | (resends -> BIT(node) : 0)
        :: else
        fi
    od
}
