// A device's queue of first-wins writes, and a member's backlog (rule R49 of docs/internals/guests.md).
//
// A device makes a chain of writes to one key, each built on the one before. The office can write
// the key once. The decisions are those of the log, which finality.pml covers. Uploads can arrive
// in any order or repeatedly, and the member can drop its backlog at any step. A set of writes has
// one bit for each.
//
// Each mutant removes one clause:
//  - backlog-without-quota: A write from the backlog waits for room on its key.
//  - missing-parent: A member accepts a write only after its parent.
//  - repeat-known: A member skips the writes of a backlog that it has had.
//  - forget-sent: A write that was sent ahead stays in the queue.
//  - admit-hidden: A write stays queued while its decision is hidden.
//
// Each witness shows that an event is reachable:
//  - sent-ahead: The chain becomes final before the device has received a decision.

#define WRITES 4
#define WINDOW 2
#define BACKLOGS 2
#define OFFICE 9

#define BIT(w) (1 << (w))
#define HAS(set, w) (((set) >> (w)) & 1)
#define UP_TO(w) (BIT((w) + 1) - 2)
#define COUNT(set) (HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))
#define FIRST(set) (HAS(set, 1) -> 1 : (HAS(set, 2) -> 2 : (HAS(set, 3) -> 3 : 4)))

// The device. It has the decisions up to `arrived`, and hides those after `visible` (rule R42).
byte made, queue, replica, arrived, visible, sent_backlogs;
// The member and the log.
byte backlog, known, undecided, decided, final, value;
bool has_office_written;

#define IS_HIDDEN(w) ((w) > visible && (w) <= arrived)
#define HAS_ROOM (COUNT(undecided) < WINDOW)
#ifdef MUTANT_MISSING_PARENT
#define HAS_PARENT(w) true
#else
#define HAS_PARENT(w) ((w) == 1 || HAS(known, (w) - 1))
#endif
#ifdef MUTANT_REPEAT_KNOWN
#define IS_KNOWN(w) HAS(undecided, w)
#else
#define IS_KNOWN(w) HAS(known, w)
#endif

inline store(w)
{
    known = known | BIT(w);
    undecided = undecided | BIT(w);
    // A device cannot make a member store more than the window.
    assert(COUNT(undecided) <= WINDOW)
}

inline upload(w)
{
    HAS(replica, w) && !HAS(known, w) && HAS_PARENT(w) && HAS_ROOM -> store(w)
}

inline decide(w)
{
    HAS(undecided, w) && (w) <= decided + 1 ->
    // A write has one outcome, although it can arrive by both ways.
    assert(w == decided + 1);
    undecided = undecided & ~BIT(w);
    decided = w;
    if
    :: value == w - 1 -> value = w; final = final | BIT(w)
    :: else
    fi
}

// The replica keeps no value of a write whose decision it already has.
inline admit()
{
    next = FIRST(queue);
    queue = queue & ~BIT(next);
    replica = replica | (next > arrived -> BIT(next) : 0);
    next = 0
}

inline apply_backlog()
{
    next = FIRST(backlog);
    backlog = backlog & ~BIT(next);
    if
    :: !IS_KNOWN(next) && HAS_PARENT(next) -> store(next)
    :: else
    fi;
    next = 0
}

active proctype system()
{
    byte next;
    do
    :: if
       :: d_step { made < WRITES -> made++; queue = queue | BIT(made) }
       :: d_step {
#ifndef MUTANT_ADMIT_HIDDEN
           !IS_HIDDEN(FIRST(queue)) &&
#endif
           queue != 0 && COUNT(replica) < WINDOW -> admit()
       }
       :: d_step { upload(1) }
       :: d_step { upload(2) }
       :: d_step { upload(3) }
       :: d_step { upload(4) }
       :: d_step {
           queue != 0 && backlog == 0 && sent_backlogs < BACKLOGS ->
           sent_backlogs++;
           backlog = queue;
#ifdef MUTANT_FORGET_SENT
           queue = 0
#endif
       }
       :: d_step {
#ifndef MUTANT_BACKLOG_WITHOUT_QUOTA
           (HAS_ROOM || IS_KNOWN(FIRST(backlog))) &&
#endif
           backlog != 0 -> apply_backlog()
       }
       :: d_step { backlog != 0 -> backlog = 0 }
       :: d_step { decide(1) }
       :: d_step { decide(2) }
       :: d_step { decide(3) }
       :: d_step { decide(4) }
       :: d_step { !has_office_written && decided < WRITES -> has_office_written = true; value = OFFICE }
       :: d_step { arrived < decided -> arrived++ }
       :: d_step { visible < arrived -> visible = arrived; replica = replica & ~UP_TO(visible) }
       :: timeout -> break
       fi;
       // The device shows every write that it has acknowledged, or its outcome.
       assert((queue | replica | UP_TO(visible)) == UP_TO(made));
#ifdef WITNESS_SENT_AHEAD
       assert(final != UP_TO(WRITES) || arrived > 0)
#endif
    od;
    // The queue drains, and only a competing write rejects any of the chain.
    assert(visible == WRITES && queue == 0);
    assert(has_office_written || final == UP_TO(WRITES))
}
