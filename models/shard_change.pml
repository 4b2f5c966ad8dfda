// Two slots whose shards change: they part, they rejoin, or they are upgraded from per-key
// replication.
//
// Slots form one shard in an epoch if they have the same in-sync set and the same primary. Each
// shard follows rules A to G of shard.pml. A transaction may span both slots only while they are
// together (rule 43 of docs/internals/strong). The model adds these rules:
//  J. A read runs at once at any serving replica. If it touches the tail, its reply is held until
//     those batches commit. A held reply survives a new map if the node stays live and in sync, and
//     then waits for batch 1.
//  K. The slots part only after the primary has stopped ordering transactions that span them, and
//     has reported this while all in-sync replicas are live. It reports when batch 1 and every batch
//     with such a transaction are committed. The tail alone does not reveal these transactions.
//  L. A node that leaves the in-sync set of one slot drops its tail for that slot only.
//  M. A node discards a held reply that read both slots when it learns that they have parted, or
//     when it skips a map. The read then runs again.
//  N. The first takeover after the upgrade merges all old in-flight records into batch 1.
//  O. A read that touches an old in-flight record does not run until that record has left the tail.
//     Old records arrive in any order, so a store that has some may be the state after no history.
//
// The invariant is strict serializability. The transactions that clients have observed, the held
// read once it is answered, and single-key reads of valid records at every step must fit into one
// order that respects real time. This rules out stale reads, lost writes and half a transaction.
//
// Three nodes store one key in each slot. They run TRANSACTIONS transactions and one read of both
// keys. Up to EPOCHS maps take nodes down, bring them up, drop them and move primaries. Messages are
// facts that stay true, but a replica gets only the newest VAL. Writes are durable at once, and
// there are no learners or deletes.
//
// With UPGRADE, epoch 1 runs the per-key protocol that wrote the oldest stores, and map 2 starts the shards.
// Map 2 can come at any step, so the first takeover meets every state that epoch 1 can leave. The
// slots then stay together.
//
// To search less, WRITES1 and WRITES2 fix the sets of keys that the two transactions write, and
// NO_HELD_READ leaves out the read of both keys.
//
// Without M, a replica could hold a reply with an uncommitted `a` and the old `b` while the slots
// part. A client could then see a new `b` and the old `a` elsewhere before that reply is sent, and
// no serial order would explain both. Without O, a replica that has received T2 but not the earlier
// T1 under the per-key protocol could hold a reply that shows only T2, and the first batch would
// release it.
//
// Each mutant removes one clause:
//  - part-by-tail: The primary remembers which batches have a transaction on both slots. The mutant
//    instead looks for two uncommitted records with the same version (K).
//  - part-adopted: The slots get separate replica sets only after the writes recovered from earlier
//    epochs are committed (K).
//  - part-beside-down: The primary allows the slots to get separate replica sets only while all
//    replicas are up (K).
//  - drop-whole-tail: A node that stops replicating one slot keeps its uncommitted records of the
//    other slot (L).
//  - hold-across-parting: A waiting reply to a read of both slots is discarded when the slots get
//    separate replica sets (M).
//  - forget-old-flights: The first primary after the upgrade collects the uncommitted records of
//    the per-key protocol (N).
//  - read-old-flights: A read of an uncommitted record of the per-key protocol waits before it runs
//    (O).
//  - read-after-takeover: A read of an uncommitted record of the per-key protocol waits until that
//    record is committed. In the mutant, the read waits only until the replica has received the new
//    epoch's first batch (O).
//
// Each witness shows that an event is reachable:
//  - rejoined: A transaction on both slots commits after they have parted and rejoined.
//  - upgraded: A new primary recovers a record that the per-key protocol left uncommitted, commits
//    a new batch, and answers a waiting read.

#ifndef EPOCHS
#define EPOCHS 2
#endif
#ifndef TRANSACTIONS
#define TRANSACTIONS 2
#endif
#ifdef WRITES1
#define MAY_WRITE(keys) ((keys) == (count == 0 -> WRITES1 : WRITES2))
#else
#define MAY_WRITE(keys) true
#endif

