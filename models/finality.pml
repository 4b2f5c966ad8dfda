// Final decisions in a first-wins keyspace (rules R30 and R31 of docs/internals/optimistic).
//
// Three writes compete for one key. Writes 1 and 2 have seen no value, and write 3 is built on
// write 1. Node p is the primary with ballot p + 1, and all primaries run at the same time. Each
// can stop at any step, and its messages can be late or lost. Chosen entries spread by gossip in
// any order, which also stands for bundles.
//
// An entry decides one write, or with RECONFIGURE moves the vote from node 0 to node 1.
//
// With ROLLBACK, node 0 forgets all its votes once (rule R50). Its floor is above every ballot that
// any node has promised.
//
// Each mutant removes one clause:
//  - no-quorum: A majority accepts a decision before it spreads.
//  - no-recovery: A new primary first completes the newest accepted entry.
//  - break-promise: A voter refuses lower ballots.
//  - no-catch-up: A primary has all earlier decisions before it decides.
//  - ignore-base: Only a write that has seen the final value replaces it.
//  - child-first: A write waits for the one that it is built on.
//  - new-voters-only: A change of voters needs a majority of the old ones too.
//  - forgetful-promise: The promises of a rolled-back voter count only after it has accepted a new
//    entry.
//  - no-floor: A rolled-back voter refuses all ballots from before the rollback.

#define NODES 3
#ifndef PRIMARIES
#define PRIMARIES 2
#endif
#ifndef ENTRIES
#define ENTRIES 3
#endif

#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) >> (n)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))
#define IS_MAJORITY(set, voters) (2 * COUNT((set) & (voters)) > COUNT(voters))

#ifdef RECONFIGURE
#define FIRST_VOTERS 1
#else
#define FIRST_VOTERS 7
#endif

// A decision is one bit, so that a set of decisions is a byte.
#define FINAL(w) BIT(w)
#define REJECTED(w) BIT((w) + 3)
#define IS_DECIDED(set, w) (((set) & (FINAL(w) | REJECTED(w))) != 0)
#define BASE(w) ((w) == 3 -> 1 : 0)
#define VALUE(set) (HAS(set, 3) -> 3 : (HAS(set, 2) -> 2 : HAS(set, 1)))

typedef Entry {
    byte ballot, index;
    byte before = FIRST_VOTERS, after = FIRST_VOTERS;
    byte earlier; // the decisions of all earlier entries
    byte decision
}

byte promised[NODES];
Entry accepted[NODES];
byte published; // the decisions that some peer can see
byte floor_ballot;

#ifdef MUTANT_FORGETFUL_PROMISE
#define HAS_FORGOTTEN(n) false
#else
#define HAS_FORGOTTEN(n) (n == 0 && accepted[0].ballot < floor_ballot)
#endif

inline copy(to, from)
{
    to.ballot = from.ballot; to.index = from.index; to.before = from.before;
    to.after = from.after; to.earlier = from.earlier; to.decision = from.decision
}

#ifdef MUTANT_NEW_VOTERS_ONLY
#define HAS_QUORUM IS_MAJORITY(votes, entry.after)
#else
#define HAS_QUORUM (IS_MAJORITY(votes, entry.before) && IS_MAJORITY(votes, entry.after))
#endif

inline promise(n)
{
    promised[n] <= ballot && !HAS(votes, n) && !HAS_FORGOTTEN(n) ->
    promised[n] = ballot;
    votes = votes | BIT(n);
#ifndef MUTANT_NO_RECOVERY
    if
    :: accepted[n].ballot > entry.ballot ||
       (accepted[n].ballot == entry.ballot && accepted[n].index > entry.index) ->
        copy(entry, accepted[n])
    :: else
    fi
#endif
}

inline vote(n)
{
#ifndef MUTANT_BREAK_PROMISE
    promised[n] <= ballot &&
#endif
    !HAS(votes, n) ->
    promised[n] = ballot;
    copy(accepted[n], entry);
    votes = votes | BIT(n)
}

inline decide(w)
{
#ifndef MUTANT_CHILD_FIRST
    (w != 3 || IS_DECIDED(known, 1)) &&
#endif
    !IS_DECIDED(known, w) ->
#ifdef MUTANT_IGNORE_BASE
    entry.decision = FINAL(w)
#else
    entry.decision = (VALUE(known) == BASE(w) -> FINAL(w) : REJECTED(w))
#endif
}

inline publish()
{
    published = published | entry.decision;
    // No outcome changes.
    assert((published & (published >> 3) & 14) == 0);
    // Only a write that has seen a final value replaces it.
    assert(!(HAS(published, 1) && HAS(published, 2)));
    // Write 3 has no competitor, so it shares the outcome of the write that it is built on.
    assert(!IS_DECIDED(published, 3) || HAS(published, 3) == HAS(published, 1));
#ifdef WITNESS_FAILOVER
    assert(ballot == 1 || accepted[0].ballot != 1 || entry.decision != FINAL(3))
#endif
#ifdef WITNESS_REGAINED
    assert(floor_ballot != 2 || votes != 3 || entry.decision == 0)
#endif
#ifdef WITNESS_MOVED
    assert(entry.before != 2 || entry.decision != REJECTED(2))
#endif
}

active [PRIMARIES] proctype primary()
{
    byte ballot = _pid + 1, votes, known;
    Entry entry;
end_prepare:
    do
    :: d_step { promise(0) }
    :: d_step { promise(1) }
    :: d_step { promise(2) }
    :: atomic { HAS_QUORUM -> votes = 0; entry.ballot = ballot; break }
    od;
end_accept:
    do
    :: d_step { vote(0) }
    :: d_step { vote(1) }
    :: d_step { vote(2) }
#ifdef MUTANT_NO_QUORUM
    :: atomic { HAS(votes, _pid) ->
#else
    :: atomic { HAS_QUORUM ->
#endif
        publish();
        entry.earlier = entry.earlier | entry.decision;
        known = known | entry.decision;
#ifndef MUTANT_NO_CATCH_UP
        known = known | entry.earlier;
#endif
        // Gossip can also bring the decisions of a newer primary.
        if
        :: known = known | published
        :: skip
        fi;
        entry.before = entry.after;
        entry.decision = 0;
        entry.index++;
        votes = 0;
        if
        :: entry.index > ENTRIES -> break
        :: else
        fi;
        if
        :: decide(1)
        :: decide(2)
        :: decide(3)
#ifdef RECONFIGURE
        :: entry.after = 2
#endif
        :: skip
        fi
    }
    od
}

#ifdef ROLLBACK
#define MAX(a, b) ((a) > (b) -> (a) : (b))

active proctype rollback()
{
    Entry initial;
    d_step {
        floor_ballot = MAX(promised[0], MAX(promised[1], promised[2])) + 1;
        copy(accepted[0], initial);
#ifdef MUTANT_NO_FLOOR
        promised[0] = 0
#else
        promised[0] = floor_ballot
#endif
    }
}
#endif
