// Transactions in a first-wins keyspace (rules R41 and R42 of docs/internals/optimistic).
//
// Anna has seat 0 of three. Writers that have seen any earlier state move her booking, or sell a
// seat to Bruno. The primary decides each write in a batch of its own; finality.pml covers the log.
// A peer receives the final values and the checkpoints in any order, and never gets some of those
// that were superseded. In every state, both must show Anna on exactly one seat.
//
// Each mutant removes one clause:
//  - separate-parts: The parts of a transaction have one outcome.
//  - redundant-move: A delete beside a put must match its base.
//  - no-checkpoint: Decisions are hidden until a checkpoint is complete.
//  - early-checkpoint: That checkpoint must name all hidden decisions.
//  - no-retention: A value that a hidden decision supersedes is retained.

#define SEATS 3
#define BATCHES 3
#define FREE 0
#define ANNA 1
#define BRUNO 2
#define AT(batch, seat) ((batch) * SEATS + (seat))

// The primary's state after each batch. A version is the batch that wrote the seat.
byte holder[AT(BATCHES + 1, 0)], version[AT(BATCHES + 1, 0)];
byte last;

// The peer. It knows an operation if it has that one or a later one of the same key.
byte stored[SEATS], shown[SEATS];
byte checkpoint, visible;

#define MATCHES(seat) (holder[AT(seen, seat)] == FREE -> holder[AT(last, seat)] == FREE : \
                       version[AT(seen, seat)] == version[AT(last, seat)])
#define IS_ANNA(batch, seat) (holder[AT(batch, seat)] == ANNA)
#define HAS_ALL(seat) (stored[seat] >= version[AT(checkpoint, seat)])

inline write(seat, value)
{
    holder[AT(last, seat)] = value;
    version[AT(last, seat)] = last
}

inline decide()
{
    from = (IS_ANNA(seen, 0) -> 0 : (IS_ANNA(seen, 1) -> 1 : 2));
    puts = MATCHES(to);
    deletes = customer == ANNA && MATCHES(from);
#if defined(MUTANT_REDUNDANT_MOVE)
    puts = puts && (customer == BRUNO || deletes || holder[AT(last, from)] == FREE);
    deletes = deletes && puts;
#elif !defined(MUTANT_SEPARATE_PARTS)
    puts = puts && (customer == BRUNO || deletes);
    deletes = deletes && puts;
#endif
    last++;
    for (i : 0 .. SEATS - 1) {
        holder[AT(last, i)] = holder[AT(last - 1, i)];
        version[AT(last, i)] = version[AT(last - 1, i)]
    }
    if
    :: deletes -> write(from, FREE)
    :: else
    fi;
    if
    :: puts -> write(to, customer)
    :: else
    fi;
    assert(IS_ANNA(last, 0) + IS_ANNA(last, 1) + IS_ANNA(last, 2) == 1)
}

inline advance()
{
    is_whole = HAS_ALL(0) && HAS_ALL(1) && HAS_ALL(2);
#ifndef MUTANT_EARLY_CHECKPOINT
    is_whole = is_whole && stored[0] <= checkpoint && stored[1] <= checkpoint && stored[2] <= checkpoint;
#endif
#ifdef MUTANT_NO_CHECKPOINT
    is_whole = true;
#endif
#ifdef WITNESS_SKIPPED_BATCH
    assert(!(is_whole && visible == 0 && checkpoint == BATCHES && stored[0] == BATCHES));
#endif
    visible = (is_whole -> checkpoint : visible);
    for (i : 0 .. SEATS - 1) {
        shown[i] = (is_whole -> holder[AT(stored[i], i)] : shown[i]);
#ifdef MUTANT_NO_RETENTION
        shown[i] = (stored[i] > visible -> FREE : shown[i]);
#endif
        assert(shown[i] == holder[AT(visible, i)])
    }
}

active proctype system()
{
    byte seen, from, to, customer, i;
    bool puts, deletes, is_whole;
    holder[0] = ANNA;
    shown[0] = ANNA;
    do
    :: atomic {
        select(seen : 0 .. last);
        select(to : 0 .. SEATS - 1);
        if
        :: last < BATCHES && holder[AT(seen, to)] == FREE ->
            select(customer : ANNA .. BRUNO);
            decide()
        :: version[AT(seen, to)] > stored[to] -> stored[to] = version[AT(seen, to)]
        :: seen > checkpoint -> checkpoint = seen
        :: else
        fi;
        advance();
        seen = 0; from = 0; to = 0; customer = 0; puts = false; deletes = false
    }
    od
}
