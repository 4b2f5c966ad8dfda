// Replication of one shard in ordered batches.
//
// A shard is the set of slots that share a replica set in one epoch. A node's tail is the newest
// record of each key that the node does not know to be committed. The protocol has these rules:
//  A. The primary runs a transaction on its newest state, committed or not, and puts all of the
//     resulting records into one batch. Batches are numbered from 1 in each epoch.
//  B. A replica applies batches in order, without gaps, each in one step.
//  C. A batch's records and their write intent reach the disk together, before the ACK. After a
//     restart, the keys with write intents are the tail.
//  D. Batch n commits when every in-sync replica, live or not, and every learner has acknowledged n
//     or more in this epoch. VAL(n) ends only the tail entries whose newest batch is at most n.
//     A tombstone is removed when it leaves the tail, even during a join.
//  E. In a new epoch, the primary merges the tail of each live replica and learner in one step, and
//     the greater version wins. The result is batch 1. An empty batch 1 is committed at once. Tail
//     entries from older epochs count as batch 1.
//  F. The primary orders nothing while an in-sync replica is down.
//  G. A node drops its tail when it leaves the in-sync set or begins a new join.
//  H. A catch-up reply is the primary's record as of batch n. The learner applies it only when it
//     is at exactly batch n, and skips a key that is in its tail.
//  I. A retransmission merges the batches from `first` to the primary's newest batch, `last`. A
//     replica applies it in one step if it has batch first - 1 and lacks `last`. All of its records
//     count as batch `last`.
//
// The model checks five invariants against a client that reads whatever it can at every step:
//  1. Every in-sync store, in memory and on disk, is the state after some transaction.
//  2. Every in-sync disk has every transaction that a client has observed.
//  3. No read is stale.
//  4. A serving node never undoes a transaction, so a reply that waits for a commit stays correct.
//  5. A replica that has the primary's newest batch has the primary's state.
//
// Three nodes store two keys. The transactions T1, T2 and T3 each read both keys and form a batch.
// Up to EPOCHS maps take nodes down, bring them up, drop them, add and promote a learner, and move
// the primary. Node CRASHER may crash once and lose its unsynced writes. The other nodes write to
// disk at once. With LEARNER, node 2 starts as a learner with arbitrary data. RANGES enables rule I.
//
// Messages are facts that stay true, which covers loss, delay and duplication. Only
// the last catch-up reply is kept. A node serves until a map fences it, but may order transactions
// even after that.
//
// Each mutant removes one clause:
//  - gaps: A replica applies batches in order and skips none (B).
//  - resend-in-parts: A replica applies an epoch's first batch atomically, although its records can
//    have different versions (B).
//  - no-marks: A replica records on disk which of its records are uncommitted (C).
//  - commit-by-live: A commit needs an acknowledgment from every in-sync replica, including those
//    that are down (D).
//  - val-by-name: The commit of a batch does not mark a key as committed if a later batch has
//    overwritten it (D).
//  - own-tail-only, ignore-joiner: A new primary collects the uncommitted records of the replicas
//    and of the learner (E).
//  - tell-in-parts: A new primary merges all uncommitted records of one node atomically (E).
//  - beside-down: The primary runs no write while an in-sync replica is down (F).
//  - old-joiner-tail: A node forgets its uncommitted records when it leaves the in-sync set or
//    becomes a learner (G).
//  - sync-early, sync-late: A learner applies data copied from the primary only when its own last
//    batch is the one that was the primary's last at the time of the copy (H).
//  - cut-range: A retransmission includes all batches up to the primary's newest one (I).
//  - old-range: A replica ignores a retransmission whose last batch it already has (I).
//  - range-as-first: A replica treats all records in a retransmission of several batches as part of
//    the last of those batches (I).
//
// Each witness shows that an event is reachable:
//  - takeover: A new primary recovers two uncommitted batches, and commits a third.
//  - promoted: A learner catches up, becomes the primary and commits a write.

// A transaction: bits 0 and 1 are the keys that it writes, bits 2 and 3 those that it deletes.
#define PUT_A 1
#define PUT_B 2
#define PUT_BOTH 3
#define DELETE_A 5
#define DELETE_A_PUT_B 7
#define DELETE_B 10