#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)
#define KEY(row, k) ((row) * 2 + (k))
#define BOTH 3
#define READ (TRANSACTIONS + 1) // the held read is numbered after the transactions

// Node n runs the step, and s is the first slot of a shard.
#define MINE map[epoch[n]]
#define NEWEST map[newest]
#define NEXT map[newest + 1]
#define IS_ONE_SHARD(m) (m.in_sync[0] == m.in_sync[1] && m.primary[0] == m.primary[1])
#define SHARD(k) (IS_ONE_SHARD(MINE) -> 0 : (k))
#define LEADS(s) (!IS_OLD(epoch[n]) && SHARD(s) == (s) && MINE.primary[s] == n)
#define FOLLOWS(s) (!IS_OLD(epoch[n]) && HAS(MINE.in_sync[s], n) && MINE.primary[s] != n)
#define SERVES(node, k) (!HAS(fenced, node) && HAS(map[epoch[node]].in_sync[k], node))
#define ALL_LIVE(s) ((MINE.in_sync[s] & ~MINE.live) == 0)
#define TAIL_KEYS ((tail[KEY(n, 0)] != 0) | (tail[KEY(n, 1)] != 0) << 1)
#define SPANS(op) ((reads[op] | writes[op]) == BOTH)

#ifdef UPGRADE
#define IS_OLD(e) ((e) == 1)
#else
#define IS_OLD(e) false
#endif
#define IS_OLD_FLIGHT(k) (tail[KEY(n, k)] != 0 && IS_OLD(version[record[KEY(n, k)]] / 4))

#if defined(MUTANT_PART_BY_TAIL)
#define IS_DRAINED (MINE.committed[0] != 0 && (TAIL_KEYS != BOTH || record[KEY(n, 0)] != record[KEY(n, 1)]))
#elif defined(MUTANT_PART_ADOPTED)
#define IS_DRAINED (MINE.committed[0] >= MINE.spanning)
#else
#define IS_DRAINED (MINE.committed[0] != 0 && MINE.committed[0] >= MINE.spanning)
#endif
#ifdef MUTANT_PART_BESIDE_DOWN
#define MAY_REPORT LEADS(0)
#else
#define MAY_REPORT CAN_ORDER_IN(0)
#endif
#ifdef MUTANT_DROP_WHOLE_TAIL
#define KEEPS_TAIL(k) HAS(NEWEST.in_sync[0] & NEWEST.in_sync[1], n)
#else
#define KEEPS_TAIL(k) HAS(NEWEST.in_sync[k], n)
#endif
#ifdef MUTANT_HOLD_ACROSS_PARTING
#define STAYED_TOGETHER true
#else
#define STAYED_TOGETHER (NEWEST.together && newest == epoch[n] + 1)
#endif
#ifdef MUTANT_FORGET_OLD_FLIGHTS
#define REPORTS_TAIL (!IS_OLD(epoch[n]))
#else
#define REPORTS_TAIL true
#endif
#if defined(MUTANT_READ_OLD_FLIGHTS)
#define MAY_READ true
#elif defined(MUTANT_READ_AFTER_TAKEOVER)
#define MAY_READ (applied[KEY(n, 0)] != 0)
#else
#define MAY_READ (!IS_OLD_FLIGHT(0) && !IS_OLD_FLIGHT(1))
#endif

// A map and the facts of its epoch. The facts of a shard are stored under its first slot.
typedef Epoch {
    byte live, in_sync[2], primary[2];
    bool together;
    bool drained;   // the primary has reported that the slots may part
    byte spanning;  // the newest batch with a transaction that spans the slots
    byte learned;   // the nodes that have reported their tail
    byte told[6];   // those tails
    byte sealed[2]; // the newest batch, or 0 during the takeover
    byte committed[2];
    byte acked[6];
    byte batch[(TRANSACTIONS + 2) * 2]
}
Epoch map[EPOCHS + 1];
byte newest = 1;

// Nodes. A record is the number of the transaction that wrote it; 0 is the initial value.
byte epoch[3];
byte fenced;
byte record[6];
byte tail[6];    // the batch of a tail entry, or 0
byte applied[6]; // the newest batch of each shard that the node has in its epoch

