#include "sim/check/stability_check.h"

#include "core/space/space_store.h"

enum { FAST_CLOCK_US_PER_MS = 990 }; // a simulated clock gains at most 1 %

bool stability_check_is_stored(const struct store_sim *disk, uint64_t space, struct dot dot)
{
    struct space_key key;
    space_key_record(&key, space, RECORD_KNOWN, dot.origin, 0);
    const struct pair *pair =
        pairs_find(store_sim_durable(disk, STORE_SPACES), space_key_slice(&key));
    if (pair == NULL)
        return false;
    struct knowledge known = {0};
    struct cursor in = cursor_of(pair->value);
    intervals_decode(&in, dot.origin, &known);
    bool is_stored = knowledge_has(&known, dot);
    knowledge_release(&known);
    return is_stored;
}

const char *stability_check_step(struct epidemic_oracle *oracle, const struct space *space,
                                 const struct store_sim *disk, uint64_t retention_ms,
                                 uint64_t now_us)
{
    for (uint32_t i = 0; i < oracle->count; i++) {
        struct oracle_operation *operation = oracle->list[i];
        if (now_us < operation->written_us + retention_ms * FAST_CLOCK_US_PER_MS &&
            knowledge_has(&space->horizon, operation->dot))
            return "the horizon has passed an operation before the end of its retention period";
        if (operation->is_confirmed || !knowledge_has(&space->stable, operation->dot))
            continue;
        operation->is_confirmed = true;
        if (!stability_check_is_stored(disk, space->id, operation->dot))
            return "an operation is confirmed before it is stored";
    }
    return NULL;
}
