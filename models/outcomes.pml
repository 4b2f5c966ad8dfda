// The outcome of a write in a first-wins keyspace (rule R30 of docs/internals/optimistic).
//
// Four puts and deletes of one key are decided in the order of the log, which finality.pml covers.
// Each has seen any earlier put, or no value. At any step, the value can expire, and the sweep can
// remove an expired value. `owner` follows the clients' writes only, and knows nothing of the sweep.
//
// Each mutant removes one clause:
//  - no-marker: The sweep keeps the version of an expired value.
//  - cancel-once: A delete of a key without a value is final.
//  - redundant-delete-applies: Such a delete leaves an expired value that it has not seen.
//  - forget-base: A put of a key without a value must still match its base.

#define WRITES 4

byte owner;  // the last final put, or 0 if a delete that had seen it has become final
byte stored; // the version of the final put or expiry marker in the store, or 0
bool is_expired, is_swept;
byte puts = 1; // one bit for each version that a writer can have seen

#define IS_FREE(version) ((version) == 0 || is_expired)

inline decide()
{
    applies = (base == 0 -> IS_FREE(stored) : base == stored);
#ifdef MUTANT_FORGET_BASE
    applies = applies || IS_FREE(stored);
#endif
#ifdef MUTANT_CANCEL_ONCE
    is_final = applies;
#else
    is_final = applies || (is_delete && IS_FREE(stored));
#endif
#ifdef MUTANT_REDUNDANT_DELETE_APPLIES
    applies = is_final;
#endif
    stored = (applies -> (is_delete -> 0 : write) : stored)
}

inline check()
{
    // A write that has seen the last value wins, whether or not the sweep has run.
    assert(is_final || base != owner);
    // No write replaces a value that it has not seen.
    assert(!is_final || base == owner || IS_FREE(owner));
    // An edit does not bring back a booking that was cancelled or replaced.
    assert(!is_final || is_delete || base == 0 || base == owner);
    // Cancellations do not conflict with each other.
    assert(is_final || !is_delete || !IS_FREE(owner));
#ifdef WITNESS_PAID_AFTER_SWEEP
    assert(!(is_final && !is_delete && base != 0 && is_swept));
#endif
    if
    :: is_final && (!is_delete || base == owner) ->
        owner = (is_delete -> 0 : write);
        is_expired = false;
        is_swept = false
    :: else
    fi
}

active proctype primary()
{
    byte write = 1, base;
    bool is_delete, applies, is_final;
    do
    :: owner != 0 && !is_expired -> is_expired = true
    :: is_expired && !is_swept ->
#ifdef MUTANT_NO_MARKER
        stored = 0;
#endif
        is_swept = true
    :: write <= WRITES ->
        select(base : 0 .. WRITES);
        base = ((puts >> base) & 1 -> base : 0);
        if
        :: base != 0 -> is_delete = true
        :: is_delete = false; puts = puts | (1 << write)
        fi;
        decide();
        check();
        write++
    :: write > WRITES -> break
    od
}
