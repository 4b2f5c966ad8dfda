// Counts the commands of this node's clients that would fail with CROSSSLOT if their keyspace had
// several primaries: atomic commands, scripts and transactions with keys in more than one slot.
//
// The counts cover the last CROSS_SLOT_HOURS full hours and the current one. They are kept in
// memory. Keys that a script uses without declaring them are not seen.
#ifndef BRUSIO_FRONT_RESP_STATS_CROSS_SLOT_H
#define BRUSIO_FRONT_RESP_STATS_CROSS_SLOT_H

#include "core/command/command.h"

enum { CROSS_SLOT_HOURS = 24, CROSS_SLOT_ENTRIES_MAX = 512 };

struct cross_slot_entry {
    const struct command *command;
    uint32_t database;
    uint64_t last_hour;                   // of the latest call
    uint64_t calls[CROSS_SLOT_HOURS + 1]; // a ring of the hours up to `last_hour`
};

// A zeroed struct is empty. When it is full, the entry that was unused for longest is replaced.
struct cross_slot_counts {
    unsigned count;
    struct cross_slot_entry entries[CROSS_SLOT_ENTRIES_MAX];
};

enum slot_spread { SPREAD_NO_KEYS, SPREAD_ONE_SLOT, SPREAD_SEVERAL_SLOTS };

// The slots of a set of keys. A zeroed struct has no keys.
struct key_spread {
    enum slot_spread spread;
    uint16_t slot;
};

// What a client has watched and queued. A zeroed struct is outside a transaction.
struct cross_slot_state {
    bool is_in_multi;
    struct key_spread keys;
};

// Returns false if cross_slot_follow can be skipped, as for most commands.
static inline bool cross_slot_concerns(const struct cross_slot_state *state,
                                       const struct command *command)
{
    return state->is_in_multi || (command->flags & IMMEDIATE) != 0 ||
           command->keys.first != command->keys.last || command->more_keys != NULL;
}

// Follows a client's commands. Returns whether this one needs its keys to have one primary.
// `is_watching` says whether the client has watched keys before the command.
bool cross_slot_follow(struct cross_slot_state *state, const struct command *command,
                       struct arguments arguments, bool is_watching);

void cross_slot_count(struct cross_slot_counts *counts, uint32_t database,
                      const struct command *command, uint64_t now_us);

// Appends the report of SURVEY_CROSS_SLOT (front/entry/survey.h).
void cross_slot_report(const struct cross_slot_counts *counts, uint64_t now_us, struct buf *out);

#endif
