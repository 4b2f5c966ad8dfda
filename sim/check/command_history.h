// Checks that a history of Redis transactions is strictly serializable, and that each transaction
// took effect at most once.
//
// Every transaction that writes also appends its number to one key, the *journal*. Every
// transaction returns the journal's length. The final journal therefore states the order of all
// writes, including those whose reply was lost, and each read belongs between two of them. The
// checker does not search. It verifies that this order agrees with real time, and that replaying it
// on the model (command_model.h) produces every reply.
#ifndef BRUSIO_SIM_CHECK_COMMAND_HISTORY_H
#define BRUSIO_SIM_CHECK_COMMAND_HISTORY_H

#include "base/err.h"
#include "sim/check/command_model.h"

// Each transaction that writes appends its own number, in big-endian order, to the journal key.
enum { COMMAND_JOURNAL_ENTRY_BYTES = 4, COMMAND_STEPS_MAX = 4 };

struct command_transaction {
    bool writes; // whether the transaction writes, and so appends its number to the journal key
    unsigned step_count;
    struct model_step steps[COMMAND_STEPS_MAX];
};

struct command_history;

// The caller frees the result with command_history_free.
struct command_history *command_history_new(void);
void command_history_free(struct command_history *history);

// Call the begin, refuse and commit functions in the order in which the events occur, because the
// checker takes that order as real time.

// Records that a transaction was sent, and returns its number. Numbers count up from 0. The outcome
// is unknown until command_history_refuse or command_history_commit records it.
uint32_t command_history_begin(struct command_history *history,
                               const struct command_transaction *transaction);
// Records that transaction `number` failed with an error that guarantees that it had no effect.
void command_history_refuse(struct command_history *history, uint32_t number);
// Records that transaction `number` committed. `position` is the number of writes in the journal
// key after the transaction. `replies` is flat text, as command_model.h describes, and is copied.
void command_history_commit(struct command_history *history, uint32_t number, uint32_t position,
                            struct slice replies);

// Checks the history against the final value of the journal key, which lists all committed writes
// in order. Returns ERR_MISMATCH and describes the first anomaly if there is one.
WARN_UNUSED enum err command_history_check(const struct command_history *history,
                                           struct slice journal, struct errmsg *anomaly);

#endif