#ifndef T1
#define T1 PUT_BOTH
#endif
#ifndef T2
#define T2 0
#endif
#ifndef T3
#define T3 0
#endif
#ifndef EPOCHS
#define EPOCHS 2
#endif
#ifndef CRASHER
#define CRASHER 3
#endif

#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)
#define KEY(row, k) ((row) * 2 + (k))
#define TRANSACTION(t) ((t) == 1 -> T1 : ((t) == 2 -> T2 : ((t) == 3 -> T3 : 0)))

// A record is the number of the transaction that wrote it, with flags; 0 is the initial value.
#define WRITER(r) ((r) & 7)
#define GARBAGE 7
#define TOMBSTONE 8
#define REMOVED 16 // only the invariants can see a removed tombstone
#define VERSION(r) ((r) & REMOVED -> 0 : version[WRITER(r)])

// The set of transactions that produced a store, or 0 if the store is torn.
#define STORE(records, row) (WRITER(records[KEY(row, 0)]) * 8 + WRITER(records[KEY(row, 1)]))
#define HISTORY(s)                                                                                 \
    ((s) == 0 -> 1 : ((s) == result[1] -> past[1] :                                                \
    ((s) == result[2] -> past[2] : ((s) == result[3] -> past[3] : 0))))

// Node n runs the step.
#define MINE map[epoch[n]]
#define NEWEST map[newest]
#define REPLICAS (MINE.in_sync | MINE.learner)
#define LEADS (epoch[n] != 0 && MINE.primary == n)
#define FOLLOWS (HAS(REPLICAS, n) && MINE.primary != n)
#define SERVES(node) (!HAS(fenced, node) && HAS(map[epoch[node]].in_sync, node))
#define MAY_CRASH(node) ((node) == CRASHER && !crashed && newest < EPOCHS)

#ifdef MUTANT_GAPS
#define IS_NEXT(b) true
#else
#define IS_NEXT(b) ((b) <= applied[n] + 1)
#endif
#ifdef MUTANT_NO_MARKS
#define WRITES_INTENTS false
#else
#define WRITES_INTENTS true
#endif
#ifdef MUTANT_COMMIT_BY_LIVE
#define MUST_ACK (REPLICAS & MINE.live)
#else
#define MUST_ACK REPLICAS
#endif
#ifdef MUTANT_VAL_BY_NAME
#define VAL_COVERS(b, k) (tail[KEY(n, k)] <= (b) || MINE.batch[KEY(b, k)] != 0)
#else
#define VAL_COVERS(b, k) (tail[KEY(n, k)] <= (b))
#endif
#if defined(MUTANT_OWN_TAIL_ONLY)
#define ASKED 0
#elif defined(MUTANT_IGNORE_JOINER)
#define ASKED MINE.in_sync
#else
#define ASKED REPLICAS
#endif
#ifdef MUTANT_BESIDE_DOWN
#define MAY_ORDER true
#else
#define MAY_ORDER ((MINE.in_sync & ~MINE.live) == 0)
#endif
#ifdef MUTANT_OLD_JOINER_TAIL
#define DROPS_TAIL false
#else
#define DROPS_TAIL true
#endif
#if defined(MUTANT_SYNC_EARLY)
#define IN_STEP (applied[n] <= reply_batch)
#elif defined(MUTANT_SYNC_LATE)
#define IN_STEP (applied[n] >= reply_batch)
#else
#define IN_STEP (applied[n] == reply_batch)
#endif
#ifdef MUTANT_OLD_RANGE
#define IS_NEW(b) ((b) > MINE.committed)
#else
#define IS_NEW(b) ((b) > applied[n])
#endif
#ifdef MUTANT_RANGE_AS_FIRST
#define RANGE_NUMBER first
#else
#define RANGE_NUMBER last
#endif

// A map and the facts of its epoch. Epoch 0 is empty and stands for "no map".
typedef Epoch {
    byte live, in_sync, learner, join, primary;
    byte learned;   // the nodes that have reported their tail
    byte told[6];   // those tails
    byte merged;    // the entries of `told` that the primary has merged
    byte sealed;    // the newest batch, or 0 during the takeover
    byte committed;
    byte acked[3];
    byte batch[10]
}
Epoch map[EPOCHS + 1];
byte newest = 1;

