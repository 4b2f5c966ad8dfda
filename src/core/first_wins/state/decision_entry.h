// One entry of the decision log of a first-wins keyspace (rule R31).
#ifndef BRUSIO_CORE_FIRST_WINS_STATE_DECISION_ENTRY_H
#define BRUSIO_CORE_FIRST_WINS_STATE_DECISION_ENTRY_H

#include "core/causal/knowledge.h"
#include "model/store_set.h"

#define DECISION_ENTRY_BYTES_MAX (8u << 20)

struct decision_entry {
    uint64_t index;
    // A majority of each set must accept the entry. They differ while the voters change.
    struct store_set old_voters;
    struct store_set new_voters;
    struct knowledge earlier; // owned; the operations of all earlier entries
    struct buf operations;    // owned; encoded
};

void decision_entry_init(struct decision_entry *entry);
// Leaves an empty entry.
void decision_entry_release(struct decision_entry *entry);

bool decision_entry_has_voter(const struct decision_entry *entry, uint64_t store_id);

// Adds the dots of the entry's operations, which belong to the replica `space`, to `out`.
WARN_UNUSED enum err decision_entry_add_dots(const struct decision_entry *entry, uint64_t space,
                                             struct knowledge *out);

void decision_entry_encode(struct buf *out, const struct decision_entry *entry);
// Accepts any bytes. `out` must be initialized, and is empty after an error.
WARN_UNUSED enum err decision_entry_decode(struct slice bytes, struct decision_entry *out);

#endif
