// Steps that take longer than the lease (rule 56 of docs/internals/strong).
//
// The model has one key, an old primary that takes long steps, and a follower that can replace it.
// Consensus is a single step, because map.pml checks it. A step reads the clock once, runs the
// requests that had arrived before that reading, and lets their messages out when it ends. BUSY
// messages may be lost, so the failover can happen at any time after the lease has expired.
//
// A read must return a value that was current at some time between its arrival and its reply, and
// an acknowledged write must be on the node that serves from then on.
//
// Each mutant removes one clause:
//  - busy-renews: BUSY does not extend the sender's lease.
//  - read-during-step: A step runs only the requests that arrived before it read the clock.
//  - commit-alone: The batch of a long step needs the acknowledgments of its own epoch (rules 14
//    and 17).
//
// Each witness shows that an event is reachable:
//  - late-reply: A read is answered after the failover.

#define WRITES 3
#define STEPS 3

byte committed; // the number of the newest acknowledged write
byte written;
byte at_old;    // the newest write that each node has
byte at_new;

bool lease = true;   // by the old primary's clock
bool granted = true; // by the voters' clocks
bool replaced;

bool has_read;    // a read waits in the old primary's socket
byte read_floor;  // `committed` when that read arrived
bool is_stepping;

active proctype others()
{
end:
    do
    :: atomic { lease -> lease = false }
    :: atomic { granted && !lease -> granted = false }
    :: atomic { !replaced && !is_stepping -> lease = true; granted = true }
#ifdef MUTANT_BUSY_RENEWS
    :: atomic { is_stepping -> lease = true }
#endif
    :: atomic { !granted && !replaced -> replaced = true }
    :: atomic { replaced && written < WRITES -> written++; at_new = written; committed = written }
    :: atomic { !has_read -> has_read = true; read_floor = committed }
    od
}

active proctype old_primary()
{
    byte steps;
    bool may_serve;
    bool takes_read;
    bool has_batch;
end:
    do
    :: atomic {
        steps < STEPS ->
        steps++;
        is_stepping = true;
        may_serve = lease;
        takes_read = has_read
    }
#ifdef MUTANT_READ_DURING_STEP
    takes_read = has_read;
#endif
    if
    :: atomic {
        may_serve && takes_read ->
        assert(at_old >= read_floor);
#ifdef WITNESS_LATE_REPLY
        assert(!replaced);
#endif
        has_read = false
    }
    :: atomic { may_serve && written < WRITES && !replaced -> written++; at_old = written; has_batch = true }
    :: skip
    fi;
    atomic {
        is_stepping = false;
        // The follower acknowledges only batches of its own epoch (rule 14).
#ifdef MUTANT_COMMIT_ALONE
        committed = (has_batch && at_old > committed -> at_old : committed);
#endif
        if
        :: has_batch && !replaced -> at_new = at_old; committed = at_old
        :: else
        fi;
        has_batch = false;
        assert(at_new >= committed)
    }
    od
}
