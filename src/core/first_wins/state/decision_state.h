// A member's part in the decision log of one first-wins keyspace (rule R31).
#ifndef BRUSIO_CORE_FIRST_WINS_STATE_DECISION_STATE_H
#define BRUSIO_CORE_FIRST_WINS_STATE_DECISION_STATE_H

#include "core/first_wins/state/decision_entry.h"
#include "core/space/decision_batch.h"
#include "model/node_set.h"

#define DECISION_VOTES_MAX (2 * NODES_MAX)
// The index in the vote of a member that has forgotten its last entry (rule R50).
#define DECISION_INDEX_FORGOTTEN UINT64_MAX

struct decision_acceptor {
    bool is_unreadable; // its stored record is damaged, so it must not vote
    struct stamp promised;
    struct stamp accepted; // the ballot of `entry`; zero if there is none
    struct decision_entry entry;
    uint64_t token;     // the fields above are synced when this token is durable
    uint64_t asker;     // the primary that waits for a reply, or 0
    bool reports_entry; // that reply is a promise
};

enum decision_phase {
    DECISION_IDLE,
    DECISION_PREPARING, // `entry` is the newest one that a promise has reported
    DECISION_ACCEPTING,
    DECISION_APPLYING, // `entry` is chosen
    DECISION_READY     // `entry` is applied
};

struct decision_proposer {
    enum decision_phase phase;
    struct stamp ballot;
    uint64_t highest_counter; // of all ballots seen
    struct decision_entry entry;
    struct stamp entry_ballot; // while preparing
    uint64_t source;           // the node that has reported `entry`, or 0
    struct store_set retired;  // the previous entry's old voters
    uint64_t votes[DECISION_VOTES_MAX];
    uint32_t vote_count;
    node_set abstaining; // the members that have reported a forgotten entry in this phase
    uint32_t attempts;   // in this phase
    struct decision_batches batches;
    uint64_t short_pause_ms;  // between rounds while a device empties its queue, or 0
    bool is_awaited;          // a client waits for a write that the current round may miss
    bool has_markers;         // the last batch was one of decision_batch_expire
    struct knowledge settled; // the operations that may become stable
};

struct decision_state {
    uint64_t log_epoch;   // the log that the acceptor and the proposer belong to; 0 before loading
    uint64_t map_epoch;   // of the last map that has woken the proposer
    uint64_t wake_us;     // of the proposer
    uint64_t reminder_us; // when the acceptor next reports a forgotten entry, or 0
    uint64_t ticks_without_progress;
    struct decision_acceptor acceptor;
    struct decision_proposer proposer;
};

#endif