// The per-key protocol of epoch 1.
byte old_acks[TRANSACTIONS + 1];
byte old_committed;

// The held read.
bool has_read;
byte holder;    // the node that holds the reply, as a set
byte awaits[2]; // the batch for which the reply waits in each slot, or 0

// Transactions and the held read. Each one also reads the keys that it writes.
byte count;
byte reads[READ + 1];
byte writes[READ + 1];
byte version[READ + 1];
byte saw[(READ + 1) * 2]; // the record that it read from each key
byte past[READ + 1];      // the transactions on which it rests, including itself
byte after[READ + 1];     // the operations that clients had observed before it took effect

byte known; // the operations that clients have observed

hidden byte i, k, op, other, e, value, is_over, unplaced, blockers;

// Whether `other` read a key before `op` overwrote it.
#define MISSED_KEY(other, op, k) (HAS(reads[other] & writes[op], k) && version[saw[KEY(other, k)]] < version[op])
#define MISSED(other, op) ((other) != (op) && (MISSED_KEY(other, op, 0) || MISSED_KEY(other, op, 1)))

// Places the observed operations in a serial order, one after another. A cycle leaves some over.
inline check_order()
{
    unplaced = known & ~1;
    for (i : 1 .. READ) {
        for (op : 1 .. READ) {
            if
            :: HAS(unplaced, op) ->
                blockers = after[op] | (past[op] & ~BIT(op));
                for (other : 1 .. READ) { blockers = blockers | (MISSED(other, op) -> BIT(other) : 0) }
                unplaced = unplaced & ~((blockers & unplaced) == 0 -> BIT(op) : 0)
            :: else
            fi
        }
    }
    assert(unplaced == 0)
}

inline observe()
{
    if
    :: holder != 0 && awaits[0] == 0 && awaits[1] == 0 && (holder & fenced) == 0 ->
        known = known | past[READ];
        holder = 0
    :: else
    fi;
    for (i : 0 .. 5) {
        known = known | (tail[i] == 0 && SERVES(i / 2, i % 2) -> past[record[i]] : 0)
    }
    for (i : 0 .. 5) {
        if
        :: tail[i] == 0 && SERVES(i / 2, i % 2) ->
            for (op : 1 .. count) {
                after[op] = (HAS(writes[op], i % 2) && version[record[i]] < version[op] -> known : after[op])
            }
        :: else
        fi
    }
    check_order();
#ifdef WITNESS_REJOINED
    assert(!(newest == 3 && !map[2].together && NEWEST.spanning > 1 && NEWEST.committed[0] >= NEWEST.spanning));
#endif
#ifdef WITNESS_UPGRADED
    assert(!(NEWEST.primary[0] != 0 && NEWEST.batch[KEY(1, 0)] == 1 && NEWEST.committed[0] == 2 &&
             HAS(known, READ)));
#endif
}

// Clears the facts that no later step reads, so that more states are equal.
inline forget()
{
    for (e : 1 .. newest) {
        for (k : 0 .. 1) {
            value = (IS_ONE_SHARD(map[e]) -> 0 : k);
            is_over = (e < newest && epoch[map[e].primary[k]] != e); // the primary has moved on
            for (i : 0 .. 2) {
                map[e].told[KEY(i, k)] = (is_over || map[e].sealed[value] != 0 ->
                                          0 : map[e].told[KEY(i, k)]);
                map[e].acked[KEY(i, k)] = (is_over || map[e].acked[KEY(i, k)] <= map[e].committed[k] ->
                                           0 : map[e].acked[KEY(i, k)])
            }
        }
        if
        :: e < newest && epoch[0] != e && epoch[1] != e && epoch[2] != e ->
            map[e].live = 0; map[e].drained = false; map[e].spanning = 0; map[e].learned = 0;
            for (k : 0 .. 1) {
                map[e].in_sync[k] = 0; map[e].primary[k] = 0; map[e].sealed[k] = 0; map[e].committed[k] = 0
            }
            for (k : 2 .. TRANSACTIONS * 2 + 3) { map[e].batch[k] = 0 }
        :: else
        fi
    }
}

