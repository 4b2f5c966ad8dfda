// Stored replies: a gateway retries or cancels a pop across failovers.
//
// One shard follows rules A to G of shard.pml. That model shows that a store is always the state
// after some transaction, so a store is a single value here. The model adds these rules:
//  P. The reply to a write is stored in the same batch as the write. A retry or a cancellation that
//     finds the stored reply returns it when that batch is committed.
//  Q. A retry that finds no stored reply runs the request. A cancellation that finds none answers
//     "nothing was done". Both wait until every in-sync replica is live, because a replica that is
//     down may have the first attempt.
//  R. A primary accepts a request only in the epoch in which it was sent. Within an epoch, it refuses
//     to run a request that it has run, has cancelled, or knows to be finished. Refusing the numbers
//     below the gateway's lowest open request is not enough, because an older request may stay open.
//  S. The primary removes a stored reply after the gateway has reported the request as finished.
//
// The model checks three invariants:
//  1. No committed state has run the pop twice.
//  2. If the client gets an element, it is the first one, and every in-sync replica has the pop.
//  3. If the client is told that nothing was done, the pop never commits.
//
// Three nodes store a list of two elements, and a gateway that never fails sends one pop. Up to
// EPOCHS maps take nodes down, bring them up, drop them and move the primary. Messages are facts that
// stay true, so a request may arrive late, twice, or after its own cancellation. Writes are durable
// at once.
//
// Each mutant removes one clause:
//  - no-stored-reply: The reply to a write is stored and replicated in the same batch as the write
//    (P).
//  - early-reply: A stored reply is returned only when it is committed (P).
//  - cancel-beside-down: A primary replies that nothing was done only while all in-sync replicas
//    are up (Q).
//  - forget-cancel: A primary refuses a request that arrives after its cancellation (R).
//  - forget-finished: A primary refuses a retry that arrives after the stored reply was removed
//    (R).
//
// Each witness shows that an event is reachable:
//  - stored-reply: The client gets its element although the first primary has failed and was
//    dropped. The next primary then deletes the stored reply.

#ifndef EPOCHS
#define EPOCHS 3
#endif

#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)

// A store has a version, the number of pops, and the stored reply: the popped element, or 0.
#define STORE(version, pops, reply) ((version) * 16 + (pops) * 4 + (reply))
#define POPS(s) ((s) / 4 % 4)
#define REPLY(s) ((s) % 4)
#define NOTHING_DONE 3

// The gateway's messages.
#define FIRST_ATTEMPT 0
#define RETRY 1
#define CANCEL 2
#define FINISHED 3

// Node n runs the step.
#define MINE map[epoch[n]]
#define NEWEST map[newest]
#define LEADS (MINE.primary == n && MINE.sealed != 0)
#define ALL_LIVE ((MINE.in_sync & ~MINE.live) == 0)
#define RECEIVES(message) (LEADS && HAS(MINE.sent, message))

#ifdef MUTANT_NO_STORED_REPLY
#define STORES_REPLY false
#else
#define STORES_REPLY true
#endif
#ifdef MUTANT_EARLY_REPLY
#define REPLY_IS_COMMITTED true
#else
#define REPLY_IS_COMMITTED (tail[n] == 0)
#endif
#ifdef MUTANT_CANCEL_BESIDE_DOWN
#define MAY_DENY true
#else
#define MAY_DENY ALL_LIVE
#endif
#ifdef MUTANT_FORGET_CANCEL
#define REMEMBERS_CANCEL false
#else
#define REMEMBERS_CANCEL true
#endif
#ifdef MUTANT_FORGET_FINISHED
#define REMEMBERS_FINISHED false
#else
#define REMEMBERS_FINISHED true
#endif

// A map and the facts of its epoch.
typedef Epoch {
    byte live, in_sync, primary;
    byte learned;  // the nodes that have reported their tail
    short told;    // the greatest of those tails
    byte sealed;   // the newest batch, or 0 during the takeover
    byte committed;
    byte acked[3];
    short batch[5];
    byte sent;     // the gateway's messages
    bool refuses   // the primary will not run the request
}
Epoch map[EPOCHS + 1];
byte newest = 1;

// Nodes.
byte epoch[3];
byte fenced;
short store[3];
byte tail[3]; // the newest batch that the node does not know to be committed, or 0

// The gateway.
bool cancelled;
byte replies; // the replies that primaries have sent, as a set
byte outcome; // the reply that the client got, or 0

bool popped; // a state with the pop is committed

hidden byte i, e;

inline observe()
{
    assert(outcome != 2);
    for (i : 0 .. 2) { assert(outcome != 1 || !HAS(NEWEST.in_sync, i) || POPS(store[i]) != 0) }
    assert(outcome != NOTHING_DONE || !popped);
#ifdef WITNESS_STORED_REPLY
    assert(!(outcome == 1 && !HAS(NEWEST.in_sync, 0) && NEWEST.batch[1] / 16 / 8 == 1 &&
             NEWEST.committed == 2 && REPLY(store[NEWEST.primary]) == 0));
#endif

    // Clears the facts that no later step reads, so that more states are equal.
    for (e : 1 .. newest - 1) {
        if
        :: epoch[map[e].primary] != e ->
            map[e].learned = 0; map[e].told = 0; map[e].sent = 0; map[e].refuses = false
        :: else
        fi;
        if
        :: epoch[0] != e && epoch[1] != e && epoch[2] != e ->
            map[e].live = 0; map[e].in_sync = 0; map[e].primary = 0; map[e].sealed = 0; map[e].committed = 0;
            for (i : 0 .. 2) { map[e].acked[i] = 0 }
            for (i : 1 .. 4) { map[e].batch[i] = 0 }
        :: else
        fi
    }
    skip
}

