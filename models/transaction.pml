// Transactions on two keys with one primary (rules 41, 42 and 46 of docs/internals/strong.md).
//
// Three replicas run two transactions. Each transaction writes one key, writes both keys, or reads
// one key and writes the other. Up to EPOCHS maps take replicas down, bring them up, drop them from
// the in-sync set and move the primary.
//
// The model checks three properties against a client that reads whatever it can at every step:
//  1. No read is stale.
//  2. Two committed transactions that write the same key are ordered: one saw the other.
//  3. If T1 commits and T2 overwrote a key that T1 had read, no client sees T2 and then misses T1.
//
// As in write.pml, messages are facts that stay true, which covers loss, delay and duplication, and
// a replica serves until a map restricts it. Writes are durable at once. Restarts, joins and
// deletes are covered for one key by write.pml.
//
// OVERLAPPING shortens the search: the first transaction writes both keys and the second writes one.

#ifndef EPOCHS
#define EPOCHS 3
#endif

#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)
#define KEY(node, k) ((node) * 2 + (k))
#define TXN(e, tx) ((e) * 3 + (tx))
#define TOLD(e, node, k) ((e) * 6 + KEY(node, k))

// The keys for which transaction tx is in flight at a node, as a set of bits.
#define IN_FLIGHT(node, tx)                                                                         \
    ((marked[KEY(node, 0)] && record[KEY(node, 0)] == (tx)) |                                       \
     (marked[KEY(node, 1)] && record[KEY(node, 1)] == (tx)) << 1)
#define LEADS(node) (primary[epoch[node]] == (node))
#define ALL_LIVE(e) ((in_sync[e] & ~live[e]) == 0)

// Each mutant removes one clause.
#ifdef MUTANT_NO_BARRIER
#define IS_BARRIER(tx) false
#else
#define IS_BARRIER(tx) ((reads[tx] & ~writes[tx]) != 0)
#endif
#ifdef MUTANT_ADOPT_UNORDERED
#define ADOPTED_IS_BARRIER false
#else
#define ADOPTED_IS_BARRIER true
#endif
#ifdef MUTANT_BESIDE_DOWN
#define MAY_ORDER(e) true
#else
#define MAY_ORDER(e) ALL_LIVE(e)
#endif

// Maps.
byte newest = 1;
byte live[EPOCHS + 1];
byte in_sync[EPOCHS + 1];
byte primary[EPOCHS + 1];

// Replicas. A record is the number of the transaction that wrote it; 0 is the initial value.
byte epoch[3];
byte restricted;
byte record[6];
bool marked[6];

// Facts of each epoch.
bool ready[EPOCHS + 1];        // the primary has finished its takeover
byte learned[EPOCHS + 1];      // the replicas that have learned this map
byte told[(EPOCHS + 1) * 6];   // what they had in flight at that moment
byte sent[(EPOCHS + 1) * 3];   // the keys that the INV of a transaction carries
byte acks[(EPOCHS + 1) * 3];
byte barriers[EPOCHS + 1];
byte committed[EPOCHS + 1];

// Transactions.
byte count;
byte reads[3];
byte writes[3];
byte stamp[3];
byte saw[3];      // the transactions whose records it read or overwrote
byte readers[3];  // the transactions that had read a key before it overwrote the key

// What clients have observed.
byte known;  // the transactions that were acknowledged or read
byte missed; // the transactions that a read missed after it had to see them, if they commit

hidden byte i, k, tx, e;

inline observe()
{
    for (i : 0 .. 2) {
        for (k : 0 .. 1) {
            if
            :: !HAS(restricted, i) && !marked[KEY(i, k)] -> known = known | BIT(record[KEY(i, k)])
            :: else
            fi
        }
    }
    for (i : 0 .. 2) {
        for (k : 0 .. 1) {
            for (tx : 1 .. 2) {
                if
                :: !HAS(restricted, i) && !marked[KEY(i, k)] && HAS(writes[tx], k) &&
                   stamp[record[KEY(i, k)]] < stamp[tx] ->
                    assert(!HAS(known, tx));
                    missed = missed | (HAS(known, 3 - tx) -> readers[3 - tx] & BIT(tx) : 0)
                :: else
                fi
            }
        }
    }
    assert((known & 6) != 6 || (writes[1] & writes[2]) == 0 || HAS(saw[1], 2) || HAS(saw[2], 1));
    assert((known & missed) == 0);
#ifdef WITNESS_BOTH_ADOPTED
    assert(newest == 1 || committed[newest] != 6 || stamp[2] > 8 || !HAS(readers[2], 1));
#endif
}

#define CAN_ORDER(node, r, w)                                                                      \
    (count < 2 && LEADS(node) && ready[epoch[node]] && MAY_ORDER(epoch[node]) &&                   \
     ((marked[KEY(node, 0)] | marked[KEY(node, 1)] << 1) & ((r) | (w))) == 0)

inline order(node, r, w)
{
    reads[count + 1] = r;
    writes[count + 1] = w;
    count++;
    e = epoch[node];
    stamp[count] = e * 4 + count;
    for (k : 0 .. 1) {
        saw[count] = saw[count] | (HAS(reads[count] | writes[count], k) -> BIT(record[KEY(node, k)]) : 0);
        if
        :: HAS(writes[count], k) -> record[KEY(node, k)] = count; marked[KEY(node, k)] = true
        :: else
        fi
    }
    // The second transaction may have been ordered by a deposed primary, so either can be first.
    if
    :: count == 2 ->
        tx = (stamp[1] < stamp[2] -> 1 : 2);
        readers[3 - tx] = ((reads[tx] & writes[3 - tx]) != 0 -> BIT(tx) : 0)
    :: else
    fi;
    sent[TXN(e, count)] = writes[count];
    barriers[e] = barriers[e] | (IS_BARRIER(count) -> BIT(count) : 0)
}

