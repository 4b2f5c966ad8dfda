#include "core/strong/execution/key_uses.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/rule.h"

#include <stdlib.h>

enum {
    TABLE_BYTES = 16 << 20,
    MINUTE_US = 60 * 1000 * 1000,
    UNREPORTED_MAX = 16384, // further reads are not reported
    REPORT_US = 20 * 1000   // the longest time between two reports while reads continue
};

struct key_uses {
    const struct local_node *local;
    struct recency recency;
    uint64_t reported_time; // the table's time at the last report
    node_set recipients;
    size_t unreported_count;
    struct unreported_read {
        node_id primary;
        uint8_t hash[RECENCY_HASH_BYTES];
    } unreported[UNREPORTED_MAX];
};

static bool evicts_by(const struct map_keyspace *placement, enum eviction_order order)
{
    return placement != NULL && placement->keyspace.options.eviction != EVICT_NOTHING &&
           eviction_order_of(placement->keyspace.options.eviction) == order;
}

struct key_uses *key_uses_on_map(struct key_uses *uses, const struct local_node *local)
{
    const struct cluster_map *map = &local->agreement->map;
    bool has_lru = false;
    bool has_lfu = false;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        has_lru |= evicts_by(&map->keyspaces[i], EVICTION_LRU);
        has_lfu |= evicts_by(&map->keyspaces[i], EVICTION_LFU);
    }
    if (!has_lru && !has_lfu) {
        key_uses_free(uses);
        return NULL;
    }
    if (uses == NULL) {
        uses = memory_zeroed(1, sizeof *uses);
        uses->local = local;
        recency_init(&uses->recency, TABLE_BYTES);
    }
    uses->recency.keeps_frequent = has_lfu;
    return uses;
}

void key_uses_free(struct key_uses *uses)
{
    if (uses != NULL)
        recency_release(&uses->recency);
    free(uses);
}

// Returns the keyspace of a record, or NULL if the record's uses do not matter.
static const struct map_keyspace *tracked_keyspace(const struct key_uses *uses, struct slice name)
{
    if (uses == NULL || store_key_kind(name) != RECORD_KEY)
        return NULL;
    const struct map_keyspace *placement =
        cluster_map_keyspace(&uses->local->agreement->map, store_key_keyspace(name));
    return evicts_by(placement, EVICTION_LRU) || evicts_by(placement, EVICTION_LFU) ? placement
                                                                                    : NULL;
}

void key_uses_on_read(struct key_uses *uses, struct slice name)
{
    const struct map_keyspace *placement = tracked_keyspace(uses, name);
    if (placement == NULL)
        return;
    uint64_t hash = hash64(name, 0);
    // One report of a key gives its recency, but its frequency needs every read.
    // recency_use returns the time of the previous use. One after the last report is already
    // queued.
    bool is_repeated = recency_use(&uses->recency, hash) > uses->reported_time &&
                       !evicts_by(placement, EVICTION_LFU);
    node_id primary = map_keyspace_slot(placement, store_key_slot(name))->primary;
    if (is_repeated || primary == uses->local->self || primary == NODE_NONE ||
        uses->unreported_count == UNREPORTED_MAX)
        return;
    struct unreported_read *read = &uses->unreported[uses->unreported_count++];
    read->primary = primary;
    put_be(read->hash, RECENCY_HASH_BYTES, hash);
    uses->recipients |= node_bit(primary);
}

void key_uses_on_write(struct key_uses *uses, const struct txn_write *write)
{
    if (tracked_keyspace(uses, write->name) == NULL)
        return;
    if (write->record.dead)
        recency_forget(&uses->recency, hash64(write->name, 0));
    else // opening the key has already counted as a use, if it existed
        recency_touch(&uses->recency, hash64(write->name, 0));
}

bool key_uses_frequency(const struct key_uses *uses, struct slice name, uint8_t *out)
{
    if (!evicts_by(tracked_keyspace(uses, name), EVICTION_LFU))
        return false;
    *out = recency_frequency(&uses->recency, hash64(name, 0));
    return true;
}

const struct recency *key_uses_recency(const struct key_uses *uses)
{
    return &uses->recency;
}

// --- reports

static void send_report(const struct key_uses *uses, struct effects *effects, node_id primary)
{
    struct buf hashes;
    buf_init(&hashes, (size_t)UNREPORTED_MAX * RECENCY_HASH_BYTES);
    for (size_t i = 0; i < uses->unreported_count; i++)
        if (uses->unreported[i].primary == primary)
            buf_append(&hashes, uses->unreported[i].hash, RECENCY_HASH_BYTES);
    struct message message = {.kind = MESSAGE_KEYS_READ, .keys_read.hashes = buf_slice(&hashes)};
    agreement_send(uses->local->agreement, effects, primary, &message);
    buf_release(&hashes);
    effects_wake(effects, effects->now_us + REPORT_US);
}

void key_uses_report(struct key_uses *uses, struct effects *effects)
{
    if (uses == NULL)
        return;
    node_set to = uses->local->live && RULE(REPORT_READS)
                      ? uses->recipients & cluster_map_live(&uses->local->agreement->map)
                      : 0;
    for (node_id id = node_set_first(to); id != NODE_NONE; id = node_set_after(to, id))
        send_report(uses, effects, id);
    recency_set_minute(&uses->recency, effects->now_us / MINUTE_US);
    uses->reported_time = uses->recency.time;
    uses->recipients = 0;
    uses->unreported_count = 0;
}

void key_uses_on_report(struct key_uses *uses, const struct message_keys_read *report)
{
    struct cursor in = cursor_of(report->hashes);
    while (uses != NULL && cursor_left(&in) >= RECENCY_HASH_BYTES) {
        uint64_t hash = 0;
        for (unsigned i = 0; i < RECENCY_HASH_BYTES; i++)
            hash = hash << 8 | cursor_u8(&in);
        (void)recency_use(&uses->recency, hash);
    }
}
