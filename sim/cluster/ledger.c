#include "sim/cluster/ledger.h"

#include "base/check.h"
#include "core/strong/storage/lost_table.h"
#include "sim/cluster/cluster_sim.h"

enum { SYNC_INTERVAL_US = 1000 * 1000 };

const char *excuse_row(enum excuse excuse)
{
    static const char *const rows[EXCUSE_COUNT] = {
#define X(id, row) row,
        EXCUSE_TABLE(X)
#undef X
    };
    return rows[excuse];
}

void ledger_on_blackout(struct ledger *ledger, uint64_t now_us)
{
    CHECK(ledger->blackout_count < LEDGER_BLACKOUTS_MAX);
    ledger->blackouts_us[ledger->blackout_count++] = now_us;
}

void ledger_on_last_copy(struct ledger *ledger, unsigned slot)
{
    slot_set_add(&ledger->unrepairable, slot);
}

bool ledger_is_unreadable(const struct pair *pair)
{
    struct record record;
    return store_sim_is_corrupt(pair) ||
           (record_decode(pair->value, &record) == ERR_OK && version_is_lost(record.stamp));
}

// Returns whether another disk has lost the record, and no other has this copy of it.
static bool is_last_copy(const struct sim_node *node, const struct pair *pair)
{
    bool is_needed = false;
    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        const struct pair *other =
            pairs_find(store_sim_durable(node->cluster->nodes[i].data, STORE_RECORDS), pair->key);
        if (i == node->index || other == NULL)
            continue;
        if (slice_equal(other->value, pair->value))
            return false;
        is_needed |= ledger_is_unreadable(other);
    }
    return is_needed;
}

void ledger_on_disk_loss(struct ledger *ledger, const struct sim_node *node)
{
    const struct pairs *records = store_sim_durable(node->data, STORE_RECORDS);
    for (size_t i = 0; node->cluster->has_bit_rot && i < records->count; i++)
        if (!ledger_is_unreadable(records->items[i]) && is_last_copy(node, records->items[i]))
            ledger_on_last_copy(ledger, store_key_slot(records->items[i]->key));
}

bool ledger_excuses_write(struct ledger *ledger, uint64_t sent_us, uint64_t acknowledged_us)
{
    bool is_excused = false;
    for (unsigned i = 0; i < ledger->blackout_count; i++)
        is_excused |= sent_us <= ledger->blackouts_us[i] &&
                      ledger->blackouts_us[i] <= acknowledged_us + SYNC_INTERVAL_US;
    ledger->was_used[EXCUSE_POWER_LOSS] |= is_excused;
    return is_excused;
}

bool ledger_excuses_damage(struct ledger *ledger, unsigned slot)
{
    bool is_excused = slot_set_has(&ledger->unrepairable, slot);
    ledger->was_used[EXCUSE_LAST_COPY] |= is_excused;
    return is_excused;
}
