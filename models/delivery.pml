// Delivery notes and cancellation (rules 103 and 104 of docs/internals/strong).
//
// A gateway delivers one pending pop, which holds the token of a mutex. The connection can break.
// The gateway can be killed, can lose power, or can be cut off from its peer, which loses its note.
// The pop times out only after the peer has inherited the note and the holder has released the token.
//
// The token is never doubled. It is lost only if the gateway fails before it could withdraw the
// note of a reply that has not arrived. A kill with an intact connection changes nothing.
//
// Each mutant removes one clause:
//  - note-last: The note precedes the last byte of the reply.
//  - keep-note: The note of an unacknowledged reply is withdrawn.
//  - confirm-unused: A note that the exit notice does not count is dropped.
//  - no-cancellation: A push cancels a return that is in doubt.
//
// Each witness shows that an event is reachable:
//  - lost-pop: The token is lost, because the gateway fails before it can withdraw a note.

bool pending = true;
byte tokens;      // in the list
bool is_held;     // by the client
bool was_sent;    // the last byte of the reply is in the socket
bool has_arrived;
bool is_broken;   // the connection
bool has_note;    // at the peer
bool is_used;     // what the exit notice says about that note
bool was_withdrawn;
bool is_cut_off;
bool was_killed;
bool has_failed;

active proctype gateway() provided (!has_failed)
{
#ifdef MUTANT_NOTE_LAST
    atomic { is_used = true; was_sent = true }
    has_note = !is_cut_off;
#else
    has_note = !is_cut_off;
    atomic { is_used = true; was_sent = true }
#endif
end_acknowledgment:
    if
    :: has_arrived -> pending = (pending && is_cut_off)
    :: atomic {
        is_broken && !is_cut_off ->
#ifndef MUTANT_KEEP_NOTE
        has_note = false;
#endif
        was_withdrawn = true
    }
    fi
}

active proctype client()
{
end_reply:
    atomic { was_sent && !is_broken -> has_arrived = true; is_held = true }
end_release:
    atomic {
        !is_cut_off || has_failed ->
        is_held = false;
        tokens++;
#ifndef MUTANT_NO_CANCELLATION
        // The notes of a killed process are complete, and a running gateway confirms its own pops.
        pending = (pending && (!has_failed || was_killed))
#endif
    }
}

active proctype faults()
{
    if
    :: atomic { !has_arrived -> is_broken = true }
    :: skip
    fi;
    if
    :: atomic { was_killed = true; has_failed = true }
    :: atomic { is_broken = (is_broken || !has_arrived); has_failed = true }
    :: atomic { !is_held && tokens == 0 -> is_cut_off = true }
       has_failed = true
    :: skip
    fi
}

active proctype primary()
{
    timeout;
    atomic {
#ifdef MUTANT_CONFIRM_UNUSED
        pending = (pending && !(has_failed && has_note));
#else
        pending = (pending && !(has_failed && has_note && (is_used || !was_killed)));
#endif
        tokens = tokens + pending;
        assert(tokens <= 1);
        assert(tokens == 1 || (has_failed && !was_withdrawn && (is_broken || !was_killed)));
#ifdef WITNESS_LOST_POP
        assert(tokens == 1)
#endif
    }
}
