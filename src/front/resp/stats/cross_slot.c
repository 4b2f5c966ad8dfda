#include "front/resp/stats/cross_slot.h"

#include "model/slot.h"

#define HOUR_US (UINT64_C(3600) * 1000 * 1000)

enum { RING_HOURS = CROSS_SLOT_HOURS + 1 };

static void spread_over_keys(struct key_spread *spread, const struct command *command,
                             struct arguments arguments)
{
    struct key_iterator keys = command_keys(command, arguments);
    struct slice key;
    while (spread->spread != SPREAD_SEVERAL_SLOTS && key_iterator_next(&keys, &key)) {
        uint16_t slot = slot_of_key(key);
        bool is_same = spread->spread == SPREAD_NO_KEYS || slot == spread->slot;
        *spread = (struct key_spread){is_same ? SPREAD_ONE_SLOT : SPREAD_SEVERAL_SLOTS, slot};
    }
}

static struct cross_slot_entry *find_cross_slot_entry(struct cross_slot_counts *counts,
                                                      uint32_t database,
                                                      const struct command *command, uint64_t hour)
{
    struct cross_slot_entry *oldest = &counts->entries[0];
    for (unsigned i = 0; i < counts->count; i++) {
        struct cross_slot_entry *entry = &counts->entries[i];
        if (entry->command == command && entry->database == database)
            return entry;
        oldest = entry->last_hour < oldest->last_hour ? entry : oldest;
    }
    struct cross_slot_entry *entry =
        counts->count < CROSS_SLOT_ENTRIES_MAX ? &counts->entries[counts->count++] : oldest;
    *entry = (struct cross_slot_entry){.command = command, .database = database, .last_hour = hour};
    return entry;
}

void cross_slot_count(struct cross_slot_counts *counts, uint32_t database,
                      const struct command *command, uint64_t now_us)
{
    uint64_t hour = now_us / HOUR_US;
    struct cross_slot_entry *entry = find_cross_slot_entry(counts, database, command, hour);
    for (uint64_t at = entry->last_hour + 1; at <= hour && at <= entry->last_hour + RING_HOURS;
         at++)
        entry->calls[at % RING_HOURS] = 0;
    entry->last_hour = hour;
    entry->calls[hour % RING_HOURS]++;
}

// With several primaries, these commands take their keys one at a time (keys/each_key.h and
// keys/remote.h).
static bool works_across_slots(const struct command *command)
{
    return (command->flags & (PORTABLE | WRITES)) == PORTABLE ||
           strcmp(command->name, "del") == 0 || strcmp(command->name, "unlink") == 0;
}

static bool follow_transaction(struct cross_slot_state *state, const struct command *command,
                               struct arguments arguments, bool is_watching)
{
    bool is_multi = strcmp(command->name, "multi") == 0;
    bool was_in_multi = state->is_in_multi;
    if (!is_multi && strcmp(command->name, "watch") != 0) {
        state->is_in_multi = false;
        return was_in_multi && state->keys.spread == SPREAD_SEVERAL_SLOTS &&
               strcmp(command->name, "exec") == 0;
    }
    if (was_in_multi)
        return false;
    if (!is_watching)
        state->keys = (struct key_spread){.spread = SPREAD_NO_KEYS};
    spread_over_keys(&state->keys, command, arguments);
    state->is_in_multi = is_multi;
    return false;
}

bool cross_slot_follow(struct cross_slot_state *state, const struct command *command,
                       struct arguments arguments, bool is_watching)
{
    struct key_spread keys = {.spread = SPREAD_NO_KEYS};
    if ((command->flags & IMMEDIATE) != 0)
        return follow_transaction(state, command, arguments, is_watching);
    if (state->is_in_multi)
        spread_over_keys(&state->keys, command, arguments);
    else if (!works_across_slots(command))
        spread_over_keys(&keys, command, arguments);
    return keys.spread == SPREAD_SEVERAL_SLOTS;
}

void cross_slot_report(const struct cross_slot_counts *counts, uint64_t now_us, struct buf *out)
{
    uint64_t hour = now_us / HOUR_US;
    buf_append_varint(out, counts->count);
    for (unsigned i = 0; i < counts->count; i++) {
        const struct cross_slot_entry *entry = &counts->entries[i];
        uint64_t calls = 0;
        for (uint64_t age = 0;
             age <= entry->last_hour && hour - entry->last_hour + age < RING_HOURS; age++)
            calls += entry->calls[(entry->last_hour - age) % RING_HOURS];
        buf_append_varint(out, entry->database);
        buf_append_counted(out, slice_of_text(entry->command->name));
        buf_append_varint(out, calls);
    }
}
