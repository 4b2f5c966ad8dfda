#include "sim/check/stability_check.h"

#include "core/gossip/stability.h"
#include "core/space/space_store.h"

enum { FAST_CLOCK_US_PER_MS = 990 }; // a simulated clock gains at most 1 %

bool stability_check_is_stored(const struct store_sim *disk, uint64_t space, struct dot dot)
{
    const struct pairs *records = store_sim_durable(disk, STORE_SPACES);
    struct baseline *chain = NULL;
    struct knowledge known = {0};
    struct space_key first;
    struct space_key end;
    space_key_record(&first, space, RECORD_BASELINE, 0, 0);
    space_key_record(&end, space, RECORD_STABLE, 0, 0);
    size_t count = pairs_from(records, space_key_slice(&end));
    for (size_t i = pairs_from(records, space_key_slice(&first)); i < count; i++) {
        const struct space_sets sets = {.chain = &chain, .known = &known};
        enum record_kind kind;
        uint64_t number;
        uint16_t slot;
        if (space_key_read_record(records->items[i]->key, &kind, &number, &slot))
            (void)space_sets_load(&sets, kind, number, records->items[i]->value);
    }
    bool is_stored = knowledge_has(&known, dot);
    knowledge_release(&known);
    baseline_assign(&chain, NULL);
    return is_stored;
}

static const char *check_confirmed(struct epidemic_oracle *oracle, const struct knowledge *stable,
                                   const struct store_sim *disk, uint64_t space)
{
    for (uint32_t i = 0; i < oracle->count; i++) {
        struct oracle_operation *operation = oracle->list[i];
        if (operation->is_confirmed || !knowledge_has(stable, operation->dot))
            continue;
        operation->is_confirmed = true;
        if (!stability_check_is_stored(disk, space, operation->dot))
            return "an operation is confirmed before it is stored";
    }
    return NULL;
}

const char *stability_check_start(struct epidemic_oracle *oracle, const struct space *space,
                                  const struct store_sim *disk, struct slice stored_record)
{
    struct stability_record record = {0};
    const char *problem = NULL;
    if (stability_decode(stored_record, space->baseline, &record) == ERR_OK)
        problem = check_confirmed(oracle, &record.stable, disk, space->id);
    stability_release(&record);
    return problem;
}

const char *stability_check_step(struct epidemic_oracle *oracle, const struct space *space,
                                 const struct store_sim *disk, uint64_t retention_ms,
                                 uint64_t now_us)
{
    for (uint32_t i = 0; i < oracle->count; i++) {
        const struct oracle_operation *operation = oracle->list[i];
        if (now_us < operation->written_us + retention_ms * FAST_CLOCK_US_PER_MS &&
            knowledge_has(&space->horizon, operation->dot))
            return "the horizon has passed an operation before the end of its retention period";
    }
    return check_confirmed(oracle, &space->stable, disk, space->id);
}
