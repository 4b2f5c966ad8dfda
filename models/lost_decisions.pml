// The merge of the devices' lists of lost decisions (rules R45 and R51 of docs/internals/guests.md).
//
// A key has any history of puts and deletes, and the number of a decision stands for its dot. The
// backup, a roaming peer and two devices each have some prefix of it. The operator applies the list
// of one device, and later those of both. Versions may run against the history, because a put
// after a delete need not have seen the deleted value.
//
// With DAMAGE, the member has had the whole history, and has lost the key.
//
// Each mutant removes one clause:
//  - highest-version: A value is obsolete if another device had seen it and does not list it.
//  - restore-known: A decision that the member has had is not restored.
//  - keep-backup: A list names the backup's value if the device had seen its end.
//  - keep-replayed: A later list replaces the value that an earlier one has restored.
//
// Each witness shows that an event is reachable:
//  - overruled: A lower version wins.

#define DECISIONS 4
#define DEVICES 2

#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define VALUE_AT(prefix) (((puts >> (prefix)) & 1) -> (prefix) : 0)
#define VERSION(put) (is_reversed -> DECISIONS + 1 - (put) : (put))

byte puts; // one bit for each decision that is a put
bool is_reversed;
byte backup, prefix[DEVICES];

// The member has the decisions up to `known`. A replayed value has a dot that no device has seen.
byte known, held;
bool is_replayed;
byte lists; // the devices whose lists have arrived

// A list has the device's value unless the backup has it, and names the backup's value if the
// device no longer has that.
#define CLAIM(d) ((d) < lists && prefix[d] > backup -> VALUE_AT(prefix[d]) : 0)
#define NAMES_HELD(d) ((d) < lists && prefix[d] > backup && held == VALUE_AT(backup))
#define HAS_SEEN(d, put) ((d) < lists && (put) > backup && (put) <= prefix[d])
#define HAS_LATER(put) ((HAS_SEEN(0, put) && CLAIM(0) != (put)) || (HAS_SEEN(1, put) && CLAIM(1) != (put)))

inline consider(d)
{
    claim = CLAIM(d);
    if
    :: claim != 0 &&
#ifndef MUTANT_RESTORE_KNOWN
       claim > known &&
#endif
#ifndef MUTANT_HIGHEST_VERSION
       !HAS_LATER(claim) &&
#endif
       (chosen == 0 || VERSION(claim) > VERSION(chosen)) -> chosen = claim
    :: else
    fi;
#ifndef MUTANT_KEEP_BACKUP
    is_removed = is_removed || NAMES_HELD(d);
#endif
#ifndef MUTANT_KEEP_REPLAYED
    is_removed = is_removed || (claim == held && HAS_LATER(held))
#endif
}

inline merge()
{
    chosen = 0;
    is_removed = !is_replayed && HAS_LATER(held);
    consider(0);
    consider(1);
    if
    :: chosen == 0 && is_removed -> held = 0
    :: chosen != 0 && chosen != held && (held == 0 || is_removed) -> held = chosen; is_replayed = true
    :: else
    fi
}

active proctype operator()
{
    byte claim, chosen, newest, choice;
    bool is_removed;
    select(choice : 0 .. 15);
    puts = choice << 1;
    select(choice : 0 .. 1);
    is_reversed = choice;
    select(choice : 0 .. DECISIONS);
    prefix[0] = choice;
    select(choice : 0 .. DECISIONS);
    prefix[1] = choice;
#ifdef DAMAGE
    // A replayed value is no longer lost, so the lists are applied together.
    lists = DEVICES - 1;
#else
    select(backup : 0 .. DECISIONS);
    select(known : backup .. DECISIONS);
    held = VALUE_AT(known);
#endif
    do
    :: lists < DEVICES -> d_step {
        lists++;
        merge();
        // The key has the newest state that anybody had.
        newest = MAX(known, MAX(prefix[0], (lists > 1 -> prefix[1] : 0)));
        assert(held == VALUE_AT(newest));
        // An interrupted replay can be repeated.
        merge();
        assert(held == VALUE_AT(newest));
#ifdef WITNESS_OVERRULED
        assert(!(is_replayed && CLAIM(0) != 0 && held != 0 && VERSION(held) < VERSION(CLAIM(0))))
#endif
    }
    :: else -> break
    od
}
