#include "sim/check/command_history.h"

#include "base/check.h"

#include <stdlib.h>

enum { REPLIES_BYTES_MAX = 1 << 16 };

enum call_outcome { UNKNOWN, REFUSED, COMMITTED };

struct recorded_call {
    struct command_transaction transaction;
    enum call_outcome outcome;
    // The greatest length of the journal (the log of committed writes) that any reply had reported
    // when this transaction was sent.
    uint32_t position_at_start;
    // If the transaction committed: the journal length and the replies that it returned.
    uint32_t position;
    struct buf replies;
};

struct command_history {
    struct recorded_call *entries;
    uint32_t count;
    uint32_t capacity;
    uint32_t position; // the greatest journal length that any reply has reported
};

struct command_history *command_history_new(void)
{
    return memory_zeroed(1, sizeof(struct command_history));
}

void command_history_free(struct command_history *history)
{
    for (uint32_t i = 0; i < history->count; i++)
        buf_release(&history->entries[i].replies);
    free(history->entries);
    free(history);
}

uint32_t command_history_begin(struct command_history *history,
                               const struct command_transaction *transaction)
{
    if (history->count == history->capacity) {
        history->capacity = 2 * history->capacity + 1;
        history->entries =
            memory_resize(history->entries, history->capacity * sizeof *history->entries);
    }
    struct recorded_call *entry = &history->entries[history->count];
    *entry =
        (struct recorded_call){.transaction = *transaction, .position_at_start = history->position};
    buf_init(&entry->replies, REPLIES_BYTES_MAX);
    return history->count++;
}

void command_history_refuse(struct command_history *history, uint32_t number)
{
    history->entries[number].outcome = REFUSED;
}

void command_history_commit(struct command_history *history, uint32_t number, uint32_t position,
                            struct slice replies)
{
    struct recorded_call *entry = &history->entries[number];
    entry->outcome = COMMITTED;
    entry->position = position;
    buf_append_slice(&entry->replies, replies);
    if (position > history->position)
        history->position = position;
}

// --- the check

struct replay {
    const struct command_history *history;
    uint32_t length;     // number of entries in the journal, the log of committed writes
    uint32_t *positions; // by transaction: its position in the journal, from 1; 0 if it is absent
    struct command_model *states; // `states[n]`: the model's keys after the first n writes
    struct buf expected;
    struct errmsg *anomaly;
};

// Runs a transaction on the naive model of Redis, and leaves its predicted replies in
// `replay->expected`.
static void predict(struct replay *replay, const struct recorded_call *entry,
                    struct command_model *model)
{
    buf_clear(&replay->expected);
    for (unsigned i = 0; i < entry->transaction.step_count; i++)
        command_model_apply(model, &entry->transaction.steps[i], &replay->expected);
}

static enum err replay_entry(struct replay *replay, uint32_t position, uint32_t number)
{
    if (number >= replay->history->count)
        return errmsg_set(replay->anomaly, ERR_MISMATCH, "T%u took effect but was never sent",
                          number);
    const struct recorded_call *entry = &replay->history->entries[number];
    if (replay->positions[number] != 0)
        return errmsg_set(replay->anomaly, ERR_MISMATCH, "T%u took effect twice", number);
    if (entry->outcome == REFUSED)
        return errmsg_set(replay->anomaly, ERR_MISMATCH, "T%u was refused but took effect", number);
    if (position <= entry->position_at_start)
        return errmsg_set(replay->anomaly, ERR_MISMATCH,
                          "T%u precedes a transaction that had ended before it began", number);
    struct command_model *state = &replay->states[position];
    *state = replay->states[position - 1];
    replay->positions[number] = position;
    predict(replay, entry, state);
    return ERR_OK;
}

static enum err check_reply(struct replay *replay, uint32_t number)
{
    const struct recorded_call *entry = &replay->history->entries[number];
    bool writes = entry->transaction.writes;
    if (writes && replay->positions[number] == 0)
        return errmsg_set(replay->anomaly, ERR_MISMATCH, "T%u was acknowledged but is lost",
                          number);
    if (writes ? replay->positions[number] != entry->position : entry->position > replay->length)
        return errmsg_set(replay->anomaly, ERR_MISMATCH, "T%u saw a state that never committed",
                          number);
    if (entry->position < entry->position_at_start)
        return errmsg_set(replay->anomaly, ERR_MISMATCH, "T%u is a stale read", number);
    struct command_model model = replay->states[entry->position - writes];
    predict(replay, entry, &model);
    struct slice actual = buf_slice(&entry->replies);
    struct slice expected = buf_slice(&replay->expected);
    if (slice_equal(actual, expected))
        return ERR_OK;
    return errmsg_set(replay->anomaly, ERR_MISMATCH, "T%u returned [%.*s] instead of [%.*s]",
                      number, (int)actual.length,
                      actual.length > 0 ? (const char *)actual.bytes : "", (int)expected.length,
                      expected.length > 0 ? (const char *)expected.bytes : "");
}

enum err command_history_check(const struct command_history *history, struct slice journal,
                               struct errmsg *anomaly)
{
    struct cursor in = cursor_of(journal);
    struct replay replay = {.history = history,
                            .length = (uint32_t)(journal.length / COMMAND_JOURNAL_ENTRY_BYTES),
                            .anomaly = anomaly};
    enum err error = ERR_OK;
    replay.positions = memory_zeroed((size_t)history->count + 1, sizeof *replay.positions);
    replay.states = memory_zeroed((size_t)replay.length + 1, sizeof *replay.states);
    buf_init(&replay.expected, REPLIES_BYTES_MAX);
    for (uint32_t position = 1; position <= replay.length && error == ERR_OK; position++)
        error = replay_entry(&replay, position, cursor_u32_be(&in));
    for (uint32_t number = 0; number < history->count && error == ERR_OK; number++)
        if (history->entries[number].outcome == COMMITTED)
            error = check_reply(&replay, number);
    buf_release(&replay.expected);
    free(replay.states);
    free(replay.positions);
    return error;
}