// Records what an operation reads at node n.
inline evaluate(operation, keys)
{
    reads[operation] = keys;
    after[operation] = known;
    past[operation] = BIT(operation);
    for (k : 0 .. 1) {
        saw[KEY(operation, k)] = (HAS(keys, k) -> record[KEY(n, k)] : 0);
        past[operation] = past[operation] | past[saw[KEY(operation, k)]]
    }
}

// Runs the next transaction, and puts its records into the tail as the given batch.
inline execute(number)
{
    count++;
    evaluate(count, read_keys | written_keys);
    writes[count] = written_keys;
    version[count] = epoch[n] * 4 + count;
    for (k : 0 .. 1) {
        if
        :: HAS(written_keys, k) -> record[KEY(n, k)] = count; tail[KEY(n, k)] = number
        :: else
        fi
    }
}

inline acknowledge(s, number)
{
    applied[KEY(n, s)] = number;
    MINE.acked[KEY(n, s)] = number
}

inline order()
{
    value = SHARD(written_keys == 2);
    MINE.sealed[value]++;
    execute(MINE.sealed[value]);
    for (k : 0 .. 1) {
        if
        :: HAS(written_keys, k) -> MINE.batch[KEY(MINE.sealed[value], k)] = count
        :: else
        fi
    }
    MINE.spanning = (SPANS(count) -> MINE.sealed[value] : MINE.spanning);
    acknowledge(value, MINE.sealed[value])
}

inline apply(s)
{
    value = applied[KEY(n, s)] + 1;
    for (k : 0 .. 1) {
        if
        :: SHARD(k) == s && MINE.batch[KEY(value, k)] != 0 ->
            record[KEY(n, k)] = MINE.batch[KEY(value, k)];
            tail[KEY(n, k)] = value
        :: else
        fi
    }
    acknowledge(s, value)
}

inline validate(s)
{
    for (k : 0 .. 1) {
        if
        :: SHARD(k) == s ->
            tail[KEY(n, k)] = (tail[KEY(n, k)] > MINE.committed[s] -> tail[KEY(n, k)] : 0);
            awaits[k] = (HAS(holder, n) && awaits[k] <= MINE.committed[s] -> 0 : awaits[k])
        :: else
        fi
    }
    skip
}

inline commit(s)
{
    MINE.committed[s]++;
    for (k : 0 .. 1) {
        known = known | (SHARD(k) == s -> past[MINE.batch[KEY(MINE.committed[s], k)]] : 0)
    }
    validate(s)
}

inline take_over(s)
{
    MINE.committed[s] = 1;
    for (k : 0 .. 1) {
        for (i : 0 .. 2) {
            value = MINE.told[KEY(i, k)];
            if
            :: SHARD(k) == s && version[value] > version[record[KEY(n, k)]] ->
                record[KEY(n, k)] = value;
                tail[KEY(n, k)] = 1
            :: else
            fi
        }
        if
        :: SHARD(k) == s && tail[KEY(n, k)] != 0 ->
            MINE.batch[KEY(1, k)] = record[KEY(n, k)];
            MINE.committed[s] = 0
        :: else
        fi
    }
    MINE.sealed[s] = 1;
    acknowledge(s, 1)
}

inline learn()
{
    if
    :: HAS(holder, n) && (HAS(fenced, n) || !STAYED_TOGETHER) ->
        holder = 0; awaits[0] = 0; awaits[1] = 0;
        reads[READ] = 0; past[READ] = 0; after[READ] = 0; saw[KEY(READ, 0)] = 0; saw[KEY(READ, 1)] = 0
    :: else
    fi;
    for (k : 0 .. 1) {
        tail[KEY(n, k)] = (KEEPS_TAIL(k) && tail[KEY(n, k)] != 0);
        awaits[k] = (HAS(holder, n) -> awaits[k] != 0 : awaits[k]);
        applied[KEY(n, k)] = 0;
        NEWEST.told[KEY(n, k)] = (REPORTS_TAIL && tail[KEY(n, k)] != 0 -> record[KEY(n, k)] : 0)
    }
    epoch[n] = newest;
    fenced = fenced & ~BIT(n);
    NEWEST.learned = NEWEST.learned | BIT(n)
}

