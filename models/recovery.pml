// The rules that keep an acknowledged write recoverable (rules 27 and 53 of docs/internals/strong).
//
// The model has one slot and three replicas. Replication and consensus are single steps, because
// shard.pml and map.pml check them. A replica's data is the set of writes that it has.
//
// By default, min_in_sync is 2, and replicas go down, return, leave the in-sync set and catch up.
// Whichever disk is destroyed, an in-sync replica with every acknowledged write must remain.
//
// With ROLLBACK, node 0 stands for a quorum, whose store is copied and later rolled back while node 2
// is down. Node 2 must never lose an acknowledged write, and must halt only after a rollback.
//
// Each mutant removes one clause:
//  - shrink-below-minimum: No shrink leaves fewer than min_in_sync replicas (rule 27).
//  - adopt-any-map: A node halts instead of adopting a map that proves a missed rollback (rule 53).
//
// Each witness shows that an event is reachable:
//  - replaced: Writes continue without a replica.
//  - halted: The intact node halts.

#define WRITES 3
#define RESTARTS 3
#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))
#define LACKS(node) (HAS(in_sync, node) && (acknowledged & ~data[node]) != 0)

#ifdef MUTANT_SHRINK_BELOW_MINIMUM
#define MAY_SHRINK ((in_sync & live) != 0)
#else
#define MAY_SHRINK (COUNT(in_sync & live) >= 2)
#endif
#ifdef MUTANT_ADOPT_ANY_MAP
#define IS_PROOF(i) false
#else
#define IS_PROOF(i) (origin[i] < watermark && watermark < started[i])
#endif

byte data[3];
byte written;
byte acknowledged;
byte in_sync = 7;
byte live = 7;

#ifndef ROLLBACK

byte pending; // the write in flight, as a bit

active proctype cluster()
{
    byte i;
    byte node;
end:
    do
    :: atomic {
        select (node : 0 .. 2);
        if
        :: live = live ^ BIT(node)
        :: pending == 0 && written < WRITES && (in_sync & ~live) == 0 && COUNT(in_sync) >= 2 ->
            pending = BIT(written);
            written++
        :: HAS(in_sync & live, node) -> data[node] = data[node] | pending
        :: pending != 0 && (in_sync & ~live) == 0 ->
            for (i : 0 .. 2) {
                data[i] = data[i] | (HAS(in_sync, i) -> pending : 0)
            }
            acknowledged = acknowledged | (COUNT(in_sync) >= 2 -> pending : 0);
            pending = 0
        :: MAY_SHRINK -> in_sync = in_sync & live
        :: HAS(live & ~in_sync, node) && (in_sync & live) != 0 ->
            i = (HAS(in_sync & live, 0) -> 0 : (HAS(in_sync & live, 1) -> 1 : 2));
            data[node] = data[i];
            in_sync = in_sync | BIT(node)
        fi;
        assert(COUNT(in_sync) >= 2 && !LACKS(0) && !LACKS(1) && !LACKS(2));
#ifdef WITNESS_REPLACED
        assert(acknowledged != 3 || in_sync != 6 || data[0] != 1);
#endif
        i = 0;
        node = 0
    }
    od
}

#else

// A position is 8 * incarnation + token.
byte position = 8;
byte watermark = 8; // the position of node 0 that node 2 remembers
byte restarts;
byte origin[RESTARTS]; // in the map of node 0
byte started[RESTARTS];
byte copy_position;
byte copy_data;
byte copy_restarts;
byte incarnation = 1; // follows the wall clock, so a rollback does not lower it
bool is_rolled_back;
bool is_halted;

active proctype cluster()
{
    byte i;
end:
    do
    :: atomic {
        !is_halted ->
        if
        :: written < WRITES ->
            position = (position / 8 == incarnation -> position + 1 : 8 * incarnation + 1);
            data[0] = data[0] | BIT(written);
            if
            :: HAS(live, 2) ->
                data[2] = data[0];
                watermark = position;
                acknowledged = acknowledged | BIT(written)
            :: else
            fi;
            written++
        :: copy_position == 0 ->
            copy_position = position;
            copy_data = data[0];
            copy_restarts = restarts
        :: HAS(live, 2) -> live = 3
        :: incarnation <= RESTARTS ->
            if
            :: copy_position != 0 && !HAS(live, 2) ->
                position = copy_position;
                data[0] = copy_data;
                restarts = copy_restarts;
                is_rolled_back = true
            :: skip
            fi;
            incarnation++;
            origin[restarts] = position;
            started[restarts] = 8 * incarnation;
            restarts++
        :: !HAS(live, 2) ->
            for (i : 0 .. RESTARTS - 1) {
                is_halted = is_halted || (i < restarts && IS_PROOF(i))
            }
            i = 0;
            if
            :: !is_halted ->
                live = 7;
                data[2] = data[0];
                watermark = position
            :: else
            fi
        fi;
        assert((acknowledged & ~data[2]) == 0 && (is_rolled_back || !is_halted));
#ifdef WITNESS_HALTED
        assert(!is_halted);
#endif
    }
    od
}

#endif