inline apply(number)
{
    store[n] = MINE.batch[number];
    tail[n] = number;
    MINE.acked[n] = number
}

inline order(pops, reply)
{
    MINE.sealed++;
    MINE.batch[MINE.sealed] = STORE(epoch[n] * 8 + MINE.sealed, pops, reply);
    apply(MINE.sealed)
}

inline learn()
{
    epoch[n] = newest;
    fenced = fenced & ~BIT(n);
    tail[n] = (tail[n] != 0);
    NEWEST.told = (tail[n] != 0 && store[n] > NEWEST.told -> store[n] : NEWEST.told);
    NEWEST.learned = NEWEST.learned | BIT(n)
}

inline take_over()
{
    tail[n] = (tail[n] != 0 || MINE.told > store[n]);
    store[n] = (MINE.told > store[n] -> MINE.told : store[n]);
    MINE.batch[1] = store[n];
    MINE.sealed = 1;
    MINE.committed = (tail[n] == 0);
    MINE.acked[n] = 1;
    MINE.told = 0
}

inline commit()
{
    MINE.committed++;
    tail[n] = (tail[n] > MINE.committed -> tail[n] : 0);
    assert(POPS(MINE.batch[MINE.committed]) < 2);
    popped = popped || POPS(MINE.batch[MINE.committed]) != 0
}

#define HAS_ACKED(node) (!HAS(MINE.in_sync, node) || MINE.acked[node] > MINE.committed)

#define MAP_STEP(next_live, next_in_sync, p)                                                       \
    :: d_step { newest < EPOCHS && HAS((next_live) & (next_in_sync), p) ->                         \
        map[newest + 1].live = next_live;                                                          \
        map[newest + 1].in_sync = next_in_sync;                                                    \
        newest++;                                                                                  \
        NEWEST.primary = p;                                                                        \
        fenced = fenced | (7 & ~(NEWEST.live & NEWEST.in_sync)) }

// A map takes a replica down or brings it up, or drops it.
#define MAP_STEPS(p)                                                                               \
    MAP_STEP(NEWEST.live ^ BIT(n), NEWEST.in_sync, p)                                              \
    MAP_STEP(NEWEST.live, NEWEST.in_sync & ~BIT(n), p)

proctype node_process(byte n)
{
    do
    :: atomic {
        if
        :: d_step { epoch[n] < newest && HAS(NEWEST.live & NEWEST.in_sync, n) -> learn() }
        :: d_step { MINE.primary == n && MINE.sealed == 0 && MINE.learned == (MINE.live & MINE.in_sync) ->
            take_over() }
        :: d_step { LEADS && HAS_ACKED(0) && HAS_ACKED(1) && HAS_ACKED(2) -> commit() }
        :: d_step { MINE.acked[n] < MINE.sealed ->
            i = MINE.acked[n] + 1;
            if
            :: i > MINE.committed -> apply(i)
            :: else -> MINE.acked[n] = i // batch 1 was empty
            fi }
        :: d_step { tail[n] != 0 && tail[n] <= MINE.committed -> tail[n] = 0 }

        // The primary runs the pop. Only a retry looks for a stored reply.
        :: d_step { (RECEIVES(FIRST_ATTEMPT) || (RECEIVES(RETRY) && REPLY(store[n]) == 0)) &&
                    ALL_LIVE && !MINE.refuses ->
            MINE.refuses = true;
            i = POPS(store[n]) + 1;
            order(i, i * STORES_REPLY) }
        :: d_step { LEADS && MINE.sent != 0 && outcome == 0 && !HAS(fenced, n) &&
                    REPLY(store[n]) != 0 && REPLY_IS_COMMITTED ->
            replies = replies | BIT(REPLY(store[n])) }
        :: d_step { RECEIVES(CANCEL) && outcome == 0 && !HAS(fenced, n) && REPLY(store[n]) == 0 && MAY_DENY ->
            MINE.refuses = MINE.refuses || REMEMBERS_CANCEL;
            replies = replies | BIT(NOTHING_DONE) }
        :: d_step { RECEIVES(FINISHED) && REPLY(store[n]) != 0 && ALL_LIVE ->
            MINE.refuses = MINE.refuses || REMEMBERS_FINISHED;
            order(POPS(store[n]), 0) }

        MAP_STEPS(0)
        MAP_STEPS(1)
        MAP_STEPS(2)
        MAP_STEP(NEWEST.live, NEWEST.in_sync, n)
        fi;
        d_step { observe() }
    }
    od
}

#define SEND(message) NEWEST.sent = NEWEST.sent | BIT(message)
#define RECEIVE(reply) :: d_step { HAS(replies, reply) -> outcome = reply; replies = 0 }

// The gateway sends under the newest map. A message under an older map is one that it sent earlier.
proctype gateway()
{
    do
    :: atomic {
        if
        :: outcome == 0 && !cancelled -> SEND(RETRY)
        :: d_step { outcome == 0 -> cancelled = true; SEND(CANCEL) }
        :: outcome != 0 -> SEND(FINISHED)
        RECEIVE(1)
        RECEIVE(2)
        RECEIVE(NOTHING_DONE)
        fi;
        d_step { observe() }
    }
    od
}

init
{
    atomic {
        map[1].live = 7;
        map[1].in_sync = 7;
        map[1].sealed = 1;
        map[1].committed = 1;
        SEND(FIRST_ATTEMPT);
        for (i : 0 .. 2) { epoch[i] = 1; map[1].acked[i] = 1 }
        run node_process(0);
        run node_process(1);
        run node_process(2);
        run gateway()
    }
}