#define HAS_ACKED(node, s) (!HAS(MINE.in_sync[s], node) || MINE.acked[KEY(node, s)] > MINE.committed[s])
#define IS_COMMITTED(k, s) (SHARD(k) == (s) && ((tail[KEY(n, k)] != 0 && tail[KEY(n, k)] <= MINE.committed[s]) || \
                            (HAS(holder, n) && awaits[k] != 0 && awaits[k] <= MINE.committed[s])))

#define SHARD_STEPS(s)                                                                             \
    :: d_step { LEADS(s) && MINE.sealed[s] == 0 && (MINE.in_sync[s] & MINE.live & ~MINE.learned) == 0 -> \
        take_over(s) }                                                                             \
    :: d_step { LEADS(s) && HAS_ACKED(0, s) && HAS_ACKED(1, s) && HAS_ACKED(2, s) -> commit(s) }   \
    :: d_step { FOLLOWS(s) && applied[KEY(n, s)] < MINE.sealed[s] -> apply(s) }                    \
    :: d_step { FOLLOWS(s) && (IS_COMMITTED(0, s) || IS_COMMITTED(1, s)) -> validate(s) }

#define CAN_ORDER_IN(s) (LEADS(s) && MINE.sealed[s] != 0 && ALL_LIVE(s))
#define TRANSACTION(r, w)                                                                          \
    :: d_step { count < TRANSACTIONS && MAY_WRITE(w) &&                                            \
                (IS_OLD(epoch[n]) -> n == 0 && (TAIL_KEYS & ((r) | (w))) == 0 :                    \
                 CAN_ORDER_IN(SHARD((w) == 2)) && (((r) | (w)) != BOTH || (MINE.together && !MINE.drained))) -> \
        read_keys = r; written_keys = w }

// The per-key protocol, with node 0 as the primary. A transaction that reads a key without writing
// it is a barrier.
#define HAS_OLD_FLIGHT(k, tx) (tail[KEY(n, k)] != 0 && record[KEY(n, k)] == (tx))
#define HOLDS_BACK(k, tx)                                                                          \
    (tail[KEY(n, k)] != 0 && record[KEY(n, k)] < (tx) && reads[record[KEY(n, k)]] != writes[record[KEY(n, k)]])

inline old_apply(tx)
{
    for (k : 0 .. 1) {
        if
        :: HAS(writes[tx], k) -> record[KEY(n, k)] = tx; tail[KEY(n, k)] = 1
        :: else
        fi
    }
    old_acks[tx] = old_acks[tx] | BIT(n)
}

inline old_validate(tx)
{
    for (k : 0 .. 1) { tail[KEY(n, k)] = (record[KEY(n, k)] == tx -> 0 : tail[KEY(n, k)]) }
    old_committed = old_committed | BIT(tx);
    known = known | past[tx]
}

#define OLD_STEPS(tx)                                                                              \
    :: d_step { IS_OLD(epoch[n]) && n != 0 && IS_OLD(version[tx] / 4) && !HAS(old_acks[tx], n) ->  \
        old_apply(tx) }                                                                            \
    :: d_step { IS_OLD(epoch[n]) && (HAS_OLD_FLIGHT(0, tx) || HAS_OLD_FLIGHT(1, tx)) &&            \
                (n == 0 -> old_acks[tx] == 6 && !HOLDS_BACK(0, tx) && !HOLDS_BACK(1, tx) :         \
                 HAS(old_committed, tx)) ->                                                        \
        old_validate(tx) }

// Prepares a map that changes one thing about node n. `leaves` and `leads` are sets of slots. Only
// slots that are apart, or may part, change one at a time.
#define NEXT_IN_SYNC(k, leaves) (NEWEST.in_sync[k] & ~(HAS(leaves, k) -> BIT(n) : 0))
#define CHANGE(condition, next_live, leaves, leads)                                                \
    :: d_step { newest < EPOCHS && (condition) &&                                                  \
                ((next_live) & NEXT_IN_SYNC(0, leaves)) != 0 && ((next_live) & NEXT_IN_SYNC(1, leaves)) != 0 -> \
        NEXT.live = next_live; left = leaves; led = leads }