// Nodes.
byte epoch[3];
byte fenced;
byte record[6];
byte tail[6];    // the batch of a tail entry, or 0
byte applied[3]; // the newest batch that the node has in its epoch
byte join[3];    // the epoch in which its join began
byte fetched[3]; // the number of keys that it has caught up on
bool caught_up;  // the learner of the newest map has reported that it is complete

// The node that may crash.
byte disk[2];
bool intent[2];
bool crashed, unadmitted;

// The last catch-up reply.
byte reply_epoch, reply_batch, reply_key, reply_record;

// Transactions.
byte count;
byte version[8];
byte past[8];   // the transactions on which it rests, including itself
byte result[4]; // the store that it left

byte known;    // the transactions that clients have observed
byte basis[3]; // the history of each serving node after the previous step

hidden byte i, k, e, b, value, in_memory, on_disk, keeps;

inline persist(node)
{
    map[epoch[node]].acked[node] = (applied[node] > map[epoch[node]].committed -> applied[node] : 0);
    caught_up = caught_up || (fetched[node] == 2 && join[node] == NEWEST.join);
    for (k : 0 .. 1) {
        disk[k] = (MAY_CRASH(node) -> record[KEY(node, k)] : disk[k]);
        intent[k] = (MAY_CRASH(node) -> WRITES_INTENTS && tail[KEY(node, k)] != 0 : intent[k])
    }
}

inline clear_reply()
{
    reply_epoch = 0; reply_batch = 0; reply_key = 0; reply_record = 0
}

// Clears the facts that no later step reads, so that more states are equal.
inline forget()
{
    for (i : 0 .. 2) {
        if
        :: epoch[i] < newest && !MAY_CRASH(i) &&
           !HAS(map[epoch[i]].in_sync | map[epoch[i]].learner, i) ->
            epoch[i] = 0;
            fenced = fenced & ~BIT(i)
        :: else
        fi
    }
    for (e : 1 .. newest) {
        keeps = (e == newest || epoch[map[e].primary] == e);
        if
        :: map[e].learned != 0 && (!keeps || map[e].sealed != 0) ->
            map[e].learned = 0;
            map[e].merged = 0;
            for (k : 0 .. 5) { map[e].told[k] = 0 }
        :: else
        fi;
        if
        :: !keeps -> map[e].acked[0] = 0; map[e].acked[1] = 0; map[e].acked[2] = 0
        :: else
        fi;
        if
        :: e < newest && map[e].live != 0 && epoch[0] != e && epoch[1] != e && epoch[2] != e ->
            map[e].live = 0; map[e].in_sync = 0; map[e].learner = 0; map[e].join = 0;
            map[e].primary = 0; map[e].sealed = 0; map[e].committed = 0;
            for (k : 2 .. 9) { map[e].batch[k] = 0 }
        :: else
        fi
    }
    if
    :: reply_epoch != 0 && map[reply_epoch].live == 0 -> clear_reply()
    :: else
    fi;
    if
    :: !MAY_CRASH(CRASHER) -> disk[0] = 0; disk[1] = 0; intent[0] = false; intent[1] = false
    :: else
    fi
}

inline observe()
{
    for (i : 0 .. 5) {
        known = known | (tail[i] == 0 && SERVES(i / 2) -> past[WRITER(record[i])] : 0)
    }
    for (i : 0 .. 2) {
        value = STORE(record, i);
        in_memory = HISTORY(value);
        value = (MAY_CRASH(i) -> STORE(disk, 0) : value);
        on_disk = HISTORY(value);
        if
        :: HAS(NEWEST.in_sync, i) ->
            assert(in_memory != 0 && on_disk != 0); // invariant 1
            assert((known & ~on_disk) == 0)         // invariant 2
        :: else
        fi;
        e = epoch[i];
        if
        :: SERVES(i) ->
            assert((known & ~in_memory) == 0);      // invariant 3
            assert((basis[i] & ~in_memory) == 0);   // invariant 4
            assert(map[e].sealed == 0 || applied[i] != map[e].sealed || epoch[map[e].primary] != e ||
                   STORE(record, i) == STORE(record, map[e].primary)); // invariant 5
            basis[i] = in_memory
        :: else -> basis[i] = 0
        fi
    }
#ifdef WITNESS_TAKEOVER
    assert(!(NEWEST.primary != 0 && NEWEST.committed > 1 && known == 15 &&
             NEWEST.batch[KEY(1, 0)] == 2 && NEWEST.batch[KEY(1, 1)] == 1));
#endif
#ifdef WITNESS_PROMOTED
    assert(!(NEWEST.primary == 2 && NEWEST.committed > 1));
#endif
}

