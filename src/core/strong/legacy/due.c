// Deletes expired keys. The slot's primary replicates each expiry as an ordinary delete.
//
// The expiry index is scanned from the earliest entry. Entries of other primaries' slots are
// skipped, because the replicated delete removes them. An entry that is long overdue and has no
// matching record is removed locally.

#include "core/strong/legacy/legacy_parts.h"

enum {
    VISITS_MAX = 65536,
    ENDS_PER_TICK = 1024,
    // delay before the next scan of the expiry index if this scan found expired keys
    AGAIN_MS = 20,
    // A node that is not the slot's primary checks an expiry index entry only this long after the
    // expiry time.
    LEFT_MS = 5000,
    LOOK_MS_MAX = 1000, // maximum scan interval, because a scan does not see queued writes
};

struct look {
    const struct strong *strong;
    struct buf names; // the expired index entries that this node must handle
    unsigned count;
    unsigned visits;
    uint64_t next_ms;
};

static bool is_in_flight(const struct strong *strong, const struct expiry *expiry)
{
    const struct flight *flight = flights_find(&strong->flights, expiry->keyspace, expiry->key);
    return flight != NULL && !flight->kept;
}

static bool is_to_be_taken(const struct strong *strong, const struct expiry *expiry)
{
    const struct replica_set *set = strong_slot(strong, expiry->keyspace, expiry->slot);
    // A replica that is catching up keeps its expiry index entries, because the records that it has
    // fetched may not be visible in the store yet. A node that no longer replicates the slot must
    // remove its entries here, because garbage collection finds only entries that have a record.
    return set != NULL && !node_set_has(set->joining, strong->self) &&
           (strong_is_primary(strong, set) || expiry->at_ms + LEFT_MS < strong->utc_ms) &&
           !is_in_flight(strong, expiry);
}

static bool visit(void *context, struct slice name, struct slice value)
{
    struct look *look = context;
    struct expiry expiry;
    (void)value;
    if (!expiry_parse(name, &expiry))
        return true;
    bool is_due = strong_is_due(look->strong, expiry.at_ms);
    uint64_t again_ms = is_due ? look->strong->utc_ms + AGAIN_MS : expiry.at_ms;
    if (again_ms < look->next_ms)
        look->next_ms = again_ms;
    if (is_due && is_to_be_taken(look->strong, &expiry)) {
        buf_append_counted(&look->names, name);
        look->count++;
    }
    look->visits++;
    return is_due && look->count < ENDS_PER_TICK && look->visits < VISITS_MAX;
}

// Deletes the expired record, or removes the expiry index entry if no record matches it. Returns
// false if the primary cannot start any more deletes now.
static bool take(struct strong *strong, struct effects *effects, const struct expiry *expiry)
{
    const struct replica_set *set = strong_slot(strong, expiry->keyspace, expiry->slot);
    if (is_in_flight(strong, expiry))
        return true; // another expiry index entry of the same key has just been handled
    if (strong_expiry(strong, expiry->keyspace, expiry->slot, expiry->key, NULL) != expiry->at_ms)
        expiries_move(&strong->expiries, effects, expiry->keyspace, expiry->slot, expiry->key,
                      expiry->at_ms, 0);
    else if (strong_is_primary(strong, set))
        return strong->ordered_count < FLIGHTS_ORDERED_MAX &&
               primary_end_due(strong, effects, expiry->keyspace, expiry->slot, expiry->key) ==
                   ERR_OK;
    return true;
}

static void take_found(struct strong *strong, struct effects *effects, struct slice names)
{
    struct cursor in = cursor_of(names);
    struct expiry expiry;
    bool goes_on = true;
    while (goes_on && cursor_left(&in) > 0)
        goes_on = expiry_parse(cursor_counted(&in), &expiry) && take(strong, effects, &expiry);
}

void due_tick(struct strong *strong, struct effects *effects)
{
    const struct cluster_map *map = &strong->agreement->map;
    struct expiries *expiries = &strong->expiries;
    if (expiries->count == 0 || !strong->ready || strong->utc_ms == 0)
        return;
    if (strong->utc_ms >= expiries->next_ms) {
        struct look look = {.strong = strong, .next_ms = strong->utc_ms + LOOK_MS_MAX};
        buf_init(&look.names, ENDS_PER_TICK * STORE_KEY_BYTES_MAX * 2);
        for (unsigned i = 0; i < map->keyspace_count && look.count < ENDS_PER_TICK; i++) {
            uint32_t keyspace = map->keyspaces[i].keyspace.id;
            if (expiries_has(expiries, keyspace) &&
                expiries_scan_from(strong->data, keyspace, 0, slice_of(NULL, 0), visit, &look) !=
                    ERR_OK)
                break;
        }
        expiries->next_ms = look.next_ms;
        take_found(strong, effects, buf_slice(&look.names));
        buf_release(&look.names);
    }
    effects_wake(effects, effects->now_us + (expiries->next_ms - strong->utc_ms) * 1000);
}
