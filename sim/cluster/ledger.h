// Decides what a run may lose. It knows what the faults did to the disks, and nothing of the nodes'
// private state. Every excuse is a row of "What can lose a write" in docs/start/guarantees.md.
#ifndef BRUSIO_SIM_CLUSTER_LEDGER_H
#define BRUSIO_SIM_CLUSTER_LEDGER_H

#include "sim/cluster/sim_node.h"
#include "wire/slot_set.h"

#define LEDGER_BLACKOUTS_MAX 512u

// Each row has the identifier, and the beginning of the manual's row.
#define EXCUSE_TABLE(X)                                                                            \
    X(ROLLBACK, "Data directories are rolled back")                                                \
    X(POWER_LOSS, "All in-sync replicas lose power")                                               \
    X(LAST_COPY, "The stores of all in-sync replicas are destroyed or damaged")

enum excuse {
#define X(id, row) EXCUSE_##id,
    EXCUSE_TABLE(X)
#undef X
        EXCUSE_COUNT
};

// A zeroed struct excuses nothing. The slots are those of the keyspace `default`.
struct ledger {
    uint64_t blackouts_us[LEDGER_BLACKOUTS_MAX];
    unsigned blackout_count;
    struct slot_set unrepairable; // the last intact copy of a record was damaged
    bool was_used[EXCUSE_COUNT];
};

const char *excuse_row(enum excuse excuse);

// Notes a power loss that may have hit all replicas of a slot.
void ledger_on_blackout(struct ledger *ledger, uint64_t now_us);

// Notes that the last intact copy of a record in the slot is gone.
void ledger_on_last_copy(struct ledger *ledger, unsigned slot);

// Must be called before a node's disk is replaced, which may have the last intact copy of a record.
void ledger_on_disk_loss(struct ledger *ledger, const struct sim_node *node);

// Returns whether a stored record is corrupt or a placeholder.
bool ledger_is_unreadable(const struct pair *pair);

// Returns whether a write may have been lost that was sent and acknowledged at these times.
bool ledger_excuses_write(struct ledger *ledger, uint64_t sent_us, uint64_t acknowledged_us);

// Returns whether records of the slot may stay unreadable.
bool ledger_excuses_damage(struct ledger *ledger, unsigned slot);

#endif