#define MAY_DIFFER (!NEWEST.together || NEWEST.drained)
#define CAN_LEAD(k) HAS(NEWEST.live & NEWEST.in_sync[k], n)

// A slot that loses its primary gets the first live in-sync replica.
inline decide()
{
    for (k : 0 .. 1) {
        NEXT.in_sync[k] = NEXT_IN_SYNC(k, left);
        value = NEXT.live & NEXT.in_sync[k];
        NEXT.primary[k] = (HAS(led, k) -> n : (HAS(value, NEWEST.primary[k]) -> NEWEST.primary[k] :
                           (HAS(value, 0) -> 0 : (HAS(value, 1) -> 1 : 2))))
    }
    NEXT.together = IS_ONE_SHARD(NEXT);
    fenced = fenced | (left != 0 || !HAS(NEXT.live, n) -> BIT(n) : 0);
    newest++
}

proctype node_process(byte n)
{
    byte read_keys, written_keys, left, led;

    do
    :: atomic {
        if
        :: d_step { epoch[n] < newest && HAS(NEWEST.live & (NEWEST.in_sync[0] | NEWEST.in_sync[1]), n) ->
            learn() }
        SHARD_STEPS(0)
#ifdef UPGRADE
        OLD_STEPS(1)
        OLD_STEPS(2)
#else
        SHARD_STEPS(1)
        :: d_step { newest < EPOCHS && MAY_REPORT && MINE.together && !MINE.drained && IS_DRAINED ->
            MINE.drained = true }
#endif
        :: if
            TRANSACTION(0, 1)
            TRANSACTION(0, 2)
            TRANSACTION(0, BOTH)
#ifdef UPGRADE
            TRANSACTION(2, 1)
#endif
            fi;
            d_step {
                if
                :: IS_OLD(epoch[n]) -> execute(1)
                :: else -> order()
                fi;
                skip
            }
#ifndef NO_HELD_READ
        :: d_step { !has_read && !IS_OLD(epoch[n]) && MINE.together && SERVES(n, 0) && TAIL_KEYS != 0 && MAY_READ ->
            evaluate(READ, BOTH);
            has_read = true;
            holder = BIT(n);
            awaits[0] = tail[KEY(n, 0)];
            awaits[1] = tail[KEY(n, 1)] }
#endif
        :: if
            CHANGE(true, NEWEST.live ^ BIT(n), 0, 0)
            CHANGE(HAS(NEWEST.in_sync[0] & NEWEST.in_sync[1], n), NEWEST.live, BOTH, 0)
            CHANGE(CAN_LEAD(0) && CAN_LEAD(1), NEWEST.live, 0, BOTH)
#ifndef UPGRADE
            CHANGE(MAY_DIFFER && HAS(NEWEST.in_sync[0], n), NEWEST.live, 1, 0)
            CHANGE(!NEWEST.together && HAS(NEWEST.in_sync[1], n), NEWEST.live, 2, 0)
            CHANGE(MAY_DIFFER && CAN_LEAD(0) && NEWEST.primary[0] != n, NEWEST.live, 0, 1)
            CHANGE(!NEWEST.together && CAN_LEAD(1) && NEWEST.primary[1] != n, NEWEST.live, 0, 2)
#endif
            fi;
            d_step { decide() }
        fi;

        d_step {
            read_keys = 0; written_keys = 0; left = 0; led = 0;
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
        map[1].together = true;
        map[1].sealed[0] = 1;
        map[1].committed[0] = 1;
        for (k : 0 .. 1) { map[1].in_sync[k] = 7 }
        for (i : 0 .. 2) { epoch[i] = 1; applied[KEY(i, 0)] = 1 }
        past[0] = 1;
        known = 1;
        run node_process(0);
        run node_process(1);
        run node_process(2)
    }
}