// A replica takes those of `keys` for which it has no greater record.
inline take(node, txn, keys)
{
    for (k : 0 .. 1) {
        if
        :: HAS(keys, k) && stamp[txn] > stamp[record[KEY(node, k)]] ->
            record[KEY(node, k)] = txn;
            marked[KEY(node, k)] = true
        :: else
        fi
    }
}

inline validate(node, txn)
{
    for (k : 0 .. 1) {
        marked[KEY(node, k)] = marked[KEY(node, k)] && record[KEY(node, k)] != txn
    }
}

inline learn(node)
{
    epoch[node] = newest;
    restricted = restricted & ~BIT(node);
    learned[newest] = learned[newest] | BIT(node);
    for (k : 0 .. 1) {
        told[TOLD(newest, node, k)] = (marked[KEY(node, k)] -> record[KEY(node, k)] : 0)
    }
}

inline take_over(node)
{
    e = epoch[node];
    for (i : 0 .. 2) {
        for (tx : 1 .. 2) {
            take(node, tx, ((told[TOLD(e, i, 0)] == tx) | (told[TOLD(e, i, 1)] == tx) << 1))
        }
    }
    for (tx : 1 .. 2) {
        sent[TXN(e, tx)] = IN_FLIGHT(node, tx);
        barriers[e] = barriers[e] | (ADOPTED_IS_BARRIER && sent[TXN(e, tx)] != 0 -> BIT(tx) : 0)
    }
    ready[e] = true
}

#define CAN_COMMIT(node, tx)                                                                        \
    (LEADS(node) && ready[epoch[node]] && IN_FLIGHT(node, tx) != 0 &&                               \
     (in_sync[epoch[node]] & ~(acks[TXN(epoch[node], tx)] | BIT(node))) == 0 &&                     \
     !(HAS(barriers[epoch[node]], 3 - (tx)) && IN_FLIGHT(node, 3 - (tx)) != 0 &&                     \
       stamp[3 - (tx)] < stamp[tx]))

#define CAN_TAKE(node, tx)                                                                          \
    (!LEADS(node) && sent[TXN(epoch[node], tx)] != 0 && !HAS(acks[TXN(epoch[node], tx)], node))

#define TRANSACTION_STEPS(node, tx)                                                                 \
    :: d_step { CAN_TAKE(node, tx) ->                                                               \
        take(node, tx, sent[TXN(epoch[node], tx)]);                                                  \
        acks[TXN(epoch[node], tx)] = acks[TXN(epoch[node], tx)] | BIT(node);                         \
        observe() }                                                                                \
    :: d_step { CAN_COMMIT(node, tx) ->                                                             \
        committed[epoch[node]] = committed[epoch[node]] | BIT(tx);                                  \
        known = known | BIT(tx);                                                                    \
        validate(node, tx);                                                                         \
        observe() }                                                                                \
    :: d_step { HAS(committed[epoch[node]], tx) && IN_FLIGHT(node, tx) != 0 ->                       \
        validate(node, tx);                                                                         \
        observe() }

#define ORDER_STEP(node, r, w) :: d_step { CAN_ORDER(node, r, w) -> order(node, r, w); observe() }

#define MAP_STEP(next_live, next_in_sync, p)                                                       \
    :: d_step { newest < EPOCHS && HAS((next_live) & (next_in_sync), p) ->                         \
        live[newest + 1] = next_live;                                                              \
        in_sync[newest + 1] = next_in_sync;                                                        \
        newest++;                                                                                  \
        primary[newest] = p;                                                                       \
        restricted = restricted | (7 & ~(live[newest] & in_sync[newest])) }

// A map takes a replica down or brings it up, drops it, or changes only the primary.
#define MAP_STEPS(node, p)                                                                         \
    MAP_STEP(live[newest] ^ BIT(node), in_sync[newest], p)                                         \
    MAP_STEP(live[newest], in_sync[newest] & ~BIT(node), p)

proctype replica(byte n)
{
    do
#ifdef OVERLAPPING
    ORDER_STEP(n, 0, (count == 0 -> 3 : 1))
#else
    ORDER_STEP(n, 0, 1)
    ORDER_STEP(n, 0, 3)
    ORDER_STEP(n, 1, 2)
    ORDER_STEP(n, 2, 1)
#endif
    TRANSACTION_STEPS(n, 1)
    TRANSACTION_STEPS(n, 2)
    :: d_step { epoch[n] < newest && HAS(live[newest] & in_sync[newest], n) -> learn(n); observe() }
    :: d_step { LEADS(n) && !ready[epoch[n]] &&
                learned[epoch[n]] == (live[epoch[n]] & in_sync[epoch[n]]) ->
        take_over(n);
        observe() }
    MAP_STEPS(n, 0)
    MAP_STEPS(n, 1)
    MAP_STEPS(n, 2)
    MAP_STEP(live[newest], in_sync[newest], n)
    od
}

init
{
    atomic {
        live[1] = 7;
        in_sync[1] = 7;
        ready[1] = true;
        known = 1;
        for (i : 0 .. 2) { epoch[i] = 1 }
        run replica(0);
        run replica(1);
        run replica(2)
    }
}