inline learn()
{
    value = (HAS(NEWEST.learner, n) -> NEWEST.join : 0);
    keeps = HAS(NEWEST.in_sync, n) || (value != 0 && value == join[n]) || !DROPS_TAIL;
    fetched[n] = (value == join[n] -> fetched[n] : 0);
    join[n] = value;
    epoch[n] = newest;
    applied[n] = 0;
    fenced = fenced & ~BIT(n);
    for (k : 0 .. 1) {
        tail[KEY(n, k)] = (keeps && tail[KEY(n, k)] != 0);
        NEWEST.told[KEY(n, k)] = (tail[KEY(n, k)] != 0 && !LEADS -> record[KEY(n, k)] : 0)
    }
    NEWEST.learned = NEWEST.learned | BIT(n)
}

inline crash()
{
    for (k : 0 .. 1) { record[KEY(n, k)] = disk[k]; tail[KEY(n, k)] = intent[k] }
    epoch[n] = 0; applied[n] = 0; join[n] = 0; fetched[n] = 0;
    fenced = fenced & ~BIT(n);
    crashed = true;
    unadmitted = true
}

#define AWAITS(node) ((node) != n && HAS(ASKED & MINE.live, node) && !HAS(MINE.merged, KEY(node, 1)))
#define CAN_MERGE(node) (AWAITS(node) && HAS(MINE.learned, node))

inline merge(node)
{
    for (k : 0 .. 1) {
        value = MINE.told[KEY(node, k)];
        if
        :: value != 0 && VERSION(value) > VERSION(record[KEY(n, k)]) ->
            record[KEY(n, k)] = value;
            tail[KEY(n, k)] = 1
        :: else
        fi;
        MINE.told[KEY(node, k)] = 0;
#ifdef MUTANT_TELL_IN_PARTS
        if
        :: !HAS(MINE.merged, KEY(node, k)) -> MINE.merged = MINE.merged | BIT(KEY(node, k)); break
        :: else
        fi
#else
        MINE.merged = MINE.merged | BIT(KEY(node, k))
#endif
    }
    skip
}

inline finish_takeover()
{
    for (k : 0 .. 1) { MINE.batch[KEY(1, k)] = (tail[KEY(n, k)] != 0 -> record[KEY(n, k)] : 0) }
    MINE.sealed = 1;
    MINE.committed = (tail[KEY(n, 0)] == 0 && tail[KEY(n, 1)] == 0);
    applied[n] = 1
}

inline order()
{
    value = STORE(record, n);
    past[count + 1] = HISTORY(value) | BIT(count + 1);
    count++;
    version[count] = epoch[n] * 4 + count;
    MINE.sealed++;
    applied[n] = MINE.sealed;
    for (k : 0 .. 1) {
        if
        :: HAS(TRANSACTION(count), k) ->
            record[KEY(n, k)] = count | (HAS(TRANSACTION(count), k + 2) -> TOMBSTONE : 0);
            tail[KEY(n, k)] = MINE.sealed;
            MINE.batch[KEY(MINE.sealed, k)] = record[KEY(n, k)]
        :: else
        fi
    }
    result[count] = STORE(record, n)
}

inline validate(upto)
{
    for (k : 0 .. 1) {
        if
        :: tail[KEY(n, k)] != 0 && VAL_COVERS(upto, k) ->
            tail[KEY(n, k)] = 0;
            record[KEY(n, k)] = record[KEY(n, k)] | (record[KEY(n, k)] & TOMBSTONE -> REMOVED : 0)
        :: else
        fi
    }
    applied[n] = (applied[n] < upto -> upto : applied[n])
}

#define HAS_ACKED(node) (!HAS(MUST_ACK, node) || MINE.acked[node] > MINE.committed)

inline commit()
{
    MINE.committed++;
    for (i : 0 .. 2) { MINE.acked[i] = (MINE.acked[i] > MINE.committed -> MINE.acked[i] : 0) }
    for (k : 0 .. 1) { known = known | past[WRITER(MINE.batch[KEY(MINE.committed, k)])] }
    validate(MINE.committed)
}

// Applies the batches from `first` to `last` as one message.
inline apply()
{
    for (k : 0 .. 1) {
        value = 0;
        for (b : first .. last) {
            value = (MINE.batch[KEY(b, k)] != 0 -> MINE.batch[KEY(b, k)] : value)
        }
#ifdef MUTANT_CUT_RANGE
        // The range ends before the tail does, so it lacks the keys that later batches overwrote.
        for (b : last + 1 .. MINE.sealed) { value = (MINE.batch[KEY(b, k)] != 0 -> 0 : value) }
#endif
        if
        :: value != 0 -> record[KEY(n, k)] = value; tail[KEY(n, k)] = RANGE_NUMBER
        :: else
        fi
    }
    applied[n] = (applied[n] < last -> last : applied[n])
}

#define RANGE(from, to)                                                                            \
    :: d_step { (to) <= MINE.sealed && IS_NEXT(from) && IS_NEW(to) -> first = from; last = to }

#define VAL(upto)                                                                                  \
    :: d_step { (upto) <= MINE.committed && (applied[n] < (upto) ||                                \
                (tail[KEY(n, 0)] | tail[KEY(n, 1)]) != 0) -> last = upto }

#define CHANGE(condition, next_live, next_in_sync, next_learner)                                   \
    :: d_step { newest < EPOCHS && (condition) && ((next_live) & (next_in_sync)) != 0 ->           \
        map[newest + 1].live = next_live;                                                          \
        map[newest + 1].in_sync = next_in_sync;                                                    \
        map[newest + 1].learner = next_learner }

#define PRIMARY(node)                                                                              \
    :: HAS(map[newest + 1].live & map[newest + 1].in_sync, node) -> map[newest + 1].primary = node

#define IS_UNADMITTED (unadmitted && n == CRASHER)

// Decides the map that a CHANGE has prepared for node n.
inline decide()
{
    newest++;
    NEWEST.join = (NEWEST.learner == 0 -> 0 : (map[newest - 1].join != 0 -> map[newest - 1].join : newest));
    caught_up = caught_up && NEWEST.learner != 0;
    if
    :: epoch[n] != 0 &&
       ((map[newest - 1].live & ~NEWEST.live) | (map[newest - 1].in_sync & ~NEWEST.in_sync)) != 0 ->
        fenced = fenced | BIT(n)
    :: else
    fi
}

proctype node_process(byte n)
{
    byte first, last;

    do
    :: atomic {
        if
        :: d_step { !IS_UNADMITTED && epoch[n] < newest && HAS(NEWEST.live, n) -> learn() }
#if CRASHER < 3
        :: d_step { epoch[n] != 0 && MAY_CRASH(n) -> persist(n); skip }
        :: d_step { epoch[n] != 0 && MAY_CRASH(n) -> crash() }
#endif

        // The primary.
        :: d_step { LEADS && MINE.sealed == 0 && CAN_MERGE((n + 1) % 3) -> merge((n + 1) % 3) }
        :: d_step { LEADS && MINE.sealed == 0 && CAN_MERGE((n + 2) % 3) -> merge((n + 2) % 3) }
        :: d_step { LEADS && MINE.sealed == 0 && !AWAITS(0) && !AWAITS(1) && !AWAITS(2) ->
            finish_takeover() }
        :: d_step { LEADS && MINE.sealed != 0 && TRANSACTION(count + 1) != 0 && MAY_ORDER -> order() }
        :: d_step { LEADS && HAS_ACKED(0) && HAS_ACKED(1) && HAS_ACKED(2) -> commit() }
        :: d_step { LEADS && MINE.sealed != 0 && MINE.learner != 0 && fetched[MINE.learner / 2] < 2 ->
            reply_epoch = epoch[n];
            reply_batch = MINE.sealed;
            reply_key = fetched[MINE.learner / 2];
            reply_record = record[KEY(n, reply_key)] }

        // The other replicas and the learner.
        :: FOLLOWS && IS_NEW(MINE.sealed) && MINE.sealed != 0 ->
            if
            RANGE(1, 1) RANGE(2, 2) RANGE(3, 3) RANGE(4, 4)
#ifdef RANGES
            RANGE(1, 2) RANGE(1, 3) RANGE(1, 4) RANGE(2, 3) RANGE(2, 4) RANGE(3, 4)
#endif
            fi;
            d_step { apply() }
#ifdef MUTANT_RESEND_IN_PARTS
        // Batch 1 travels as one message for each version in it.
        :: d_step { FOLLOWS && applied[n] == 0 && MINE.batch[KEY(1, 1)] != 0 &&
                    MINE.batch[KEY(1, 1)] != MINE.batch[KEY(1, 0)] ->
            record[KEY(n, 1)] = MINE.batch[KEY(1, 1)];
            tail[KEY(n, 1)] = 1 }
#endif
        :: FOLLOWS && MINE.committed != 0 &&
           (applied[n] < MINE.committed || (tail[KEY(n, 0)] | tail[KEY(n, 1)]) != 0) ->
            if
            VAL(1) VAL(2) VAL(3) VAL(4)
            fi;
            d_step { validate(last) }
        :: d_step { HAS(MINE.learner, n) && reply_epoch == epoch[n] && reply_key == fetched[n] && IN_STEP ->
            record[KEY(n, reply_key)] = (tail[KEY(n, reply_key)] == 0 -> reply_record : record[KEY(n, reply_key)]);
            fetched[n]++;
            clear_reply() }

        // A map takes this node down, drops it, lets it join, promotes it, or admits it. Admitting
        // node 0 while it is live changes only the primary.
        :: if
            CHANGE(HAS(NEWEST.live, n), NEWEST.live & ~BIT(n), NEWEST.in_sync, NEWEST.learner & ~BIT(n))
            CHANGE(HAS(NEWEST.in_sync, n), NEWEST.live, NEWEST.in_sync & ~BIT(n), NEWEST.learner)
            CHANGE(NEWEST.learner == 0 && HAS(NEWEST.live & ~NEWEST.in_sync, n),
                   NEWEST.live, NEWEST.in_sync, BIT(n))
            CHANGE(HAS(NEWEST.learner, n) && caught_up, NEWEST.live, NEWEST.in_sync | BIT(n), 0)
            CHANGE(!IS_UNADMITTED && (n == 0 || !HAS(NEWEST.live, n)),
                   NEWEST.live | BIT(n), NEWEST.in_sync, NEWEST.learner)
#if CRASHER < 3
            CHANGE(IS_UNADMITTED, NEWEST.live | BIT(n), NEWEST.in_sync, NEWEST.learner & ~BIT(n));
                unadmitted = false
#endif
            fi;
            if
            PRIMARY(0) PRIMARY(1) PRIMARY(2)
            fi;
            d_step { decide() }
        fi;

        d_step {
            first = 0;
            last = 0;
            for (i : 0 .. 2) {
                if
                :: epoch[i] != 0 && !MAY_CRASH(i) -> persist(i)
                :: else
                fi
            }
            forget();
            observe();
            skip
        }
    }
    od
}

init
{
    atomic {
        map[1].live = 7;
        map[1].sealed = 1;
        map[1].committed = 1;
#ifdef LEARNER
        map[1].in_sync = 3;
        map[1].learner = 4;
        map[1].join = 1;
        join[2] = 1;
        for (k : 0 .. 1) { record[KEY(2, k)] = GARBAGE; disk[k] = (CRASHER == 2 -> GARBAGE : 0) }
#else
        map[1].in_sync = 7;
#endif
        past[0] = 1;
        known = 1;
        for (i : 0 .. 2) { epoch[i] = 1; applied[i] = 1 }
        run node_process(0);
        run node_process(1);
        run node_process(2)
    }
}
